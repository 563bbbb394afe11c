/**
 * A simulated client: it has one operation at a time, numbered within a session and retried until its outcome is known or the
 * client gives up.
 */

import { assert } from '../../../base/assert.ts';
import type { NodeId } from '../../../base/brand.ts';
import { type ErrorKind, RPC_ERRORS, RpcError } from '../../../base/errors.ts';
import type { RandomSource } from '../../../base/random.ts';
import {
  isReadOnlyTransaction,
  type KvCommandReply,
  type TransactionOperation,
  type TransactionReply,
} from '../../../store/kv/commands.ts';
import type { LinearizableReadMode } from '../../../store/raft/messages.ts';
import type { KvReplica } from '../../../store/replica/replica.ts';
import type { ProposalOutcome } from '../../../store/replica/waiting.ts';
import type { SimInvariantMonitor } from '../invariant-monitor.ts';
import type { MillisecondRange } from '../machine/disk.ts';
import { drawMs } from '../machine/disk.ts';
import type { VirtualTimeQueue } from '../machine/event-queue.ts';
import { type SimNode, simDeadlineFromNow } from '../machine/node.ts';
import type { SimOptions } from '../options.ts';
import { admit } from './admit.ts';
import {
  type InjectedSimClientBugs,
  type PendingOperation,
  readFromSimReplica,
  type SimClientAttemptResult,
  simOperationCommand,
} from './client-attempt.ts';
import type { EdgeRequest } from './edges.ts';
import type { SimClientRequest, SimHistoryOperation, SimOperationResult } from './history.ts';
import type { SharedSession } from './shared-sessions.ts';
import type { SimClientObservations } from './store-use.ts';

/** How a simulated client pauses, retries and gives up its operations. */
type Behaviour = Pick<
  SimOptions,
  'attemptMs' | 'patienceMs' | 'meekness' | 'strayShare' | 'thinkMs' | 'readsAnywhere' | 'leases'
>;

export interface SimClientOptions {
  readonly queue: VirtualTimeQueue;
  readonly random: RandomSource;
  /** Random source that only chooses the nodes for a simulated client's reads, so that other random choices do not change. */
  readonly readRandom: RandomSource;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly latency: () => number;
  readonly referee: SimInvariantMonitor;
  readonly session: SharedSession;
  readonly options: Behaviour;
  /** `index` is the number of the operation, `known` what the client has observed so far. */
  readonly draw: (random: RandomSource, index: number, known: SimClientObservations) => EdgeRequest;
  readonly sequenceBase: number;
  readonly onOperation: (operation: SimHistoryOperation) => void;
  readonly plants: InjectedSimClientBugs;
}

const READS: ReadonlySet<SimClientRequest['type']> = new Set(['get', 'range', 'keep-alive']);
const isRead = (action: SimClientRequest): boolean =>
  action.type === 'transaction' ? isReadOnlyTransaction({ ...action, request: null }) : READS.has(action.type);
const BACK_OFF: MillisecondRange = [2, 40];
const LATE: MillisecondRange = [20, 1_500];
const SHORT_PAUSE: MillisecondRange = [0, 400];
/** Two comparisons with a value at the limit would not fit into a log record. */
const MAX_COMPARED_UNITS = 8_192;
const AFTER_HEALING = { attemptMs: 1_500, patienceMs: 4_000, meekness: 0, strayShare: 0 };

export class SimClient {
  readonly #name: string;
  readonly #options: SimClientOptions;
  readonly #known = new Map<string, string | null>();
  #lease: number | null = null;
  #alias: string | undefined;
  #target: NodeId | null = null;
  #count = 0;
  #process = 0;
  #current: PendingOperation | null = null;
  #stopped = false;
  #isCalm = false;
  #behaviour: Behaviour;
  #cancelPause: () => void = () => {};
  #expectedSince = Number.NEGATIVE_INFINITY;
  /** Virtual time at which the simulated client began its last successful operation; -1 if there is none. */
  succeededFrom = -1;
  /** The same for its last operation that a leader had reason to refuse. */
  mayFailFrom = -1;

  constructor(name: string, options: SimClientOptions) {
    this.#name = name;
    this.#options = options;
    this.#behaviour = options.options;
    this.#next();
  }

  get isIdle(): boolean {
    return this.#current === null;
  }

  /** Called when all faults are healed: the client then waits for full timeouts, and none of its messages is lost. */
  calm(): void {
    this.#behaviour = { ...this.#behaviour, ...AFTER_HEALING };
    this.#isCalm = true;
  }

  /** Makes a client with long pauses begin its next operation soon, since the run waits for its success. */
  expectProgress(): void {
    if (this.#behaviour.thinkMs[1] <= SHORT_PAUSE[1]) return;
    this.#expectedSince = this.#options.queue.now;
    if (this.#current !== null) return;
    this.#cancelPause();
    this.#next();
  }

  stop(): void {
    this.#stopped = true;
  }

  #next(): void {
    const pause = this.succeededFrom < this.#expectedSince ? SHORT_PAUSE : this.#behaviour.thinkMs;
    this.#cancelPause = this.#options.queue.after(drawMs(this.#options.random, pause), () => {
      if (!this.#stopped) this.#begin();
    });
  }

  #begin(): void {
    const { queue, random, referee, draw, session } = this.#options;
    // The simulated client waits while another client opens their shared session, or while the session's oldest unfinished write
    // is too many writes behind.
    if (session.isOpen ? session.room === 0 : session.isOpening) {
      this.#next();
      return;
    }
    session.isOpening = !session.isOpen;
    const action = session.isOpening ? null : draw(random, this.#count, this.#observations());
    this.#count += 1;
    const writes = action !== null && !isRead(action);
    const ticket = writes ? session.next() : null;
    const path = action === null || writes || action.type === 'keep-alive' ? 'leader' : this.#drawPath();
    const command = simOperationCommand({ action, ticket }, this.#options.plants);
    const admitted = command && admit(command);
    const isRefused = admitted instanceof RpcError;
    assert(isRefused === (action?.isLegal === false), 'a node accepts exactly the requests within its limits', () => ({
      type: action?.type,
      refusal: isRefused && admitted.message,
    }));
    const current = {
      action,
      proposal: isRefused ? null : admitted,
      ticket,
      path,
      callMs: queue.now,
      floor: referee.newestRevision,
      attempts: 0,
      open: false,
    };
    this.#current = current;
    if (isRefused) this.#giveUp(current);
    else this.#attempt(current);
  }

  #observations(): SimClientObservations {
    const newestRevision = this.#options.referee.newestRevision;
    return {
      valueOf: (key) => this.#known.get(key)?.slice(0, MAX_COMPARED_UNITS) ?? null,
      lease: this.#lease,
      alias: this.#alias,
      newestRevision,
    };
  }

  #attempt(current: PendingOperation): void {
    const { queue } = this.#options;
    current.attempts += 1;
    let waiting = true;
    const answered = (answer: SimClientAttemptResult): void => {
      if (!waiting) return;
      waiting = false;
      cancelTimeout();
      if (this.#current === current) this.#handleResult(current, answer);
    };
    const cancelTimeout = queue.after(this.#behaviour.attemptMs, () => answered({ type: 'silence' }));
    const node = current.path === 'here' ? this.#anyNode(this.#options.readRandom) : this.#node();
    this.#transmit(() => this.#deliver(node, current, (answer) => this.#transmit(() => answered(answer))));
  }

  /** Delivers a message between simulated client and node: sometimes lost, sometimes after the client has given up. */
  #transmit(arrive: () => void): void {
    const { queue, latency, random } = this.#options;
    const { strayShare } = this.#behaviour;
    if (random.next() >= strayShare) queue.after(latency(), arrive);
    else if (random.next() < 0.7) queue.after(drawMs(this.#options.random, LATE), arrive);
  }

  #deliver(node: SimNode, current: PendingOperation, answer: (answer: SimClientAttemptResult) => void): void {
    const refused = (): void => answer({ type: 'error', error: 'SHUTTING_DOWN', leader: null });
    if (node.replica === null) {
      refused();
      return;
    }
    node.enter(node.life, () => {
      const { replica } = node;
      if (replica === null) return refused();
      const fail = (error: ErrorKind): void => answer({ type: 'error', error, leader: replica.coreStatus().leader });
      const deadline = simDeadlineFromNow(node.clock, this.#behaviour.attemptMs);
      if (current.action?.type === 'keep-alive') {
        this.#keepAlive(node, replica, current.action.lease, answer, fail);
        return;
      }
      const { proposal } = current;
      if (proposal === null) {
        return replica.read(
          deadline,
          (outcome) => (outcome.ok ? answer(readFromSimReplica(replica, current.action)) : fail(outcome.error)),
          current.path,
        );
      }
      const { isQuotaFull } = node;
      const answered = (outcome: ProposalOutcome): void => {
        if (isQuotaFull) checkFullQuota(node, current.action, outcome);
        if (outcome.ok) answer({ type: 'written', at: outcome.at, reply: outcome.reply });
        else fail(outcome.error);
      };
      // The refusal of a feature is the right answer while a member has not reported it, so it counts as service.
      const needsFeature = proposal.needsTransactionFeature || proposal.needsWideFeature;
      if (needsFeature && this.#options.referee.features.mayRefuse(replica.coreStatus())) this.mayFailFrom = current.callMs;
      replica.propose(proposal.data, deadline, answered, proposal);
    });
  }

  #keepAlive(
    node: SimNode,
    replica: KvReplica,
    lease: number,
    answer: (answer: SimClientAttemptResult) => void,
    fail: (error: ErrorKind) => void,
  ): void {
    const { queue, referee } = this.#options;
    const calledAt = queue.now;
    referee.leases.keepAliveArrived(node, lease);
    replica.leases.keepAlive([lease], simDeadlineFromNow(node.clock, this.#behaviour.attemptMs), (outcome) => {
      if (outcome.ok) answer({ type: 'kept-alive', ttlMs: outcome.leases[0]?.ttlMs ?? null, calledAt });
      else fail(outcome.error);
    });
  }

  #handleResult(current: PendingOperation, answer: SimClientAttemptResult): void {
    const { queue, random } = this.#options;
    const { meekness, patienceMs } = this.#behaviour;
    let accepted = false;
    switch (answer.type) {
      case 'written':
        this.#onWritten(current, answer);
        return;
      case 'read':
        this.#read(current, answer);
        return;
      case 'kept-alive':
        this.#onKeptAlive(current, answer);
        return;
      case 'silence':
        current.open = true;
        this.#target = null;
        break;
      case 'error':
        if (RPC_ERRORS[answer.error].outcome === 'unknown') current.open = true;
        accepted = current.action !== null && random.next() < meekness;
        // Like the real client, wait for a busy leader. Chance could otherwise lead to a silent node again and again.
        if (answer.error === 'OVERLOADED' && this.#isCalm) break;
        this.#target = answer.error === 'NOT_LEADER' ? answer.leader : null;
    }
    if (!accepted && queue.now - current.callMs < patienceMs) {
      queue.after(drawMs(this.#options.random, BACK_OFF), () => this.#current === current && this.#attempt(current));
      return;
    }
    this.#giveUp(current);
  }

  /** The outcome is `unknown` if an attempt may have taken effect, otherwise `failed`. */
  #giveUp(current: PendingOperation): void {
    const isOpen = current.open && current.ticket !== null;
    this.#end(current, { outcome: isOpen ? 'unknown' : 'failed' });
    if (isOpen) this.#process += 1;
  }

  #onWritten(current: PendingOperation, { at, reply }: Extract<SimClientAttemptResult, { type: 'written' }>): void {
    const { referee, session } = this.#options;
    const { action } = current;
    referee.acknowledged(at, reply, current.floor);
    if (reply.type === 'session') session.opened(reply.session, this.#options.sequenceBase);
    if (reply.type === 'session-expired') {
      session.expired(current.ticket?.request.session ?? 0);
      this.#giveUp(current);
      return;
    }
    // A node turns the put of a value that is not text into a transaction.
    if (action?.type === 'put' && reply.type === 'transaction') {
      referee.checkHappened(action.value, reply.revision);
      this.#end(current, { outcome: 'ok', type: 'put', revision: reply.revision });
      return;
    }
    if (this.#handleOtherReply(current, reply)) return;
    if (action === null || (reply.type !== 'put' && reply.type !== 'delete' && reply.type !== 'cas')) {
      this.#end(current, null);
      return;
    }
    if (action.type === 'put' || (reply.type === 'cas' && reply.swapped && action.type === 'cas')) {
      referee.checkHappened(action.value, reply.revision);
      this.#known.set(action.key, action.value);
    } else if (reply.type === 'cas' && action.type === 'cas') {
      this.#known.set(action.key, reply.current?.toString() ?? null);
    }
    this.#end(current, { outcome: 'ok', ...reply });
  }

  /** Handles the reply to a transaction, a lease command or a compaction. Returns false for other replies. */
  #handleOtherReply(current: PendingOperation, reply: KvCommandReply): boolean {
    const { action, callMs } = current;
    const { leases } = this.#options.referee;
    switch (reply.type) {
      case 'transaction':
        if (action?.type === 'transaction') this.#onTransacted(reply.succeeded ? action.success : action.failure, reply);
        this.#end(current, { outcome: 'ok', ...reply });
        return true;
      case 'lease':
        this.#lease = reply.lease;
        this.#alias = action?.type === 'grant-lease' ? action.alias : undefined;
        // An earlier attempt of the simulated client may have granted the lease, so its time counts from the first call.
        leases.renewed(reply.lease, reply.ttlMs, callMs);
        break;
      case 'revoked':
        this.#lease = null;
        this.#end(current, { outcome: 'ok', ...reply });
        return true;
      case 'refused':
        if (reply.reason === 'lease-not-found') this.#lease = null;
        this.#end(current, { outcome: 'failed' });
        return true;
      case 'compacted':
        break;
      default:
        return false;
    }
    this.#end(current, { outcome: 'ok', type: 'done', revision: null });
    return true;
  }

  #onTransacted(operations: readonly TransactionOperation[], { revision, results }: TransactionReply): void {
    for (const [index, operation] of operations.entries()) {
      const result = results[index];
      if (operation.type === 'put') {
        this.#options.referee.checkHappened(String(operation.value), revision);
        this.#known.set(operation.key, String(operation.value));
      } else if (result?.type === 'range') for (const { key, value } of result.kvs) this.#known.set(key, String(value));
    }
  }

  #onKeptAlive(current: PendingOperation, { calledAt, ttlMs }: Extract<SimClientAttemptResult, { type: 'kept-alive' }>): void {
    const lease = current.action?.type === 'keep-alive' ? current.action.lease : 0;
    if (ttlMs !== null) this.#options.referee.leases.renewed(lease, ttlMs, calledAt);
    else if (this.#lease === lease) this.#lease = null;
    this.#end(current, { outcome: 'ok', type: 'done', revision: null });
  }

  #read(current: PendingOperation, { result, range }: Extract<SimClientAttemptResult, { type: 'read' }>): void {
    const { referee } = this.#options;
    const { action, floor } = current;
    if (range !== null) referee.range(range, floor);
    else if (result.type === 'get' && action?.type === 'get') {
      referee.read(action.key, result.revision, result.kv, floor);
      this.#known.set(action.key, result.kv?.value.toString() ?? null);
    }
    this.#end(current, result);
  }

  #end({ action, callMs, ticket }: PendingOperation, result: SimOperationResult | null): void {
    const { queue, onOperation, session } = this.#options;
    this.#current = null;
    ticket?.settle();
    if (action === null) session.isOpening = false;
    if (action !== null && result !== null) {
      if (result.outcome === 'ok') this.succeededFrom = callMs;
      const process = `${this.#name}.${this.#process}`;
      onOperation({ process, action, request: ticket?.request ?? null, callMs, returnMs: queue.now, result });
    }
    this.#next();
  }

  #node(): SimNode {
    const { nodes, random } = this.#options;
    const known = this.#target === null ? undefined : nodes.get(this.#target);
    const node = known ?? this.#anyNode(random);
    this.#target = node.id;
    return node;
  }

  #anyNode(random: RandomSource): SimNode {
    const all = [...this.#options.nodes.values()];
    const node = all[random.integer(0, all.length)];
    if (node === undefined) throw new Error('a cluster has nodes');
    return node;
  }

  #drawPath(): LinearizableReadMode {
    const { leases, readsAnywhere } = this.#behaviour;
    const { readRandom } = this.#options;
    if (readsAnywhere > 0 && readRandom.next() < readsAnywhere) return 'here';
    return leases !== null && readRandom.next() < leases.share ? 'lease' : 'leader';
  }
}

/** Checks the answer to a write that reached a node whose quota was full. */
function checkFullQuota({ disk, id }: SimNode, action: SimClientRequest | null, outcome: ProposalOutcome): void {
  const steps = action?.type === 'transaction' ? [...action.success, ...action.failure] : [action];
  const grows = steps.some((step) => ['put', 'cas', 'grant-lease'].includes(step?.type ?? ''));
  const isRight = outcome.ok ? !grows : grows || outcome.error !== 'STORAGE_FULL' || disk.failed;
  assert(isRight, 'a full quota stops exactly the writes that need room', () => ({ id, type: action?.type, ok: outcome.ok }));
}
