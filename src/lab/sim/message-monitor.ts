import { assert } from '../../base/assert.ts';
import { asLogIndex, type LogIndex, type NodeId } from '../../base/brand.ts';
import type { LogEntryId } from '../../protocol/raft/log-entry.ts';
import type {
  AppendReply,
  AppendRequest,
  LeaderLeaseAck,
  MemberHello,
  RaftHelloRoundId,
  RaftMessage,
  ReadIndexReply,
  VoteRequest,
} from '../../protocol/raft/messages.ts';
import type { RaftStatus } from '../../protocol/raft/status.ts';
import type { DiskReport } from '../../store/net/peers/disk-messages.ts';
import type { Replica } from '../../store/replica/replica.ts';
import type { SimNode } from './machine/node.ts';
import type { SimFolder } from './machine/sim-folder.ts';

const nameOf = (id: NodeId, { incarnation, round }: RaftHelloRoundId): string =>
  `${id}/${incarnation}/${round}`;

/**
 * Checks that a message is true of its sender's disk and log at the moment when it leaves. A false
 * one loses data only if the right nodes crash within milliseconds, which few seeds would see. The
 * monitor draws no randomness and schedules no event.
 *
 * A message may wait for the disk while its sender moves on. A later term on the disk therefore
 * ends the promises of earlier ones, and the log in memory counts only while the sender is still in
 * the term of the message.
 */
export class MessageMonitor {
  readonly #find: (id: NodeId) => SimNode | undefined;
  /** For each round of hellos, whether all of them have said that their sender repairs its log. */
  readonly #isRepairRound = new Map<string, boolean>();

  constructor(find: (id: NodeId) => SimNode | undefined) {
    this.#find = find;
  }

  sent({ disk, folder, parts }: SimNode, message: RaftMessage): void {
    if (parts === null) return;
    const { replica } = parts;
    switch (message.type) {
      case 'vote-request':
        if (message.preVote) break;
        checkVote(folder, message, message.from);
        // A candidate may have dropped the entries for which its disk has no room.
        if (!disk.failed) checkCandidate(replica, message);
        break;
      case 'vote-reply':
        if (message.granted && !message.preVote) checkVote(folder, message, message.to);
        break;
      case 'append-request':
        checkVote(folder, message, message.from);
        checkAppend(replica, message);
        break;
      case 'append-reply':
        checkAcknowledgement(folder, replica, message);
        if (folder.kind === 'own') this.#checkMatch(replica, message);
        break;
      case 'install-snapshot':
        checkCommitted(replica, message, message.snapshot.last.index);
        break;
      case 'state-hash':
        checkCommitted(replica, message, message.index);
        break;
      case 'read-index-reply':
        checkReadIndex(replica, message);
        break;
      case 'lease-promise':
        checkLeasePromise(folder, message);
        break;
      case 'hello':
        this.#checkHello(folder, message);
        break;
      default:
    }
  }

  /** Peers refuse a disk that later has less than it has reported. */
  reported({ folder, id, parts }: SimNode, report: DiskReport): void {
    if (parts === null) return;
    const { log } = parts.replica;
    const index = asLogIndex(report.index);
    const { term } = folder.durability.hardState;
    const isTrue =
      report.term <= term && index <= log.commitIndex && folder.holds(index, log.termAt(index));
    assert(isTrue, 'a disk report names only what is stored and committed', () => ({
      id,
      report,
      term,
    }));
  }

  /** A leader's own acknowledgement is not a message: it counts its durable index. */
  afterTurn({ folder, id, replica }: SimNode, { durableIndex }: RaftStatus): void {
    if (replica === null || folder.isBeingSetAside) return;
    const isStored = folder.holds(durableIndex, replica.log.termAt(durableIndex));
    assert(isStored, 'what a node counts as durable is on its disk', () => ({ id, durableIndex }));
  }

  #checkMatch(follower: Replica, message: AppendReply): void {
    const { matched, term, to } = message;
    const leader = this.#find(to)?.replica;
    if (
      matched === null ||
      follower.term !== term ||
      leader?.isLeader !== true ||
      leader.term !== term
    ) {
      return;
    }

    const own = follower.log.termAt(matched);
    const isMatch =
      own === null || matched < leader.log.compactedIndex || leader.log.termAt(matched) === own;
    assert(isMatch, "a follower acknowledges only its leader's entries", () => ({ message, own }));
  }

  #checkHello({ durability }: SimFolder, hello: MemberHello): void {
    const round = nameOf(hello.from, hello);
    this.#isRepairRound.set(
      round,
      hello.disk === 'repairing' && this.#isRepairRound.get(round) !== false,
    );

    if (
      hello.answers === null ||
      this.#isRepairRound.get(nameOf(hello.to, hello.answers)) !== true
    ) {
      return;
    }

    const { term } = durability.hardState;
    assert(hello.term <= term, 'a term is on disk before a repairing node is told of it', () => ({
      hello,
      term,
    }));
  }
}

function checkVote(
  { durability }: SimFolder,
  { from, term, type }: RaftMessage,
  candidate: NodeId,
): void {
  const { hardState } = durability;
  const isStored =
    hardState.term > term || (hardState.term === term && hardState.votedFor === candidate);
  assert(isStored, 'a vote is on disk before it is sent', () => ({
    type,
    from,
    term,
    candidate,
    hardState,
  }));
}

function checkCandidate(replica: Replica, request: VoteRequest): void {
  const { lastIndex, lastTerm, role, term } = replica.coreStatus();
  if (role !== 'candidate' || term !== request.term) return;
  const isLast = request.last.index === lastIndex && request.last.term === lastTerm;
  assert(isLast, 'a candidate names the last entry of its log', () => ({
    request,
    lastIndex,
    lastTerm,
  }));
}

function checkAppend(replica: Replica, request: AppendRequest): void {
  const { commit, entries, from, previous } = request;
  const { log } = replica;
  const isInLog = ({ index, term }: LogEntryId): boolean => log.termAt(index) === term;
  const isTrue =
    isInLog(previous) &&
    entries.every((entry, place) => entry.index === previous.index + 1 + place && isInLog(entry));

  assert(isTrue, 'a leader sends the entries of its log', () => ({
    from,
    previous,
    count: entries.length,
  }));

  checkCommitted(replica, request, commit);
}

function checkCommitted({ log }: Replica, { from, type }: RaftMessage, index: LogIndex): void {
  const { commitIndex } = log;
  assert(index <= commitIndex, 'what a node sends as committed is committed', () => ({
    type,
    from,
    index,
    commitIndex,
  }));
}

function checkReadIndex(replica: Replica, reply: ReadIndexReply): void {
  if (reply.index === null) return;
  checkCommitted(replica, reply, reply.index);
  const term = replica.log.termAt(reply.index) ?? reply.term;
  assert(term === reply.term, "a read index is an entry of its leader's term", () => ({
    reply,
    term,
  }));
}

function checkAcknowledgement(folder: SimFolder, replica: Replica, reply: AppendReply): void {
  const { matched } = reply;
  const { term } = folder.durability.hardState;
  if (matched === null || term > reply.term) return;
  const isStored =
    term === reply.term &&
    folder.holds(matched, replica.term === term ? replica.log.termAt(matched) : null);
  assert(isStored, 'entries are on the disk before they are acknowledged', () => ({ reply, term }));
}

function checkLeasePromise({ durability }: SimFolder, promise: LeaderLeaseAck): void {
  const { boundMs = 0, term } = durability.hardState;
  const isStored = term >= promise.term && boundMs >= promise.boundMs;
  assert(isStored, 'a promise to withhold a vote is on disk before it is sent', () => ({
    promise,
    term,
    boundMs,
  }));
}
