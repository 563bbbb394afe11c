/** Follows one entry through the trace of the leader that appended it. */

import type { NodeId } from '../../base/brand.ts';
import type { TappedRecord } from '../../cluster/trace/trace-tap.ts';
import type { MembershipConfiguration } from '../../protocol/raft/log-entry.ts';
import { highestQuorumValue, isVoter, listMemberIds } from '../../protocol/raft/quorum.ts';
import type { ReceivedRecord, SentRecord } from '../../protocol/status/trace.ts';
import type { EntryId } from '../log-cells.ts';
import type { Commit, Journey, Leg, NoJourney } from './journey.ts';

export interface FollowedEntry extends EntryId {
  readonly leader: NodeId;
  /** The members when the entry was appended. */
  readonly members: MembershipConfiguration;
  /** The configurations that follow it in the leader's log. */
  readonly laterMembers: readonly {
    readonly index: number;
    readonly members: MembershipConfiguration;
  }[];
}

/**
 * A record that shows the leader's commit index: an append request that it sent, or any message
 * that it received.
 */
type Step = SentRecord | ReceivedRecord;

/** The steps from the first sending of the entry, without a gap. */
interface Stretch {
  readonly steps: readonly Step[];
  readonly startTime: number;
  readonly cutBy: 'gap' | 'leader-changed' | null;
}

export function findJourney(
  trace: readonly TappedRecord[],
  entry: FollowedEntry,
): Journey | NoJourney {
  const { index, term, leader } = entry;
  if (listMemberIds(entry.members).length === 1) return journeyOfOnlyNode(entry);

  const stretch = findStretch(trace, entry);
  if (stretch === null) {
    return trace.some(({ type }) => type === 'gap') ? 'gap' : 'start-not-traced';
  }

  const { steps, startTime, cutBy } = stretch;
  const proof = steps.find((step) => commitIndexBefore(step) >= index);
  if (proof === undefined) return cutBy ?? 'commit-not-traced';

  const uncommitted = steps.slice(0, steps.indexOf(proof));
  const members = findMembers(uncommitted, entry);
  const commit = findCommit({ uncommitted, proof, startTime, members }, entry);
  if (commit === null) return entry.laterMembers.length > 0 ? 'members-changed' : 'gap';

  const followers = listMemberIds(members).filter((node) => node !== leader);
  const legs = followers.map((node) => ({
    node,
    isVoter: isVoter(members, node),
    isUnreachable: isUnreachable(trace, node),
    ...timeLeg(stretch, node, entry),
  }));

  const endMs = (steps.at(-1) ?? proof).time - startTime;
  return { index, term, leader, members, legs, commit, endMs, isCut: cutBy !== null };
}

/** A single node sends no messages, so its journey has no times. */
function journeyOfOnlyNode({ index, term, leader, members }: FollowedEntry): Journey {
  const commit: Commit = {
    cause: 'own-disk',
    node: leader,
    atMs: null,
    copies: [leader],
    isBeforeOwnDisk: false,
  };
  return { index, term, leader, members, legs: [], commit, endMs: 0, isCut: false };
}

/** Null if the trace lacks the first sending. */
function findStretch(trace: readonly TappedRecord[], entry: FollowedEntry): Stretch | null {
  const first = trace.filter(isStep).find((step) => covers(step, entry));
  if (first === undefined || commitIndexBefore(first) >= entry.index) return null;
  const rest = trace.slice(trace.indexOf(first));
  const cut = rest.find(({ type }) => type === 'gap' || type === 'role');
  const steps = (cut === undefined ? rest : rest.slice(0, rest.indexOf(cut))).filter(isStep);
  if (listMemberIds(entry.members).some((node) => wasSentEarlier(steps, node, entry))) return null;
  const stretch = { steps, startTime: first.time };
  if (cut === undefined) return { ...stretch, cutBy: null };
  return { ...stretch, cutBy: cut.type === 'gap' ? 'gap' : 'leader-changed' };
}

/**
 * A write can overtake the subscription. The trace then shows a follower beyond the entry, but not
 * how it got there.
 */
function wasSentEarlier(steps: readonly Step[], node: NodeId, entry: EntryId): boolean {
  const own = steps.filter((step) => peerOf(step) === node);
  if (own.some(({ message }) => message.kind === 'snapshot-reply')) return false;
  const first = own.find((step) => covers(step, entry));
  return first !== undefined && !carries(first, entry);
}

/** A configuration applies as soon as it is in the leader's log (Raft §6). */
function findMembers(
  steps: readonly Step[],
  { members, laterMembers }: FollowedEntry,
): MembershipConfiguration {
  const lastIndex = Math.max(
    ...steps.map((step) => (step.type === 'sent' ? lastCovered(step) : step.receiver.lastIndex)),
  );
  return laterMembers.findLast(({ index }) => index <= lastIndex)?.members ?? members;
}

interface CommitEvidence {
  /** The steps that began while the entry was not committed. */
  readonly uncommitted: readonly Step[];
  /** The step after them. */
  readonly proof: Step;
  readonly startTime: number;
  readonly members: MembershipConfiguration;
}

/** Null if the answers in the trace do not explain the commit. */
function findCommit(
  { uncommitted, proof, startTime, members }: CommitEvidence,
  entry: FollowedEntry,
): Commit | null {
  const { leader } = entry;
  const isQuorum = (nodes: readonly NodeId[]): boolean =>
    highestQuorumValue(members, (id) => Number(nodes.includes(id))) === 1;
  const answered = listAnsweredVoters(uncommitted, members, entry);
  const answeredEarlier = listAnsweredVoters(uncommitted.slice(0, -1), members, entry);
  const last = uncommitted.at(-1);
  const copies = [leader, ...answered];
  if (last === undefined || isQuorum(answeredEarlier) || !isQuorum(copies)) return null;

  const byAnswer = { cause: 'answer', node: peerOf(last), atMs: last.time - startTime } as const;
  const byBound = { atMs: proof.time - startTime, copies, isBeforeOwnDisk: false };
  const waitedForOwnDisk = isQuorum([leader, ...answeredEarlier]);
  // New members can turn the existing copies into a majority, so nothing follows about the leader's
  // disk.
  if (waitedForOwnDisk && members !== entry.members) return null;
  if (isQuorum(answered)) {
    return { ...byAnswer, copies: answered, isBeforeOwnDisk: waitedForOwnDisk };
  }
  if (waitedForOwnDisk || last.type === 'sent' || last.verdict !== 'committed') {
    return { ...byBound, cause: 'own-disk', node: leader };
  }
  // The verdict may concern an earlier entry, and the leader's disk may have finished just after
  // it.
  if (commitIndexBefore(last) < entry.index - 1) {
    return { ...byBound, cause: 'answer-or-disk', node: peerOf(last) };
  }
  return { ...byAnswer, copies, isBeforeOwnDisk: false };
}

function listAnsweredVoters(
  steps: readonly Step[],
  members: MembershipConfiguration,
  entry: EntryId,
): readonly NodeId[] {
  const nodes = steps.filter((step) => confirms(step, entry)).map(peerOf);
  return [...new Set(nodes)].filter((node) => isVoter(members, node));
}

function timeLeg(
  { steps, startTime }: Stretch,
  node: NodeId,
  entry: EntryId,
): Pick<Leg, 'sentMs' | 'answeredMs' | 'notifiedMs'> {
  const timeOfFirst = (matches: (step: Step, entry: EntryId) => boolean): number | null => {
    const found = steps.find((step) => peerOf(step) === node && matches(step, entry));
    return found === undefined ? null : found.time - startTime;
  };
  // Only the first answer matters: the answer to a later heartbeat may report a lower index.
  return {
    sentMs: timeOfFirst(carries),
    answeredMs: timeOfFirst(confirms),
    notifiedMs: timeOfFirst(announcesCommit),
  };
}

function isUnreachable(trace: readonly TappedRecord[], node: NodeId): boolean {
  return trace.some(
    (record) =>
      record.type === 'dropped' && record.reason === 'no-connection' && record.message.to === node,
  );
}

function isStep(record: TappedRecord): record is Step {
  if (record.type === 'sent') {
    return record.message.kind === 'append' || record.message.kind === 'heartbeat';
  }
  return record.type === 'received';
}

const numberIn = ({ message }: Step, field: string): number => Number(message.fields[field] ?? 0);

const peerOf = ({ type, message }: Step): NodeId => (type === 'sent' ? message.to : message.from);

const commitIndexBefore = (step: Step): number =>
  step.type === 'sent' ? numberIn(step, 'leaderCommit') : step.receiver.commitIndex;

const lastCovered = (step: Step): number =>
  step.type === 'sent'
    ? numberIn(step, 'prevLogIndex') + numberIn(step, 'entries')
    : numberIn(step, 'matchIndex');

const covers = (step: Step, { index, term }: EntryId): boolean =>
  numberIn(step, 'term') === term && lastCovered(step) >= index;

const carries = (step: Step, entry: EntryId): boolean =>
  step.type === 'sent' && covers(step, entry) && numberIn(step, 'prevLogIndex') < entry.index;

const confirms = (step: Step, entry: EntryId): boolean =>
  step.type === 'received' && covers(step, entry);

const announcesCommit = (step: Step, entry: EntryId): boolean =>
  step.type === 'sent' && covers(step, entry) && commitIndexBefore(step) >= entry.index;
