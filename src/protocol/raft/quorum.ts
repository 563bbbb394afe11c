/**
 * Computes majorities of the voters. Every decision of the Raft core that needs a quorum uses these
 * functions, also in a joint configuration (Raft §6).
 */
import { asLogIndex, type LogIndex, type NodeId } from '../../base/brand.ts';
import type { MembershipConfiguration } from './log-entry.ts';

export type ElectionTallyResult = 'won' | 'lost' | 'pending';

/**
 * The highest log index that a quorum has reached (Raft §5.3, figure 2 "Rules for Leaders").
 * Learners do not count.
 */
export function quorumMatchIndex(
  configuration: MembershipConfiguration,
  match: (id: NodeId) => LogIndex,
): LogIndex {
  return asLogIndex(highestQuorumValue(configuration, match));
}

/**
 * The highest value that a quorum of voters has reached, for any number that only increases: log
 * indexes, read rounds, times. In a joint configuration, it is the lower one of the two majorities.
 * It is 0 without voters.
 */
export function highestQuorumValue(
  configuration: MembershipConfiguration,
  value: (id: NodeId) => number,
): number {
  const incoming = majorityValue(configuration.voters, value);
  return configuration.outgoing.length === 0
    ? incoming
    : Math.min(incoming, majorityValue(configuration.outgoing, value));
}

/**
 * Result of an election so far. It is 'lost' as soon as the missing answers cannot change the
 * result.
 */
export function tallyVotes(
  configuration: MembershipConfiguration,
  granted: ReadonlySet<NodeId>,
  refused: ReadonlySet<NodeId>,
): ElectionTallyResult {
  const incoming = majorityVote(configuration.voters, granted, refused);
  if (configuration.outgoing.length === 0) return incoming;

  const outgoing = majorityVote(configuration.outgoing, granted, refused);
  if (incoming === 'lost' || outgoing === 'lost') return 'lost';
  return incoming === 'won' && outgoing === 'won' ? 'won' : 'pending';
}

/**
 * Whether these nodes alone can have committed a log entry: they are a majority of the voters, or
 * of the former voters in a joint configuration.
 */
export function containsVoterMajority(
  { outgoing, voters }: MembershipConfiguration,
  nodes: ReadonlySet<NodeId>,
): boolean {
  return [voters, outgoing].some(
    (half) => half.length > 0 && 2 * half.filter((id) => nodes.has(id)).length > half.length,
  );
}

/** Whether `id` has a vote in elections and commits, also in a joint configuration. */
export function isVoter(configuration: MembershipConfiguration, id: NodeId): boolean {
  return configuration.voters.includes(id) || configuration.outgoing.includes(id);
}

/** Lists all members that replicate the log, voters and learners, without duplicates. */
export function listMemberIds(configuration: MembershipConfiguration): readonly NodeId[] {
  return [
    ...new Set([...configuration.voters, ...configuration.outgoing, ...configuration.learners]),
  ];
}

/**
 * The highest value that a majority has reached: floor(n/2) + 1 voters have at least this value. It
 * does not sort, since it is called several times per turn for few voters.
 */
function majorityValue(voters: readonly NodeId[], value: (id: NodeId) => number): number {
  if (voters.length === 0) return 0;

  const values: number[] = [];
  for (const voter of voters) values.push(value(voter));

  const needed = (voters.length >> 1) + 1;
  let highest = Number.NEGATIVE_INFINITY;
  for (const candidate of values) {
    if (candidate <= highest) continue;
    let reached = 0;
    for (const each of values) if (each >= candidate) reached += 1;
    if (reached >= needed) highest = candidate;
  }
  return highest;
}

function majorityVote(
  voters: readonly NodeId[],
  granted: ReadonlySet<NodeId>,
  refused: ReadonlySet<NodeId>,
): ElectionTallyResult {
  const majority = (voters.length >> 1) + 1;
  let yes = 0;
  let open = 0;
  for (const id of voters) {
    if (granted.has(id)) yes += 1;
    else if (!refused.has(id)) open += 1;
  }

  if (voters.length > 0 && yes >= majority) return 'won';
  return yes + open < majority ? 'lost' : 'pending';
}
