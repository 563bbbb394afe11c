/**
 * The steps in which the Raft paper presents its examples: a whole election, and the replication of
 * a log to one node. The nodes exchange their real messages, while all clocks are stopped and other
 * messages wait. Each step returns its result.
 */

import type { NodeId } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { formatCountWithNoun, joinWithConjunction } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { VoteRefusalReason } from '../../protocol/raft/messages.ts';
import type { RaftEvent } from '../../protocol/raft/status.ts';
import type { LogRow, MemberStatus } from '../../protocol/status/status.ts';
import type { FlightGate } from '../sim/machine/flights.ts';
import { describeEntry, type ScenarioContext } from './context.ts';
import type { VirtualControls } from './environment.ts';

type Vote = Extract<RaftEvent, { readonly type: 'vote-received' }>;

/**
 * A node that is behind learns the current term from its first attempt, so it gets a second one.
 */
const MAX_ATTEMPTS = 2;
/** A leader repeats a lost append only with its next heartbeat. */
const MAX_HEARTBEATS = 3;

const REFUSALS: Readonly<Record<VoteRefusalReason, (candidate: NodeId) => string>> = {
  'older-term': (candidate) => `${candidate} is in an older term`,
  'leader-is-alive': () => 'the leader was alive within the last election timeout',
  'lease-may-hold': () => "a leader's lease may still depend on the vote",
  'already-voted': () => 'the vote of this term is taken',
  repairing: () => 'a node that has lost data does not vote',
  'log-behind': (candidate) => `the log of ${candidate} is not up to date (§5.4.1)`,
  'storage-stalled': () => 'the disk cannot store a vote',
};

function statusOf(context: ScenarioContext, node: NodeId): MemberStatus | null {
  return (
    context.status.nodes.find(({ id, state }) => id === node && state === 'up')?.status ?? null
  );
}

function assertRuns(context: ScenarioContext, node: NodeId): void {
  const state = context.status.nodes.find(({ id }) => id === node)?.state;
  if (state !== 'up') {
    throw new UsageError(
      `${node} is ${state}. ${state === 'paused' ? 'Resume' : 'Restart'} it first.`,
    );
  }
}

export function assertLeads(context: ScenarioContext, node: NodeId): void {
  if (statusOf(context, node)?.role !== 'leader') {
    throw new UsageError(`${node} is not a leader, so it accepts no write.`);
  }
}

export async function nominate(
  context: ScenarioContext,
  virtual: VirtualControls,
  node: NodeId,
): Promise<string> {
  assertRuns(context, node);
  const role = statusOf(context, node)?.role;
  if (role === 'leader') {
    throw new UsageError(`${node} is already a leader. Choose another node, or kill this one.`);
  }
  if (role === 'learner') throw new UsageError(`${node} is a learner, so it cannot be elected.`);

  const gate: FlightGate = ({ kind, from, to }) =>
    (kind.endsWith('vote') && from === node) || (kind.endsWith('vote-reply') && to === node);
  const leads = (): boolean => statusOf(context, node)?.role === 'leader';
  let round: { readonly isPreVote: boolean; readonly votes: Vote[] } | null = null;
  const stop = context.env.driver.onEvent(({ node: id, raft }) => {
    if (id === node && raft?.type === 'election') round = { isPreVote: raft.preVote, votes: [] };
    if (id === node && raft?.type === 'vote-received') round?.votes.push(raft);
  });

  const refusals = new Map<NodeId, VoteRefusalReason>();
  // A winner does not count late answers, so the refusals are taken from the voters.
  const stopVoters = context.env.driver.onEvent(({ node: id, raft }) => {
    if (id === null || raft?.type !== 'vote-cast' || raft.to !== node) return;
    if (raft.refusal === null) refusals.delete(id);
    else refusals.set(id, raft.refusal);
  });

  try {
    // An election that the node has already begun may be enough.
    await virtual.runOnly(gate);
    for (
      let attempt = 0;
      attempt < MAX_ATTEMPTS && !leads() && statusOf(context, node) !== null;
      attempt += 1
    ) {
      const term = statusOf(context, node)?.term;
      refusals.clear();
      await virtual.timeOut(node);
      await virtual.runOnly(gate);
      if (statusOf(context, node)?.term === term || statusOf(context, node)?.votedFor === node) {
        break;
      }
    }
  } finally {
    stop();
    stopVoters();
  }

  return describeElection(context, node, round, refusals);
}

function describeElection(
  context: ScenarioContext,
  node: NodeId,
  round: { readonly isPreVote: boolean; readonly votes: readonly Vote[] } | null,
  refusals: ReadonlyMap<NodeId, VoteRefusalReason>,
): string {
  const status = statusOf(context, node);
  const reasons = [...Map.groupBy([...refusals].sort(), ([, reason]) => reason)].map(
    ([reason, group]) =>
      `${joinWithConjunction(group.map(([id]) => id))} refused: ${REFUSALS[reason](node)}.`,
  );
  if (status?.role === 'leader') {
    const voters = context.status.nodes.flatMap(({ id, status: each }) =>
      id !== node && each?.term === status.term && each.votedFor === node ? id : [],
    );
    const votes = voters.length === 0 ? [] : [`${joinWithConjunction(voters)} voted for it.`];
    return [`${node} won term ${status.term}.`, ...votes, ...reasons].join(' ');
  }
  if (status === null || round === null) {
    return `${node} did not start an election: its disk or its data do not allow it.`;
  }

  const { voters } = status.configuration;
  const answered = [node, ...refusals.keys(), ...round.votes.map(({ from }) => from)];
  const silent = voters.filter(
    (id) => !answered.includes(id) && (reasons.length === 0 || statusOf(context, id) === null),
  );

  return [
    `${node} lost the ${round.isPreVote ? 'pre-vote' : 'election'}.`,
    ...reasons,
    ...(silent.length === 0 ? [] : [`${joinWithConjunction(silent)} did not answer.`]),
    ...([...refusals.values()].includes('leader-is-alive')
      ? ['Kill the leader, or cut it off and let time run.']
      : []),
  ].join(' ');
}

export async function replicate(
  context: ScenarioContext,
  virtual: VirtualControls,
  node: NodeId,
): Promise<string> {
  const { leader } = context.status;
  if (leader === null) {
    throw new UsageError(
      'Only a leader replicates its log, and there is none. Hold an election first.',
    );
  }
  if (leader === node) {
    throw new UsageError(`${node} is the leader. Choose the follower that should get its log.`);
  }

  assertRuns(context, node);
  const before = (await context.entries(node)) ?? [];
  const committed = statusOf(context, leader)?.commitIndex ?? 0;
  const gate: FlightGate = ({ from, to }) =>
    (from === leader && to === node) || (from === node && to === leader);
  const leads = (): boolean => statusOf(context, leader)?.role === 'leader';
  const isCurrent = (): boolean => {
    const own = statusOf(context, leader);
    const other = statusOf(context, node);
    return (
      own?.peers.find(({ id }) => id === node)?.matchIndex === own?.lastIndex &&
      (other?.commitIndex ?? 0) >= (own?.commitIndex ?? 0)
    );
  };

  await virtual.runOnly(gate);
  for (let beat = 0; beat < MAX_HEARTBEATS && leads() && !isCurrent(); beat += 1) {
    virtual.skip(leader, LIMITS.heartbeatMs);
    await virtual.runOnly(gate);
  }

  const status = statusOf(context, leader);
  if (status?.role !== 'leader') {
    return `${leader} stepped down: it has seen a newer term, or has not heard from a majority.`;
  }

  const change = describeLogChange(node, before, (await context.entries(node)) ?? []);
  if (!isCurrent()) {
    return `${change ?? ''} ${leader} got no acknowledgement from ${node}. Check the faults.`.trim();
  }

  const { commitIndex, lastIndex, peers, configuration } = status;
  const copies = 1 + peers.filter(({ matchIndex }) => matchIndex === lastIndex).length;
  const where = `Index ${lastIndex} is on ${copies} of ${configuration.voters.length} nodes`;
  const commit =
    commitIndex > committed ? ` ${where}, so ${leader} commits up to index ${commitIndex}.` : '';
  return `${change ?? `${node} has the log of ${leader}, and knows what is committed.`}${commitIndex < lastIndex ? ` ${where}: not committed yet.` : commit}`;
}

function describeLogChange(
  node: NodeId,
  before: readonly LogRow[],
  after: readonly LogRow[],
): string | null {
  const without = (rows: readonly LogRow[], others: readonly LogRow[]): readonly LogRow[] =>
    rows.filter(
      ({ index, term }) => !others.some((other) => other.index === index && other.term === term),
    );

  const name = (rows: readonly LogRow[]): string => {
    const writes = rows.filter(({ kind }) => kind === 'command').map(describeEntry);
    const count = formatCountWithNoun(rows.length, 'entry', 'entries');
    if (writes.length === 0 || writes.length > 3) return count;
    return writes.length === rows.length
      ? writes.join(', ')
      : `${count} (with ${writes.join(', ')})`;
  };

  const deleted = without(before, after);
  const added = without(after, before);
  if (added.length === 0) return null;

  return deleted.length === 0
    ? `${node} appended ${name(added)}.`
    : `${node} deleted ${name(deleted)} and appended ${name(added)}.`;
}
