/**
 * Starts one node: opens its disk, then its other parts. Starts it again if its data are outdated,
 * or its cluster is replaced.
 */

import { asNodeId, type NodeId } from '../../base/brand.ts';
import { toError } from '../../base/cluster-error.ts';
import type { CredentialTarget } from './config/credential-watch.ts';
import type { LoadedNodeConfig } from './config/load-config.ts';
import { writeFirstStartMark } from './data/first-start-mark.ts';
import { closeNodeStorage, openNodeStorage } from './data/open-disk.ts';
import { logDamageFoundInStorage, refuseNewClusterWithData } from './data/recovered-state.ts';
import { setDataAside } from './data/set-aside.ts';
import type { RunHistory } from './health/run-history.ts';
import type { NodeHost } from './host.ts';
import { createQuietLogger } from './log/quiet-log.ts';
import type { NodeStartOptions, PartsOptions } from './node-context.ts';
import { NodeParts } from './node-parts.ts';
import { createRealHost } from './process/real-host.ts';
import { readRecoveryRecord, withRecoveredId } from './recovery/record.ts';
import { finishSwitch } from './recovery/switch-data.ts';

export interface RunningNode extends CredentialTarget {
  readonly id: NodeId;
  readonly port: number;
  /** Applies the faults of the plan file, if the node has one. */
  readFaultPlan(): void;
  /**
   * Hands over the leadership, announces the stop, and waits a bounded time for the calls in
   * flight. Call `stop` next.
   */
  drain(): Promise<void>;
  /**
   * Stops the node: fails all waiting calls, closes the port and the log, and releases the data
   * directory.
   */
  stop(): Promise<void>;
}

export function startNodeInThisProcess(
  loaded: LoadedNodeConfig,
  hooks: NodeStartOptions,
  runs: RunHistory | null = null,
): Promise<RunningNode> {
  return startNode(createRealHost(runs), loaded, hooks);
}

/**
 * Starts a node, real or simulated. Rejects with StorageError, DirectoryLockHeldError,
 * InsecureListenError or a system error, after closing everything it had opened.
 */
export async function startNode(
  host: NodeHost,
  loaded: LoadedNodeConfig,
  hooks: NodeStartOptions,
): Promise<RunningNode> {
  let config = loaded;
  let isStopping = false;

  /**
   * Null while the node starts again, so that its old state can be freed before the new one is
   * loaded.
   */
  let node: NodeParts | null = null;
  /** With `isOutdated`, the data are moved aside first, and the leader fills the empty disk. */
  const close = async (isOutdated: boolean): Promise<string> => {
    let keptIn = '';
    await node?.stop(async (folder) => {
      if (isOutdated) {
        keptIn = await setDataAside(host, await folder.stopRecording(), config.dataDir);
      }
    });
    node = null;
    return keptIn;
  };

  const restart = async (isOutdated: boolean): Promise<void> => {
    if (isStopping) return;
    const keptIn = await close(isOutdated);
    await host.collectGarbage?.();
    await start({
      acceptLoss: false,
      isNewCluster: false,
      ...(isOutdated && { outdatedDisk: { keptIn } }),
    });
  };

  let port = 0;
  const start = async (changes: Partial<PartsOptions>): Promise<void> => {
    let isRequested = false;
    const request = (isOutdated: boolean) => (): void => {
      if (!isRequested) {
        started = started
          .then(() => restart(isOutdated))
          .catch((error) => hooks.onFatal(toError(error)));
      }
      isRequested = true;
    };

    const used = config;
    node = await startParts(host, used, {
      ...hooks,
      ...changes,
      onRefill: request(true),
      onSwitch: request(false),
    });

    port = node.port;
    if (config !== used) node.replaceCredentials(config);
  };

  let started = start({});
  await started;
  return {
    id: asNodeId(loaded.config.id),
    get port() {
      return port;
    },
    replaceCredentials: (next) => {
      node?.replaceCredentials(next);
      const { accessTokens, tokens, tls, etcdTls } = next;
      config = { ...loaded, accessTokens, tokens, tls, ...(etcdTls !== undefined && { etcdTls }) };
    },
    readFaultPlan: () => node?.readFaultPlan(),
    noteReloadFailure: (error) => node?.noteReloadFailure(error),
    drain: async () => {
      isStopping = true;
      await started;
      await node?.drain();
    },
    stop: async () => {
      isStopping = true;
      await started;
      await node?.stop();
    },
  };
}

async function startParts(
  host: NodeHost,
  given: LoadedNodeConfig,
  hooks: Omit<PartsOptions, 'record'>,
): Promise<NodeParts> {
  const startedAt = host.clock.now();
  const quiet = createQuietLogger(
    host.createLogger(given.config.id),
    () => host.clock.now(),
    given.config.logLevel,
  );

  const log = hooks.observeLog?.(quiet) ?? quiet;
  const stored = readRecoveryRecord(host.files, given);
  const record = stored.steps === undefined ? stored : await finishSwitch(host, given, log);
  const loaded = withRecoveredId(given, record);
  for (const warning of loaded.warnings ?? []) log('warn', warning);
  if (hooks.outdatedDisk !== undefined) {
    log('warn', 'the disk was outdated: starting again with an empty one', hooks.outdatedDisk);
  }

  const memory = host.monitorMemory(loaded.config);
  const { opened, recovered } = await openNodeStorage(
    host,
    loaded,
    hooks.acceptLoss ?? false,
    log,
    memory,
  );

  logDamageFoundInStorage(log, recovered);
  let node: NodeParts | null = null;
  try {
    if (hooks.isNewCluster === true) {
      refuseNewClusterWithData(loaded, recovered);
      writeFirstStartMark(opened.faults.disk, loaded.dataDir, log);
    }
    node = new NodeParts(
      host,
      loaded,
      { opened, recovered, memory },
      log,
      { ...hooks, record },
      startedAt,
    );
    await node.open();
    const { entries, hardState, snapshot, tornBytes } = recovered;
    for (const file of recovered.damagedSnapshots ?? []) {
      log('warn', 'a damaged snapshot was moved to quarantine', { file });
    }
    const from = snapshot?.snapshot.last.index ?? 0;
    log('info', 'serving', {
      port: node.port,
      snapshot: from,
      entries: entries.length,
      term: hardState.term,
      tornBytes,
      ...node.limits,
    });
    return node;
  } catch (error) {
    await (node === null ? closeNodeStorage(opened) : node.stop());
    throw error;
  }
}
