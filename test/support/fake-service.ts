import {
  asLogIndex,
  asNodeId,
  asRevision,
  asTerm,
  asWallClockTime,
  type NodeId,
  type Revision,
  type WallClockTime,
} from '../../src/base/brand.ts';
import { RpcError } from '../../src/base/errors.ts';
import { type ActiveFaultRules, NO_ACTIVE_FAULT_RULES } from '../../src/store/fault/plan.ts';
import {
  type KeyValue,
  type KvCommand,
  type KvCommandReply,
  needsTransactionFeature,
  type RangeQuery,
  type RangeResult,
  type TransactionCommand,
} from '../../src/store/kv/commands.ts';
import { type KeyChange, KvHistory, type ReadonlyRevisionHistory } from '../../src/store/kv/history.ts';
import type { HistoryResult, KeyHistoryQuery } from '../../src/store/kv/key-history.ts';
import type { StoredValue } from '../../src/store/kv/memory/value-bytes.ts';
import type {
  AppliedCommandReply,
  ClusterMember,
  GrantedLeaseStatus,
  LeasePage,
  MembershipChangeReply,
  NodeAdminService,
  NodeKvService,
  ReadableStore,
} from '../../src/store/net/api/service.ts';
import type { MembershipChange } from '../../src/store/raft/members/change.ts';
import type { LeaseRenewalResult } from '../../src/store/replica/lease-keeper.ts';
import type { LogRow, MemberStatus, NodeEvent, NodeEventTopic } from '../../src/store/replica/status.ts';

/** A store of one node, in a Map, that applies at once; enough to see calls go through the network edge. */
export class FakeService implements NodeKvService, NodeAdminService {
  readonly id: NodeId;
  readonly proposed: KvCommand[] = [];
  readonly plans: ActiveFaultRules[] = [];
  readonly stalls: number[] = [];
  readonly memberChanges: object[] = [];
  readonly listeners = new Set<(event: NodeEvent) => void>();
  /** The leader that this node knows. */
  known: { readonly id: NodeId; readonly url: string } | null;
  /** Runs instead of applying; for failures and for calls that hang. */
  intercept: ((command: KvCommand) => Promise<AppliedCommandReply>) | null = null;
  readonly changeListeners = new Set<() => void>();
  readonly past = new KvHistory(asRevision(0));
  readonly granted = new Map<number, GrantedLeaseStatus>();
  unfit: RpcError | null = null;
  readonly #rows = new Map<string, KeyValue>();
  #revision = 0;

  constructor(id = asNodeId('n1')) {
    this.id = id;
    this.known = { id, url: '' };
  }

  members(): readonly ClusterMember[] {
    return this.known === null ? [] : [{ ...this.known, role: 'voter' }];
  }

  async changeMembers(change: MembershipChange, isForced: boolean): Promise<MembershipChangeReply> {
    this.memberChanges.push({ ...change, isForced });
    return {
      configuration: { voters: [this.id], outgoing: [], learners: [change.id], removed: [] },
      index: asLogIndex(7),
    };
  }

  get leads(): boolean {
    return this.known?.id === this.id;
  }

  async propose(command: KvCommand): Promise<AppliedCommandReply> {
    this.#mustLead();
    this.proposed.push(command);
    if (this.intercept !== null) return this.intercept(command);
    // A whole entry is an LogEntryId too; what else it holds is not for clients.
    const entry = { index: asLogIndex(this.proposed.length), term: asTerm(1), time: 1, kind: 'command', data: 'secret' };
    return { reply: this.#apply(command), at: entry };
  }

  async read(_deadlineMs: number, _path: unknown): Promise<void> {
    this.#mustLead();
  }

  async keepAlive(leases: readonly number[]): Promise<readonly LeaseRenewalResult[]> {
    this.#mustLead();
    return leases.map((lease) => ({ lease, ttlMs: this.granted.get(lease)?.ttlMs ?? null }));
  }

  async lease(lease: number): Promise<GrantedLeaseStatus | null> {
    this.#mustLead();
    return this.granted.get(lease) ?? null;
  }

  async leases(after: number, limit: number): Promise<LeasePage> {
    this.#mustLead();
    const found = [...this.granted.values()].filter(({ lease }) => lease > after);
    return { leases: found.slice(0, limit), more: found.length > limit, count: this.granted.size };
  }

  get(key: string, at: Revision | null): KeyValue<StoredValue> | null {
    this.#mustKnow(at);
    return this.#rows.get(key) ?? null;
  }

  usage = () => ({ keys: 0, rows: [], recentWrites: 0, since: null });
  nameSession = () => {};
  readTransaction(command: TransactionCommand): KvCommandReply {
    throw new Error(`this store does not know ${command.type}`);
  }

  store(): ReadableStore {
    const reads: Partial<ReadableStore> = {
      revision: asRevision(this.#revision),
      finishRevision: () => {},
      get: (key) => this.get(key, null),
      getAt: (key, at) => this.get(key, at),
      range: (query) => this.range(query, null),
      rangeAt: (query, at) => this.range(query, at),
      readTransaction: (command) => this.readTransaction(command as TransactionCommand),
      keyHistory: (query) => this.history(query),
    };
    return reads as ReadableStore;
  }

  history({ key }: KeyHistoryQuery): HistoryResult<StoredValue> {
    const kv = this.#rows.get(key);
    const versions = kv === undefined ? [] : [{ type: 'put' as const, revision: kv.modRevision, kv, origin: null }];
    return { versions, more: false, compactedBelow: asRevision(this.#revision), revision: asRevision(this.#revision) };
  }

  range({ limit }: RangeQuery, at: Revision | null): RangeResult<StoredValue> {
    this.#mustKnow(at);
    const kvs = [...this.#rows.values()].slice(0, limit || 1_000);
    return { kvs, count: this.#rows.size, more: kvs.length < this.#rows.size, revision: asRevision(this.#revision) };
  }

  revision(): number {
    return this.#revision;
  }

  servingError(): RpcError | null {
    return this.unfit;
  }

  status(): MemberStatus {
    return { id: this.id } as MemberStatus;
  }

  role() {
    return this.status();
  }

  onLeader(): void {}

  logRows(from: number): readonly LogRow[] {
    return [{ index: asLogIndex(from), term: asTerm(1), kind: 'noop', time: 1 as WallClockTime, text: '', request: null }];
  }

  subscribe(_topics: readonly NodeEventTopic[], send: (event: NodeEvent) => void): () => void {
    this.listeners.add(send);
    return () => this.listeners.delete(send);
  }

  leader(): { readonly id: NodeId; readonly url: string } | null {
    return this.known;
  }

  setFaults(plan: ActiveFaultRules): void {
    this.plans.push(plan);
  }

  clearFaults(): void {
    this.plans.push(NO_ACTIVE_FAULT_RULES);
  }

  stall(ms: number): void {
    this.stalls.push(ms);
  }

  transfer(): void {
    this.#mustLead();
  }

  campaign(): void {}

  /** It remembers nothing. */
  #mustKnow(at: Revision | null): void {
    if (at !== null && at !== this.#revision) throw new RpcError('COMPACTED', { compactedBelow: this.#revision });
  }

  #mustLead(): void {
    if (!this.leads) throw new RpcError('NOT_LEADER', { leader: this.known?.id ?? null, url: this.known?.url ?? null });
  }

  changes(): ReadonlyRevisionHistory {
    return this.past;
  }

  onChange(listener: () => void): () => void {
    this.changeListeners.add(listener);
    return () => this.changeListeners.delete(listener);
  }

  #changed(change: KeyChange): void {
    this.past.add([change]);
    for (const listener of this.changeListeners) listener();
  }

  #apply(command: KvCommand): KvCommandReply {
    if (command.type === 'open-session') return { type: 'session', session: this.proposed.length };
    if (needsTransactionFeature(command)) throw new Error(`this store does not know ${command.type}`);
    const old = this.#rows.get(command.key);
    const origin = { index: asLogIndex(this.proposed.length), time: asWallClockTime(0), session: null };
    if (command.type === 'delete') {
      const deleted = this.#rows.delete(command.key);
      if (deleted) this.#revision += 1;
      if (old !== undefined)
        this.#changed({ type: 'delete', revision: asRevision(this.#revision), origin, key: old.key, previous: old });
      return { type: 'delete', deleted, revision: asRevision(this.#revision) };
    }
    if (command.type === 'cas' && (old?.value ?? null) !== command.expect) {
      return { type: 'cas', swapped: false, current: old?.value ?? null, revision: asRevision(this.#revision) };
    }
    this.#revision += 1;
    const now = asRevision(this.#revision);
    const { key, value } = command;
    const row = { key, value, createRevision: old?.createRevision ?? now, modRevision: now, version: (old?.version ?? 0) + 1 };
    this.#rows.set(key, row);
    this.#changed({ type: 'put', revision: now, origin, kv: row, previous: old ?? null, deletedAt: null });
    return command.type === 'put'
      ? { type: 'put', revision: now }
      : { type: 'cas', swapped: true, current: command.value, revision: now };
  }
}
