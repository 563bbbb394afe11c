/** The driver for etcd clusters. The console and the commands use it like the driver of this program's own clusters. */

import type { NodeId } from '../../base/brand.ts';
import { ClusterError, errorMessageOf } from '../../base/cluster-error.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { LogRow } from '../../store/replica/status.ts';
import type {
  ActionOptions,
  ClusterAction,
  ClusterActionResult,
  ClusterDriver,
  ClusterEvent,
  ClusterStatus,
  DriverCapability,
  KeyStorageUsageByPrefix,
  SafetyChecks,
  SnapshotPart,
  UsageOptions,
} from '../cluster/driver.ts';
import { LiveClusterChecks } from '../cluster/watch/live-checks.ts';
import { EtcdClusterObserver, type EtcdClusterObserverOptions } from './cluster-observer.ts';
import { compareMembers } from './compare-members.ts';
import { etcdClient } from './keys/etcd-kv.ts';
import { measureEtcdKeyTreeLevel, readEtcdKeyTreeLevel } from './keys/key-tree.ts';
import { runEtcdMaintenanceAction } from './maintenance.ts';
import { streamSnapshot } from './snapshot.ts';

const REMOTE: readonly DriverCapability[] = [
  'transfer-leadership',
  'member-changes',
  'compaction',
  'defragmentation',
  'alarms',
  'confirmed-changes',
];

const POLL_MS = 500;

export interface LocalEtcdMemberController {
  readonly capabilities: readonly DriverCapability[];
  readonly ownsNodes: boolean;
  /** Executes an action on the processes of local etcd members. Returns null if the action needs no process. */
  act(action: ClusterAction): Promise<ClusterActionResult> | null;
  /** Stops a member that etcd has removed, and takes it out of the cluster's folder. Resolves with notes for the user. */
  retire(node: NodeId): Promise<readonly string[]>;
  /** Starts the proxy between the members again if it is missing. Resolves with whether it was. */
  reviveProxy(): Promise<boolean>;
  poll(): Promise<ClusterStatus['faults']>;
  detach(): void;
  close(): Promise<void>;
}

export interface EtcdDriverOptions extends EtcdClusterObserverOptions {
  readonly local: LocalEtcdMemberController | null;
  readonly watch: boolean;
}

export class EtcdDriver implements ClusterDriver {
  readonly capabilities: ReadonlySet<DriverCapability>;
  readonly kv: KvClient;
  readonly #options: EtcdDriverOptions;
  readonly #observer: EtcdClusterObserver;
  readonly #checks: LiveClusterChecks | null;
  #polling: NodeJS.Timeout | undefined;
  #closing: Promise<void> | null = null;

  constructor(options: EtcdDriverOptions) {
    this.#options = options;
    this.capabilities = new Set([...REMOTE, ...(options.local?.capabilities ?? [])]);
    this.#observer = new EtcdClusterObserver(options);
    const onBreach = (text: string): void =>
      this.#observer.emit({ node: null, kind: 'note', severity: 'error', text, fault: null });
    this.#checks = options.watch ? new LiveClusterChecks({ logRows: () => this.logRows(), onBreach }) : null;
    const kv = etcdClient(options.caller);
    this.kv = this.#checks?.watched(kv, false) ?? kv;
    if (options.watch) this.#observer.start();
    if (options.watch && options.local !== null)
      this.#polling = setInterval(() => void this.poll().catch(() => undefined), POLL_MS);
  }

  /** Reads the process states and the active faults of the etcd members on this machine. Sends no request to a member. */
  async poll(): Promise<void> {
    const { findProcess, local } = this.#options;
    if (local === null || findProcess === null) return;
    const revived = (wasMissing: boolean): string | null =>
      wasMissing ? 'the proxy between the members had ended, and was started again' : null;
    const text = await local.reviveProxy().then(revived, errorMessageOf);
    if (text !== null) this.#observer.emit({ node: null, kind: 'note', severity: 'warn', text, fault: null });
    const { store } = this.#observer;
    const [faults, ...found] = await Promise.all([
      local.poll(),
      ...store.status.nodes.map(async ({ id }) => ({ id, process: await findProcess(id) })),
    ]);
    store.updateFaults(faults);
    for (const { id, process } of found) if (process !== null) store.updateNode(id, process);
  }

  get ownsNodes(): boolean {
    return this.#options.local?.ownsNodes ?? false;
  }

  status(): ClusterStatus {
    return this.#observer.store.status;
  }

  async refresh(timeoutMs: number): Promise<void> {
    await this.poll();
    await this.#observer.refresh(timeoutMs);
  }

  onStatus(listener: () => void): () => void {
    return this.#observer.store.onChange(listener);
  }

  onEvent(listener: (event: ClusterEvent) => void): () => void {
    return this.#observer.onEvent(listener);
  }

  /** Returns no log entries, since etcd gives no access to them. */
  async logRows(): Promise<readonly LogRow[]> {
    return [];
  }

  usage(prefix: string, { needsBytes, signal }: UsageOptions = {}): Promise<KeyStorageUsageByPrefix> {
    return needsBytes === true ? measureEtcdKeyTreeLevel(this.kv, prefix, signal) : readEtcdKeyTreeLevel(this.kv, prefix);
  }

  async compareData(signal: AbortSignal): Promise<void> {
    const { store } = this.#observer;
    const { caller } = this.#options;
    // etcd's learners serve neither hashes nor linearizable reads.
    const voters = caller.members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
    const down = voters.filter((id) => store.node(id)?.state !== 'up');
    const silent = new Map(down.map((id) => [id, `${id} cannot be asked (${this.#observer.describeSilence(id)})`]));
    store.updateDatabases({ comparison: await compareMembers(caller, voters, silent, signal) });
  }

  snapshot(signal: AbortSignal): AsyncIterable<SnapshotPart> {
    return streamSnapshot(this.#options.caller, signal);
  }

  /** etcd shows no log, so only the linearizability of this program's calls is checked. */
  checks(): SafetyChecks | null {
    return this.#checks === null ? null : { ...this.#checks.status(), promises: [] };
  }

  onChecks(listener: () => void): () => void {
    return this.#checks?.onChange(listener) ?? (() => {});
  }

  noteAcknowledged(): void {}

  async act(action: ClusterAction, options: ActionOptions = {}): Promise<ClusterActionResult> {
    this.#refuseStrangers(action);
    const { caller, local } = this.#options;
    const result = await (local?.act(action) ??
      runEtcdMaintenanceAction({ ...options, caller, observer: this.#observer }, action));
    const notes = action.type === 'remove-member' ? ((await local?.retire(action.node)) ?? []) : [];
    await this.poll();
    return notes.length === 0 ? result : { ...result, notes };
  }

  detach(): void {
    this.#options.local?.detach();
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  #refuseStrangers(action: ClusterAction): void {
    const named: readonly NodeId[] =
      'nodes' in action
        ? action.nodes
        : action.type === 'transfer'
          ? [action.to]
          : 'node' in action && action.type !== 'add-member' && action.node !== null
            ? [action.node]
            : [];
    const known = new Set(this.#observer.store.status.nodes.map(({ id }) => id));
    const stranger = named.find((node) => !known.has(node));
    if (stranger !== undefined) throw new ClusterError(`There is no member ${stranger} in this cluster.`);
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
