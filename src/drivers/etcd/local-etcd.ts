/** Starts, opens and controls etcd clusters whose members run as processes on this machine. */

import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { assert } from '../../base/assert.ts';
import { asNodeId, type NodeId } from '../../base/brand.ts';
import { ClusterError } from '../../base/cluster-error.ts';
import { assertUnix } from '../../base/platform.ts';
import type { ActionHandlers } from '../../cluster/action-handlers.ts';
import type { ClusterActionResult, RepairAction } from '../../cluster/actions.ts';
import { type FaultAction, isLastingFaultAction } from '../../cluster/faults/cluster-faults.ts';
import type { FaultController } from '../../cluster/faults/fault-controller.ts';
import { localFaults } from '../../hosting/local/faults/local-faults.ts';
import { etcdApiFolder, hasEtcdLogin } from '../../hosting/local/folder/etcd-api.ts';
import { writeEtcdConfigs } from '../../hosting/local/folder/etcd-config.ts';
import type { ClusterConfig } from '../../hosting/local/folder/file-schemas.ts';
import { cliCommandForCluster } from '../../hosting/local/folder/home.ts';
import { readActiveFaults, readEndedFaults } from '../../hosting/local/folder/ledger-file.ts';
import type { LocalClusterEngine } from '../../hosting/local/launch/engine.ts';
import { stopAllNodes } from '../../hosting/local/launch/lifecycle.ts';
import {
  type ClusterCleanupGuard,
  createConsoleOwnerId,
  LazyClusterCleanupGuard,
  spawnFaultCleanupGuard,
  spawnFaultExpiryGuard,
} from '../../hosting/local/processes/guard-process.ts';
import { findEtcdExit, findFailedEtcdStarts } from '../../hosting/local/processes/lost-files.ts';
import { proxiedMemberAccess } from '../../hosting/local/processes/node-access.ts';
import { findNodeProcess } from '../../hosting/local/processes/processes.ts';
import { connectMembers, reviveProxy } from '../../hosting/local/processes/proxy-control.ts';
import {
  assertMajorityAvailable,
  findEndedNodes,
} from '../../hosting/local/processes/unavailable-nodes.ts';
import { choosePorts } from '../../hosting/local/processes/usable-ports.ts';
import { readPrivateFile } from '../../hosting/system/private-files.ts';
import { EtcdCaller } from './caller.ts';
import type { EtcdMemberProcessFinder } from './cluster-observer.ts';
import { EtcdDriver, type LocalEtcdMemberController } from './etcd-driver.ts';
import type { EtcdMember } from './members.ts';
import { retireMember } from './retire-member.ts';
import { type EtcdCredentials, EtcdTransport, NO_CREDENTIALS } from './transport/transport.ts';

const START_MS = 30_000;
const POLL_MS = 50;
const STATUS_MS = 500;
const MAX_PEM_BYTES = 65_536;

export function assertEtcdInstalled(): void {
  assertUnix('The etcd engine');
  const found = spawnSync('etcd', ['--version'], { stdio: 'ignore' });
  if (found.status === 0) return;
  throw new ClusterError(
    'There is no `etcd` on the PATH. Install it with: apt-get install etcd-server (Debian, Ubuntu), or: brew install etcd',
  );
}

export const LOCAL_ETCD_CLUSTER_ENGINE: LocalClusterEngine = {
  name: 'etcd',
  fixedPortsReason: 'each member of etcd stores them in its data',
  createMembers: async (count, { basePort, peerBasePort, etcdLogin = false }) => {
    // Each member needs a port for clients and one for its peers.
    const ports = await choosePorts(2 * count, basePort);
    const peerPorts =
      peerBasePort === undefined ? ports.slice(count) : await choosePorts(count, peerBasePort);
    return ports.slice(0, count).map((port, index) => ({
      id: `n${index + 1}`,
      url: `${etcdLogin ? 'https' : 'http'}://127.0.0.1:${port}`,
      port,
      peerPort: peerPorts[index],
    }));
  },
  writeConfigs: writeEtcdConfigs,
  waitForLeader: async (dir, file, { launched, problems: unlaunched, signal }) => {
    const blocked = await connectMembers(dir);
    const connected = launched.filter((id) => blocked.every(({ node }) => node !== id));
    const problems = [...unlaunched, ...blocked, ...(await findFailedEtcdStarts(dir, connected))];
    assertMajorityAvailable(file.name, file.nodes.length, problems);
    const transport = await transportTo(dir, file);
    const deadline = performance.now() + START_MS;
    try {
      for (;;) {
        signal?.throwIfAborted();
        for (const { id, url } of file.nodes) {
          const status = await transport
            .call({ url }, 'Status', {}, { timeoutMs: STATUS_MS, signal })
            .catch(() => null);
          if (status !== null && status.leader === status.header?.member_id) {
            return { leader: id, term: Number(status.raftTerm), problems };
          }
        }
        const ended = await findEndedNodes(dir, launched);
        if (ended.length > 0 && 2 * (file.nodes.length - ended.length) <= file.nodes.length) {
          throw new ClusterError(ended.map(({ node, reason }) => `${node} ${reason}`).join('\n'));
        }
        if (performance.now() > deadline) {
          throw new ClusterError(
            `No member of '${file.name}' leads after ${START_MS / 1_000} s: see node.log in ${dir}`,
          );
        }
        await sleep(POLL_MS);
      }
    } finally {
      transport.close();
    }
  },
};

async function transportTo(dir: string, config: ClusterConfig): Promise<EtcdTransport> {
  const urls = config.nodes.map(({ url }) => url);
  return new EtcdTransport(urls, hasEtcdLogin(config) ? await readLogin(dir) : NO_CREDENTIALS);
}

/** Commands log in with the members' own certificate. */
async function readLogin(dir: string): Promise<EtcdCredentials> {
  const read = (name: string): Promise<string | null> =>
    readPrivateFile(join(etcdApiFolder(dir), name), MAX_PEM_BYTES);
  const [ca, cert, key] = await Promise.all([read('ca.crt'), read('node.crt'), read('node.key')]);
  return { ...NO_CREDENTIALS, ca, cert, key };
}

export function listLocalMembers({ nodes }: ClusterConfig): readonly EtcdMember[] {
  return nodes.map(({ id, peerPort, url }) => ({
    id: asNodeId(id),
    name: id,
    memberId: '',
    url,
    peerUrls: [`http://127.0.0.1:${peerPort}`],
    isLearner: false,
  }));
}

export interface OpenLocalEtcdOptions {
  readonly watch: boolean;
  readonly ownsNodes?: boolean;
  /** Id of the console that owns the etcd cluster, as returned by `startCluster`. */
  readonly owner?: string;
  readonly guard?: ClusterCleanupGuard | null;
}

export async function openLocalEtcdCluster(
  dir: string,
  file: ClusterConfig,
  { guard, owner, ownsNodes = false, watch }: OpenLocalEtcdOptions,
): Promise<EtcdDriver> {
  const console = owner ?? (watch ? createConsoleOwnerId() : 'cli');
  const spawnGuard = () => spawnFaultCleanupGuard(dir, console, { stopNodes: ownsNodes });
  let kept = guard;
  if (kept === undefined) kept = console === 'cli' ? null : new LazyClusterCleanupGuard(spawnGuard);
  const caller = new EtcdCaller(await transportTo(dir, file), listLocalMembers(file));
  const own = new Set(file.nodes.map(({ id }) => id));
  const local = new LocalEtcdMembers({
    dir,
    file,
    own,
    caller,
    owner: console,
    guard: kept,
    ownsNodes,
  });

  const findProcess: EtcdMemberProcessFinder = async (id) => {
    if (!own.has(id)) return null;
    const found = await findNodeProcess(dir, id);
    const exit = found.state === 'down' ? await findEtcdExit(dir, id) : undefined;
    return { ...found, exitReason: exit?.reason, exitCause: exit?.cause };
  };

  const driver = new EtcdDriver({
    name: file.name,
    dir,
    electionMs: file.options.electionMs,
    caller,
    findProcess,
    local,
    watch,
  });

  await driver.poll();
  return driver;
}

interface LocalMembersOptions {
  readonly dir: string;
  readonly file: ClusterConfig;
  /** The members of `file` that have not been removed. */
  readonly own: Set<string>;
  readonly caller: EtcdCaller;
  readonly owner: string;
  readonly guard: ClusterCleanupGuard | null;
  readonly ownsNodes: boolean;
}

class LocalEtcdMembers implements LocalEtcdMemberController {
  readonly handlers: ActionHandlers = {
    'process-faults': (action) => this.#runFault(action),
    'link-faults': async (action) => {
      this.#assertProxied();
      return this.#runFault(action);
    },
    'stop-cluster': () => this.#stop(),
  };
  readonly #options: LocalMembersOptions;
  readonly #faults: FaultController;
  #ownsNodes: boolean;
  #revival: Promise<boolean> | null = null;

  constructor(options: LocalMembersOptions) {
    const { dir, file, owner } = options;
    this.#options = options;
    this.#faults = localFaults(dir, file, owner, proxiedMemberAccess(dir, file));
    this.#ownsNodes = options.ownsNodes;
  }

  get ownFaults(): LocalEtcdMemberController['ownFaults'] {
    return this.#faults.ownFaults;
  }

  get ownsNodes(): boolean {
    return this.#ownsNodes;
  }

  /** A member without a proxy would still reach a member that is cut off. */
  #assertProxied(): void {
    const { dir, file, own, caller } = this.#options;
    const ownUrls = listLocalMembers(file).flatMap(({ id, peerUrls }) =>
      own.has(id) ? peerUrls : [],
    );

    const foreign = caller.members.find(({ peerUrls }) =>
      peerUrls.some((url) => !ownUrls.includes(url)),
    );
    if (foreign === undefined) return;

    const remove = cliCommandForCluster(dir, `member remove ${foreign.id}`);
    throw new ClusterError(
      `Link faults need a proxy in front of each member, and ${foreign.id} at ${foreign.peerUrls.join(', ')} has none. Remove it with: ${remove}`,
    );
  }

  async #runFault(action: FaultAction | RepairAction): Promise<ClusterActionResult> {
    assert(
      action.type !== 'rot' && action.type !== 'stall',
      'the driver refuses the faults that etcd cannot have',
    );

    if (!isLastingFaultAction(action)) return this.#faults.repair(action);
    const { dir, guard } = this.#options;
    await guard?.stand();
    const result = await this.#faults.set(action);
    if (result.fault !== null && action.forMs !== null) {
      await spawnFaultExpiryGuard(dir, result.fault, Date.now() + action.forMs);
    }

    return result;
  }

  async #stop(): Promise<ClusterActionResult> {
    const stopped = await stopAllNodes(this.#options.dir);
    return {
      text: stopped.length === 0 ? 'no member was running' : `stopped ${stopped.join(', ')}`,
      fault: null,
    };
  }

  async retire(node: NodeId): Promise<readonly string[]> {
    const { dir, own } = this.#options;
    const movedTo = own.has(node) ? await retireMember(dir, node) : null;
    if (movedTo === null) return [];
    own.delete(node);
    return existsSync(movedTo) ? [`Its data is kept in ${movedTo} until you delete it.`] : [];
  }

  reviveProxy(): Promise<boolean> {
    // Polls overlap, and only the first of them reports the result.
    if (this.#revival !== null) return Promise.resolve(false);
    this.#revival = reviveProxy(this.#options.dir).finally(() => {
      this.#revival = null;
    });
    return this.#revival;
  }

  async poll(): ReturnType<LocalEtcdMemberController['poll']> {
    const { dir } = this.#options;
    return { faults: await readActiveFaults(dir), endedFaults: await readEndedFaults(dir) };
  }

  detach(): void {
    this.#ownsNodes = false;
    this.#options.guard?.keepNodes();
  }

  async close(): Promise<void> {
    const { dir, guard, owner } = this.#options;
    if (this.#ownsNodes) await stopAllNodes(dir);
    else if (owner !== 'cli') await this.#faults.endOwner(owner);
    guard?.release();
  }
}
