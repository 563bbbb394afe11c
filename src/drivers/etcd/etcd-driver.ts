/**
 * The driver for etcd clusters. The console and the commands use it like the driver of this
 * program's own clusters.
 */

import type { NodeId } from '../../base/brand.ts';
import { ClusterError, errorMessageOf } from '../../base/cluster-error.ts';
import type { KvClient } from '../../client/kv-client.ts';
import {
  type ActionHandlers,
  groupOf,
  groupsOf,
  runHandler,
} from '../../cluster/action-handlers.ts';
import type {
  ActionGroup,
  ActionOptions,
  ClusterAction,
  ClusterActionResult,
} from '../../cluster/actions.ts';
import { LiveChecks } from '../../cluster/checks/live-checks.ts';
import type {
  ClusterDriver,
  ClusterEvent,
  ClusterStatus,
  Dialect,
  EngineSnapshots,
  FaultLimits,
  KeyStorageUsageByPrefix,
  Replay,
  UsageOptions,
} from '../../cluster/driver.ts';
import { explainMissingCapability } from '../../cluster/missing-capability.ts';
import type { DriverChecks } from '../../cluster/safety-checks.ts';
import { EtcdClusterObserver, type EtcdClusterObserverOptions } from './cluster-observer.ts';
import { compareMembers } from './compare-members.ts';
import { etcdClient } from './keys/etcd-kv.ts';
import { measureEtcdKeyTreeLevel, readEtcdKeyTreeLevel } from './keys/key-tree.ts';
import { replayEtcdChanges } from './keys/replay.ts';
import { maintenanceHandlers } from './maintenance.ts';
import { streamSnapshot } from './snapshot.ts';
import { ETCD_FAULT_LIMITS } from './unsupported-faults.ts';

const BACKUP_NOTE =
  'Load this file into etcd with import FILE. To keep revisions and users too, use snapshot save FILE and restore it with etcdutl.';
const POLL_MS = 500;

export interface LocalEtcdMemberController {
  readonly handlers: ActionHandlers;
  readonly ownsNodes: boolean;
  readonly ownFaults?: ClusterDriver['ownFaults'];
  /**
   * Stops a member that etcd has removed, and takes it out of the cluster's folder. Resolves with
   * notes for the user.
   */
  retire(node: NodeId): Promise<readonly string[]>;
  /** Starts the proxy between the members again if it is missing. Resolves with whether it was. */
  reviveProxy(): Promise<boolean>;
  poll(): Promise<Pick<ClusterStatus, 'faults' | 'endedFaults'>>;
  detach(): void;
  close(): Promise<void>;
}

export interface EtcdDriverOptions extends EtcdClusterObserverOptions {
  readonly clusterId?: string;
  readonly local: LocalEtcdMemberController | null;
  readonly watch: boolean;
}

export class EtcdDriver implements ClusterDriver {
  readonly kv: KvClient;
  readonly clusterId: string | undefined;
  readonly actionGroups: readonly ActionGroup[];
  readonly faultLimits: FaultLimits | undefined;
  readonly confirmsChanges = true;
  readonly dialect: Dialect = {
    hasHexLeaseIds: true,
    hasComputedId: true,
    hasByteKeys: true,
    keepsWholeHistory: true,
    hasFreeMemberNames: true,
    cannotRefill: true,
  };
  readonly checks: DriverChecks | undefined;
  readonly ownFaults: ClusterDriver['ownFaults'];
  readonly snapshots: EngineSnapshots;
  readonly detach: (() => void) | undefined;
  readonly #handlers: ActionHandlers;
  readonly #options: EtcdDriverOptions;
  readonly #observer: EtcdClusterObserver;
  readonly #checks: LiveChecks | undefined;
  #polling: NodeJS.Timeout | undefined;
  #closing: Promise<void> | null = null;

  constructor(options: EtcdDriverOptions) {
    const { caller, local, watch } = options;
    this.clusterId = options.clusterId;
    this.#options = options;
    this.#observer = new EtcdClusterObserver(options);
    this.#handlers = {
      ...maintenanceHandlers({ caller, observer: this.#observer }),
      ...local?.handlers,
    };

    this.actionGroups = groupsOf(this.#handlers);
    this.faultLimits = local === null ? undefined : ETCD_FAULT_LIMITS;
    this.detach = local === null ? undefined : () => local.detach();
    this.ownFaults = local?.ownFaults;
    this.snapshots = {
      engineName: 'etcd',
      backupNote: BACKUP_NOTE,
      stream: (signal) => streamSnapshot(caller, signal),
    };

    const onBreach = (text: string): void =>
      this.#observer.emit({ node: null, kind: 'note', severity: 'error', text, fault: null });

    // etcd shows no log, so only the linearizability of this program's calls is checked.
    const checks = watch ? new LiveChecks({ logRows: async () => [], onBreach }) : undefined;
    this.#checks = checks;
    this.checks = checks && {
      status: () => ({ ...checks.status(), promises: [] }),
      onChange: (listener) => checks.onChange(listener),
    };

    const kv = etcdClient(caller);
    this.kv = checks?.watched(kv, false) ?? kv;
    if (watch) this.#observer.start();
    if (watch && local !== null) {
      this.#polling = setInterval(() => void this.poll().catch(() => undefined), POLL_MS);
    }
  }

  readonly poll = async (): Promise<void> => {
    const { findProcess, local } = this.#options;
    if (local === null || findProcess === null) return;

    const revived = (wasMissing: boolean): string | null =>
      wasMissing ? 'the proxy between the members had ended, and was started again' : null;
    const text = await local.reviveProxy().then(revived, errorMessageOf);
    if (text !== null) {
      this.#observer.emit({ node: null, kind: 'note', severity: 'warn', text, fault: null });
    }

    const { store } = this.#observer;
    const [{ faults, endedFaults }, ...found] = await Promise.all([
      local.poll(),
      ...store.status.nodes.map(async ({ id }) => ({ id, process: await findProcess(id) })),
    ]);

    store.updateFaults(faults, endedFaults);
    for (const { id, process } of found) if (process !== null) store.updateNode(id, process);
  };

  readonly ownsNodes = (): boolean => this.#options.local?.ownsNodes ?? false;

  readonly status = (): ClusterStatus => this.#observer.store.status;

  readonly refresh = async (timeoutMs: number): Promise<void> => {
    await this.poll();
    await this.#observer.refresh(timeoutMs);
  };

  readonly onStatus = (listener: () => void): (() => void) =>
    this.#observer.store.onChange(listener);

  readonly onEvent = (listener: (event: ClusterEvent) => void): (() => void) =>
    this.#observer.onEvent(listener);

  readonly usage = (
    prefix: string,
    { needsBytes, ...options }: UsageOptions = {},
  ): Promise<KeyStorageUsageByPrefix> =>
    needsBytes === true
      ? measureEtcdKeyTreeLevel(this.kv, prefix, options)
      : readEtcdKeyTreeLevel(this.kv, prefix);

  readonly replay: Replay = (query, options, onChange) =>
    replayEtcdChanges(this.#options.caller, query, options, onChange);

  readonly compareData = async (signal: AbortSignal): Promise<void> => {
    const { store } = this.#observer;
    const { caller } = this.#options;
    // etcd's learners serve neither hashes nor linearizable reads.
    const voters = caller.members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
    const down = voters.filter((id) => store.node(id)?.state !== 'up');
    const silent = new Map(
      down.map((id) => [id, `${id} cannot be asked (${this.#observer.describeSilence(id)})`]),
    );
    store.updateDatabases({ comparison: await compareMembers(caller, voters, silent, signal) });
  };

  readonly act = async (
    action: ClusterAction,
    options: ActionOptions = {},
  ): Promise<ClusterActionResult> => {
    this.#refuseStrangers(action);
    const refusal = this.faultLimits?.explainAction(action) ?? null;
    if (refusal !== null) throw new ClusterError(`${refusal}.`);

    const result = await runHandler(this.#handlers, action, options);
    if (result === undefined) {
      const command = action.type === 'campaign' ? 'elect' : action.type;
      throw new ClusterError(explainMissingCapability(command, groupOf(action)));
    }

    const notes =
      action.type === 'remove-member'
        ? ((await this.#options.local?.retire(action.node)) ?? [])
        : [];

    await this.poll();
    return notes.length === 0 ? result : { ...result, notes };
  };

  readonly close = (): Promise<void> => {
    this.#closing ??= this.#close();
    return this.#closing;
  };

  #refuseStrangers(action: ClusterAction): void {
    const named = listNamedMembers(action);
    const known = new Set(this.#observer.store.status.nodes.map(({ id }) => id));
    const stranger = named.find((node) => !known.has(node));
    if (stranger !== undefined) {
      throw new ClusterError(`There is no member ${stranger} in this cluster.`);
    }
  }

  async #close(): Promise<void> {
    clearInterval(this.#polling);
    this.#observer.stop();
    this.#checks?.stop();
    try {
      await this.#options.local?.close();
    } finally {
      this.#options.caller.transport.close();
    }
  }
}

/** The nodes that an action expects to be members already. */
function listNamedMembers(action: ClusterAction): readonly NodeId[] {
  if ('nodes' in action) return action.nodes;
  if (action.type === 'transfer') return [action.to];
  if (action.type === 'add-member') return [];
  return 'node' in action && action.node !== null ? [action.node] : [];
}
