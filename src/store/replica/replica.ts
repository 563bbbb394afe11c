/**
 * A running member of the cluster. It connects the Raft core, the store and the ports (disk, network and clock) in one loop.
 *
 * The node calls `receive`, `propose`, `read` and the like. These queue their input and request a turn. `#turn` passes all
 * queued input to the core, executes the core's output with `#execute`, applies the committed entries and answers the callers.
 * Everything that arrives between two turns is therefore one batch. Only state hashes and refused calls are handled at once.
 */

import { assert } from '../../base/assert.ts';
import { asMillis, asTerm, type LogIndex, logIndexAfter, type Millis, type NodeId, type Term } from '../../base/brand.ts';
import { toError } from '../../base/cluster-error.ts';
import type { ErrorKind } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { encodeKvCommand } from '../kv/command-text.ts';
import type { KvMachine } from '../kv/machine.ts';
import type { RaftCore } from '../raft/core.ts';
import type { VoterList } from '../raft/member-list.ts';
import type { PeerView } from '../raft/members/admission.ts';
import {
  ANY_KEYS_FEATURE,
  ETCD_RAFT_FEATURE,
  HISTORY_FEATURE,
  SUPPORTED_RAFT_FEATURES,
  TRANSACTIONS_RAFT_FEATURE,
} from '../raft/members/features.ts';
import type { LinearizableReadMode, RaftCoreInput, RaftEvent, RaftMessage, RaftReady, RaftStatus } from '../raft/messages.ts';
import { listMemberIds } from '../raft/quorum.ts';
import type { LogEntry, StoredSnapshot } from '../raft/stored-state.ts';
import { ReplicaAppliedState, type StoreCounts } from './applied-state.ts';
import { CallQueue } from './call-queue.ts';
import type { StateHashCheckpoint } from './checkpoints.ts';
import { CommitWait } from './commit-wait.ts';
import { createReplicaRaftCore } from './create-core.ts';
import { EntryGate } from './entry-gate.ts';
import { FullDiskHandler } from './full-disk-handler.ts';
import type { Halt } from './halt.ts';
import { LeaseKeeper } from './lease-keeper.ts';
import { ReplicaMembership } from './membership.ts';
import { findNotServing, type NotServing } from './not-serving.ts';
import type { ProposalAdmissionTraits, ReplicaOptions, WriteOrigin } from './options.ts';
import { type CallFailure, type LinearizableReadOutcome, PendingReplies, type ProposalOutcome } from './pending-replies.ts';
import { Persister } from './persister.ts';
import type { CancelFunction } from './ports.ts';
import { Snapshotter } from './snapshotter.ts';
import { StateExchange } from './state-exchange.ts';
import { tracedTransport } from './trace.ts';
import { TurnScheduler } from './turn-scheduler.ts';

/** Interval in milliseconds at which client calls whose deadline has passed are failed. */
const EXPIRY_INTERVAL_MS = asMillis(100);

/**
 * Milliseconds for which a command that older releases do not support waits for members that have not reported their features.
 * They may still be starting. Then the command is refused.
 */
const FEATURE_REPORT_TIMEOUT_MS = 3_000;

export class Replica {
  readonly #options: Omit<ReplicaOptions, 'recovered'>;
  readonly #core: RaftCore;
  readonly #state: ReplicaAppliedState;
  readonly #turns: TurnScheduler;
  readonly #persister: Persister;
  readonly #snapshotter: Snapshotter;
  readonly fullDisk: FullDiskHandler;
  readonly #calls: CallQueue;
  readonly #pendingReplies = new PendingReplies();
  readonly #commitWait = new CommitWait();
  readonly #entryGate = new EntryGate({
    knownFeatures: () => this.#core.knownFeatures,
    onUnreadable: (index) => {
      if (index <= this.appliedIndex) this.#snapshotter.replaceLog();
    },
  });
  readonly members: ReplicaMembership;
  /** Compares this member's state with that of the other members, to detect a damaged one. */
  readonly states: StateExchange;
  readonly leases: LeaseKeeper;
  readonly #status = (): RaftStatus => this.coreStatus();
  #inbox: RaftCoreInput[] = [];
  #followsLeader = false;
  #diskOperations = 0;
  /** The revision at the last call of `onChange`. */
  #announcedRevision: number;
  #cancelExpiry: CancelFunction | null = null;
  #stopped = false;
  #halted: Halt | null = null;
  /**
   * Why peers refuse this member's disk at present; null if none does. While it is set, the member refuses calls and has no
   * peers.
   */
  suspension: Halt | null = null;

  /** `recovered` is not kept in the options: the log will be compacted, and the state may be replaced. */
  constructor({ recovered, ...given }: ReplicaOptions) {
    const options = { ...given, transport: tracedTransport(given.transport, given.tracer) };
    this.#options = options;
    const { clock, logStore, transport } = options;
    const accept = (input: RaftCoreInput): void => this.#accept(input);
    this.#state = new ReplicaAppliedState({ ...options, recovered });
    this.#announcedRevision = this.machine.revision;
    this.#turns = new TurnScheduler(clock, () => this.#stopOnError(() => this.#turn()));
    this.#core = createReplicaRaftCore({ ...options, recovered });
    this.members = new ReplicaMembership(this.#core, {
      refusal: () => this.#findRefusal({ isQueueFull: false }),
      schedule: () => this.#turns.schedule(),
      isOnlyLifeHolder: options.isOnlyLifeHolder ?? (() => false),
      onMembers: options.onMembers ?? (() => {}),
    });
    this.#calls = new CallQueue(this.#core, this.#pendingReplies, this.#state, options);
    this.#snapshotter = new Snapshotter({
      id: options.id,
      store: options.snapshots,
      logStore,
      policy: options.snapshotPolicy ?? {},
      log: this.#core,
      isBusy: () => this.#state.progress.isFarBehind || this.#core.hasStragglers,
      appendNoop: () => this.#core.appendNoop(),
      sendsHistory: (to) => this.#allSupport(HISTORY_FEATURE, to),
      send: (message) => transport.send(message),
      accept,
      onSnapshotError: options.onSnapshotError ?? (() => {}),
      onHistoryLost: options.onHistoryLost ?? (() => {}),
    });
    this.states = new StateExchange(options, this, this.#core, () => {
      accept({ type: 'state-diverged' });
      this.#failPendingCalls('NOT_LEADER');
    });
    this.states.begin(recovered.snapshot?.snapshot.time ?? null);
    this.fullDisk = new FullDiskHandler({ clock, electionMs: options.electionMs, logStore, status: this.#status, accept });
    this.#persister = new Persister({
      clock,
      logStore,
      transport,
      fullDisk: this.fullDisk,
      snapshotter: this.#snapshotter,
      onPersisted: (seq) => accept({ type: 'persisted', seq }),
      onFatal: (error) => this.#fatal(error),
    });
    this.leases = new LeaseKeeper({
      now: () => clock.now(),
      leases: () => this.machine.leases,
      confirmLeadership: (deadline, done) => this.read(deadline, done),
      revoke: (lease, done) => this.#revokeLease(lease, done),
    });
    if (options.halted !== undefined) this.#withdraw(options.halted);
    this.#turns.schedule();
  }

  /** Passes the messages and calls that arrived since the last turn to the Raft core, and executes its output. */
  #turn(): void {
    const now = this.#options.clock.now();
    const inbox = this.#inbox;
    this.#inbox = [];
    const { commitIndex, knownFeatures } = this.#core;
    for (const input of inbox) if (this.#halted === null) this.#step(now, input);
    if (this.#core.knownFeatures !== knownFeatures) this.#options.onFeatures?.(this.#core.knownFeatures);
    this.#calls.submitToCore(now);
    this.members.turn(now);
    this.#noteDiskProgress(now);
    // The Raft core's timer is checked after the received messages, so that a late timer never starts an election although a
    // heartbeat has already arrived.
    if (this.#core.deadline <= now && this.#halted === null) this.#core.step(now, { type: 'tick' });
    this.leases.turn(now);
    while (this.#core.hasReady(this.#state.takesCommitted)) this.#execute(this.#core.ready(this.#state.takesCommitted), now);
    if (this.#halted === null && this.#core.commitIndex > commitIndex) this.#options.onCommit?.();
    this.#commitWait.update(this.#core, now);
    this.#state.applySome((entry, replies) => {
      this.#snapshotter.applied(entry, replies.length);
      this.states.applied(entry, this.#state.hash);
      this.#pendingReplies.applied(entry, replies);
      this.members.applied(entry);
      // A batch neither grants nor revokes a lease.
      this.leases.applied(entry.term, replies[0] ?? null);
    });
    if (this.machine.usesTransactions) this.#core.requireFeature(TRANSACTIONS_RAFT_FEATURE);
    if (this.machine.usesEtcd) this.#core.requireFeature(ETCD_RAFT_FEATURE);
    if (this.machine.usesBinaryKeys) this.#core.requireFeature(ANY_KEYS_FEATURE);
    if (this.#halted === null) this.states.afterTurn(this.#state.progress.isFarBehind);
    if (!this.#state.hasUnfinishedEntry) this.#serveReaders();
    if (this.#calls.afterTurn(now)) this.#turns.schedule();
    this.#prepareNextTurn();
  }

  #noteDiskProgress(now: Millis): void {
    const { countDiskOperations, logStore } = this.#options;
    const operations = countDiskOperations?.() ?? 0;
    // The attempts to write to a full disk are no progress.
    if (operations > this.#diskOperations && !logStore.isFull) this.#core.noteDiskProgress(now);
    this.#diskOperations = operations;
  }

  #serveReaders(): void {
    this.#pendingReplies.answerReads(this.appliedIndex);
    if (this.machine.revision === this.#announcedRevision) return;
    this.#announcedRevision = this.machine.revision;
    this.#options.onChange?.();
  }

  #step(now: Millis, input: RaftCoreInput): void {
    const report = input.type === 'message' ? this.#options.tracer?.receiving(input.message, this.#status) : null;
    this.#entryGate.received(input);
    this.#core.step(now, input);
    report?.(this.#core.verdict);
    if (input.type === 'message' && this.#core.verdict === 'contradicts-committed') this.#onLogConflict(input.message.from);
  }

  /** Whether all members and `receiver` support a feature. The receiver may be a node that the leader has just removed. */
  #allSupport(feature: string, receiver: NodeId): boolean {
    const { features = SUPPORTED_RAFT_FEATURES, id } = this.#options;
    const { configuration, knownFeatures } = this.#core;
    return [...listMemberIds(configuration), receiver].every((member) =>
      (member === id ? features : knownFeatures.get(member))?.includes(feature),
    );
  }

  #onLogConflict(peer: NodeId): void {
    const { commitIndex: index, leader } = this.coreStatus();
    if (this.#options.onHalt !== undefined) this.halt({ cause: 'log-conflict', peer, index });
    else assert(leader === null, 'the leader agrees with what is committed', () => [peer, index]);
  }

  /** Executes the output of the Raft core. Raft's safety depends on the order of these steps. */
  #execute(ready: RaftReady, now: Millis): void {
    const { tracer } = this.#options;
    for (const event of ready.events) tracer?.happened(event);
    this.members.reportConfiguration();
    if (this.#halted === null) this.#sendAndStore(ready, now);
    if (ready.restore !== null) this.#restore(ready.restore);
    this.#state.addCommitted(ready.committed);
    for (const { ticket, index } of ready.grantedReads) this.#pendingReplies.granted(ticket, index);
    for (const ticket of ready.failedReads) this.#pendingReplies.readFailed(ticket);
    for (const at of ready.truncated) {
      this.#pendingReplies.truncated(at);
      this.members.truncated(at);
    }
    for (const event of ready.events) this.#report(event);
  }

  #sendAndStore(ready: RaftReady, now: Millis): void {
    const { transport } = this.#options;
    for (const message of ready.messages) transport.send(this.#entryGate.filter(message));
    // These messages do not depend on the disk. They are sent now, so that the other members can work while this turn continues.
    // The persister sends `messagesAfterPersist`, such as votes and acknowledgements, after the sync.
    if (ready.messages.length > 0) transport.flush?.();
    for (const piece of ready.piecesToSend) this.#snapshotter.sendPiece(piece);
    this.#persister.persist(ready, now);
  }

  #prepareNextTurn(): void {
    if (this.#halted !== null) {
      if (this.#state.hasBacklog || this.#core.hasReady()) this.#turns.schedule();
      return;
    }
    const { hasFinishedStart, isFarBehind } = this.#state.progress;
    // Takes a snapshot if one is due, but not while this member still applies the entries from before its start: that would delay
    // the start.
    const mayTakeSnapshot = hasFinishedStart && !this.#state.hasUnfinishedEntry;
    if (mayTakeSnapshot) this.#snapshotter.takeIfDue(this.#state.machine, this.appliedIndex);
    this.#turns.arm(asMillis(Math.min(this.#core.deadline, this.leases.deadline)));
    this.#armExpiry();
    // A follower that catches up leaves processor time to the nodes that serve clients.
    if (this.#followsLeader && isFarBehind) this.#turns.pause();
    if (this.#state.hasBacklog || this.#core.hasReady()) this.#turns.schedule();
  }

  /** Handles a Raft message from a peer. Its format was already validated. */
  receive(message: RaftMessage): void {
    if (message.type === 'append-request') this.#state.progress.leaderCommitted(message.commit);
    if (message.type === 'state-hash') {
      this.#options.tracer?.receiving(message, this.#status)?.('accepted');
      this.states.received(message);
    } else this.#accept({ type: 'message', message });
  }

  /** Called while a large message of `peer` is arriving. */
  peerSending(peer: NodeId): void {
    this.#accept({ type: 'peer-sending', peer });
  }

  peerOpened(peer: NodeId): void {
    this.#accept({ type: 'peer-opened', peer });
  }

  /** Returns this member's voter list, which is sent to the other members so that they can detect a conflict with theirs. */
  get memberList(): VoterList {
    return this.#core.memberList;
  }

  get peerView(): PeerView {
    return this.#core.peerView;
  }

  get waitsFor(): string | null {
    return this.#core.waitsFor;
  }

  /** Called with the voter list that `peer` has sent in its handshake, before its first message. */
  onPeerMembers(peer: NodeId, list: VoterList | null): void {
    if (list !== null && this.#core.isOutgrownBy(peer, list)) this.states.forkedFrom(peer);
    this.#accept({ type: 'peer-members', peer, list });
  }

  /** Called when the connection with `peer` has closed unexpectedly, so the peer may have stopped. */
  peerClosed(peer: NodeId): void {
    this.#accept({ type: 'peer-closed', peer });
  }

  transferLeadership(to: NodeId): void {
    this.#accept({ type: 'transfer-leadership', to });
  }

  /** Takes a snapshot as soon as possible, however little the log has grown. */
  requestSnapshot(): void {
    this.#snapshotter.request();
    this.#turns.schedule();
  }

  get isSnapshotOverdue(): boolean {
    return this.#state.progress.hasFinishedStart && this.#snapshotter.isOverdue(this.appliedIndex);
  }

  campaign(): void {
    this.#accept({ type: 'campaign' });
  }

  /** Replicates a client's encoded command. `done` is called exactly once, at the latest shortly after `deadline`. */
  propose(
    data: string,
    deadline: Millis,
    done: (outcome: ProposalOutcome) => void,
    { growsStore = true, feature = null, request = null, textForm = null, opensSession = false }: ProposalAdmissionTraits = {},
    { batch, connection }: WriteOrigin = {},
  ): void {
    const refusal = this.#findRefusal({ isQueueFull: this.#calls.refusesWrite(batch) }) ?? this.#findStorageRefusal(growsStore);
    if (refusal !== null) {
      const lacksRoom = refusal === 'OVERLOADED' || refusal === 'STORAGE_FULL';
      if (lacksRoom && this.#calls.answerRetry({ deadline, done, request })) this.#armExpiry();
      else done(this.#refuse(refusal));
      return;
    }
    const now = this.#options.clock.now();
    const appendBy = asMillis(now + ((deadline - now) * 3) / 4);
    const waitUntil = asMillis(Math.min(appendBy, now + FEATURE_REPORT_TIMEOUT_MS));
    const needs = feature === null ? null : ({ feature, waitUntil } as const);
    // The first batch needs room for the format mark, which a full disk could deny to the deletes that would free it.
    const mayShareEntry = batch !== undefined && !this.fullDisk.refuses(true);
    const client = request?.session ?? (opensSession ? undefined : connection) ?? 'housekeeping';
    this.#calls.proposals.push({
      data,
      deadline,
      appendBy,
      done,
      needs,
      request,
      client,
      textForm,
      batch: mayShareEntry ? batch : null,
    });
    this.#turns.schedule();
  }

  /**
   * Calls `done` when this node's own state is recent enough for a linearizable read (Raft dissertation §6.4). `path`
   * selects whether only the leader may answer, or any node that knows a leader.
   */
  read(deadline: Millis, done: (outcome: LinearizableReadOutcome) => void, path: LinearizableReadMode = 'leader'): void {
    const refusal = this.#findRefusal({ isQueueFull: this.#calls.refusesRead });
    if (refusal !== null) {
      done(this.#refuse(refusal));
      return;
    }
    this.#calls.reads.push({ path, deadline, done });
    this.#turns.schedule();
  }

  /** The state machine with all applied entries, for reading. Installing a snapshot replaces the object. */
  get machine(): Omit<KvMachine, 'apply' | 'applyEntry' | 'beginEntry' | 'parts' | 'limitHistory' | 'restoreHistory'> {
    return this.#state.machine;
  }

  get isLeader(): boolean {
    return this.#core.isLeader;
  }

  get term(): Term {
    return this.#core.term;
  }

  get appliedIndex(): LogIndex {
    return this.#state.index;
  }

  /** The hash of the state at `appliedIndex`. The machine may have begun the next entry. */
  get appliedHash(): number {
    return this.#state.hash();
  }

  get appliedCounts(): StoreCounts {
    return this.#state.counts;
  }

  /** Hashes at the newest multiples of STATE_HASH_INTERVAL_ENTRIES and at the last applied index, ascending. */
  checkpoints(): readonly StateHashCheckpoint[] {
    return this.#state.checkpoints();
  }

  queues(): { readonly proposals: number; readonly reads: number; readonly unsynced: number } {
    return {
      proposals: this.#calls.proposals.length + this.#pendingReplies.proposals,
      reads: this.#calls.reads.length + this.#pendingReplies.reads,
      unsynced: this.#persister.batches,
    };
  }

  /** How long the log has waited for the disk, and for a commit. */
  waits(): { readonly diskMs: number; readonly commitMs: number } {
    const now = this.#options.clock.now();
    return { diskMs: now - (this.#persister.waitingSince ?? now), commitMs: now - (this.#commitWait.since ?? now) };
  }

  coreStatus(): RaftStatus {
    return this.#core.status(this.#options.clock.now());
  }

  entries(from: LogIndex, limit: number): readonly LogEntry[] {
    return this.#core.entries(from, limit);
  }

  /** The terms of the entries from `from` to `to`, which must be in the log. Their data is not read. */
  terms(from: LogIndex, to: LogIndex): readonly Term[] {
    const terms: Term[] = [];
    for (let index = from; index <= to; index = logIndexAfter(index)) terms.push(this.#core.termAt(index) ?? asTerm(0));
    return terms;
  }

  /** Fails all waiting calls and ends the loop. Batches that are being written are still completed. */
  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#turns.stop();
    this.#endWork('SHUTTING_DOWN');
  }

  /** The halt or the suspension of this member; null if it has neither. */
  get halted(): Halt | null {
    return this.#halted ?? this.suspension;
  }

  get notServing(): NotServing | null {
    const { states, suspension } = this;
    const { id } = this.#options;
    return findNotServing({ id, halt: this.#halted, suspension, divergence: states.divergence, isStopping: this.#stopped });
  }

  get log(): Pick<RaftCore, 'configuration' | 'compactedIndex' | 'commitIndex' | 'lastIndex' | 'termAt' | 'entries'> {
    return this.#core;
  }

  get disk(): RaftCore['disk'] {
    return this.#core.disk;
  }

  /** Leaves the cluster permanently: the replica sends and stores nothing more. It applies what is committed, for a backup. */
  halt(halt: Halt): void {
    if (this.#halted !== null) return;
    this.#withdraw(halt);
    this.#options.onHalt?.(halt);
    this.#turns.schedule();
  }

  /** For a recovery: makes a halted replica apply its uncommitted entries too. Returns the state once it has; null before. */
  applyWholeLog(): KvMachine | null {
    assert(this.#halted !== null, 'only a halted replica applies uncommitted entries');
    this.#core.step(this.#options.clock.now(), { type: 'halted', appliesAll: true });
    this.#turns.schedule();
    return this.appliedIndex === this.#core.lastIndex ? this.#state.machine : null;
  }

  #withdraw(halt: Halt): void {
    const isReplaced = halt.recovery === 'replaced-cluster';
    this.#halted = isReplaced ? { ...halt, index: halt.index ?? this.#core.commitIndex } : halt;
    // After a log conflict, the entire log is applied for the backup. The stored commit index lags, so the last acknowledged
    // writes may be beyond it, and no other node has them.
    const appliesAll = halt.cause === 'log-conflict' && halt.recovery !== 'left-cluster';
    this.#core.step(this.#options.clock.now(), { type: 'halted', appliesAll });
    this.leases.setLeadership(null);
    this.#endWork('NOT_LEADER');
  }

  #endWork(error: ErrorKind): void {
    this.#cancelExpiry?.();
    this.fullDisk.stop();
    this.#snapshotter.stop();
    this.#persister.stop();
    this.states.stop();
    this.#failPendingCalls(error);
  }

  /** Writes that were not proposed yet fail with a definite error, the others with UNKNOWN_OUTCOME. */
  #failPendingCalls(error: ErrorKind): void {
    this.#calls.failPendingCalls(error);
    this.members.failPendingCalls(error);
    this.#pendingReplies.abandon({ proposals: 'UNKNOWN_OUTCOME', reads: error });
  }

  #findRefusal({ isQueueFull }: { readonly isQueueFull: boolean }): ErrorKind | null {
    return this.notServing?.error ?? (isQueueFull ? 'OVERLOADED' : null);
  }

  #refuse(error: ErrorKind): CallFailure {
    return error === 'OVERLOADED' ? this.#calls.refuse('queue') : { ok: false, error };
  }

  /**
   * Returns STORAGE_FULL if a write must be refused for lack of space, otherwise null. On a full disk, reads continue and entries
   * that did not fit wait in memory. Refusing further writes limits that memory.
   */
  #findStorageRefusal(growsStore: boolean): ErrorKind | null {
    const isOverLimit = growsStore && this.#options.refusesGrowth?.(this.machine.dataBytes) === true;
    return isOverLimit || this.fullDisk.refuses(growsStore) ? 'STORAGE_FULL' : null;
  }

  #accept(input: RaftCoreInput): void {
    if (this.#stopped || this.#halted !== null) return;
    this.#inbox.push(input);
    this.#turns.schedule();
  }

  #report(event: RaftEvent): void {
    if (event.type === 'role') {
      this.#followsLeader = event.role === 'follower' && event.leader !== null;
      this.leases.setLeadership(event.role === 'leader' ? event.term : null);
      if (event.role !== 'leader') this.#leadershipMayBeLost();
    }
    if (this.#halted === null) this.states.happened(event);
    if (event.type === 'role' && event.role === 'leader') this.fullDisk.watchLeadership();
    this.#options.onEvent(event);
  }

  #restore(snapshot: StoredSnapshot): void {
    const machine = this.#snapshotter.restored(snapshot);
    assert(machine !== null, 'a snapshot is installed once its state is there', () => snapshot.last);
    this.#state.install(snapshot, machine);
    this.states.restored(snapshot.time);
    this.#pendingReplies.skippedTo(snapshot.last.index);
  }

  /** Proposed entries may still be committed, so their calls wait for one more election timeout. */
  #leadershipMayBeLost(): void {
    this.members.leadershipLost();
    if (this.#pendingReplies.proposals === 0) return;
    this.#options.clock.after(asMillis(this.#options.electionMs), () => {
      if (this.#stopped || this.#core.status(this.#options.clock.now()).role === 'leader') return;
      this.#pendingReplies.abandon({ proposals: 'UNKNOWN_OUTCOME', reads: 'NO_QUORUM' });
    });
  }

  #revokeLease(lease: number, done: (hasEnded: boolean) => void): void {
    const command = encodeKvCommand({ type: 'revoke-lease', lease, request: null });
    const deadline = asMillis(this.#options.clock.now() + LIMITS.requestDeadlineMs);
    const answered = ({ ok }: ProposalOutcome): void => {
      done(ok);
      this.#turns.schedule();
    };
    this.propose(command, deadline, answered, { growsStore: false, feature: TRANSACTIONS_RAFT_FEATURE });
  }

  #armExpiry(): void {
    if (this.#cancelExpiry !== null || this.#pendingReplies.isEmpty) return;
    this.#cancelExpiry = this.#options.clock.after(EXPIRY_INTERVAL_MS, () => {
      this.#cancelExpiry = null;
      this.#pendingReplies.expire(this.#options.clock.now());
      this.#armExpiry();
    });
  }

  #stopOnError(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.#fatal(toError(error));
    }
  }

  #fatal(error: Error): void {
    if (this.#stopped) return;
    this.stop();
    this.#options.onFatal(error);
  }
}
