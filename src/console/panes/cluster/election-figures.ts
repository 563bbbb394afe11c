/**
 * Decides what the lanes show of each step of an election: the nodes that act, a few words for
 * each, and the messages that they send. The sentence of the step says the rest.
 */

import type { NodeId } from '../../../base/brand.ts';
import { formatCountWithNoun } from '../../../base/text/wording.ts';
import type { ClusterEvent, ProcessStop } from '../../../cluster/driver.ts';
import type { MessageRow, TraceRow } from '../../../cluster/trace/message-log.ts';
import { type Claim, countVotes, type Tally } from '../../../explain/election-claim.ts';
import type { Style } from '../../drawing/rows.ts';
import { isCut } from '../../state/node-groups.ts';
import type { PlayedStep } from '../../state/recording-navigator.ts';
import { termStyle } from '../../widgets/node-state.ts';

export interface Delivery {
  readonly to: NodeId;
  readonly isLost: boolean;
}

export interface Figure {
  /** Null for what concerns the whole cluster. */
  readonly node: NodeId | null;
  /** Alternatives, the longest first. */
  readonly captions: readonly string[];
  readonly style: Style;
  readonly deliveries: readonly Delivery[];
}

type RefusalRule = NonNullable<Claim<'refusal'>['rule']>;

const REFUSAL_REASONS: Readonly<Record<RefusalRule, readonly string[]>> = {
  'older-term': ['I am in a newer term', 'newer term'],
  'leader-is-alive': ['I hear a leader', 'has leader'],
  'lease-may-hold': ['I am bound by a lease', 'lease'],
  'already-voted': ['I have voted', 'has voted'],
  repairing: ['I am repairing my log', 'repairing'],
  'log-behind': ['my log is newer', 'newer log'],
  'storage-stalled': ['my disk is stuck', 'stuck disk'],
};

const STOPS: Readonly<Record<ProcessStop, string>> = {
  killed: 'killed',
  paused: 'paused',
  unreachable: 'silent',
  ended: 'stops',
};

const note = (node: NodeId | null, style: Style, ...captions: readonly string[]): Figure => ({
  node,
  captions,
  style,
  deliveries: [],
});

const send = (figure: Figure, receivers: readonly NodeId[]): Figure => ({
  ...figure,
  deliveries: receivers.map((to) => ({ to, isLost: false })),
});

const formatVotes = (tally: Tally, noun = 'vote'): string =>
  formatCountWithNoun(countVotes(tally), noun);

const tooFew = (tally: Tally, noun?: string): readonly string[] => [
  `only ${formatVotes(tally, noun)}`,
  `only ${countVotes(tally)}`,
];

/** The events name each answer, but only the trace says which nodes were asked. */
export function listFigures(step: PlayedStep, trace: readonly TraceRow[]): readonly Figure[] {
  const { claim } = step;
  const ask = (figure: Figure): Figure => ({ ...figure, deliveries: listRequests(step, trace) });
  switch (claim.kind) {
    case 'fault':
      return [note(claim.former?.leader ?? null, 'bad', `fault: ${claim.command}`)];
    case 'heal':
      return [note(null, 'good', `healed: ${claim.commands.join(', ')}`)];
    case 'transfer':
      return [send(note(claim.leader, 'plain', 'take over', 'go'), [claim.successor])];
    case 'leader-stop':
      return [note(claim.leader, 'bad', `leader ${STOPS[claim.how]}`, STOPS[claim.how])];
    case 'stop':
      return [note(claim.node, 'bad', STOPS[claim.how])];
    case 'return':
      return [note(claim.node, 'good', 'is back', 'back')];
    case 'connection-closed':
      return claim.nodes.map((node) => note(node, 'dim', 'notices it', 'notices'));
    case 'step-down':
      return [note(claim.leader, 'warn', 'steps down')];
    case 'pre-vote-request':
      return [ask(note(claim.candidate, 'plain', 'pre-vote?', 'pre?'))];
    case 'pre-vote':
      return [send(note(claim.voter, 'plain', 'yes (pre-vote)', 'yes'), [claim.candidate])];
    case 'failed-pre-vote':
      return [note(claim.candidate, 'warn', ...tooFew(claim, 'pre-vote'))];
    case 'candidacy':
      return [ask(note(claim.candidate, termStyle(claim.term), `vote? T${claim.term}`, 'vote?'))];
    case 'vote':
      return [send(note(claim.voter, 'good', 'yes'), [claim.candidate])];
    case 'refusal':
      return [send(note(claim.voter, 'bad', ...listRefusals(claim)), [claim.candidate])];
    case 'failed-term':
      return claim.tallies.map((tally) =>
        note(tally.candidate, 'warn', `no majority: ${formatVotes(tally)}`, ...tooFew(tally)),
      );
    case 'more-failed-terms':
      return [note(null, 'warn', `no winner up to T${claim.lastTerm}`)];
    case 'no-majority':
      return claim.candidates.map((node) => note(node, 'warn', 'asks again', 'again'));
    case 'rejoin':
      return claim.followers.map((node) =>
        note(node, 'good', `follows ${claim.leader}`, 'follows'),
      );
    case 'withdrawal':
      return [note(claim.candidate, 'dim', 'stops asking', 'stops')];
    case 'defeat':
      return [note(claim.candidate, 'warn', `loses with ${formatVotes(claim)}`, 'loses')];
    case 'victory': {
      const wins = `wins T${claim.term}`;
      return [note(claim.candidate, 'leader', `${wins} with ${formatVotes(claim)}`, wins, 'wins')];
    }
    case 'followers':
      return [send(note(claim.leader, termStyle(claim.term), 'append'), claim.followers)];
    case 'commit':
      return [note(claim.leader, 'good', 'commits its first entry', 'commits')];
  }
}

function listRefusals({ rule, voter, votedFor }: Claim<'refusal'>): readonly string[] {
  const choice = votedFor === voter ? 'myself' : votedFor;
  const exact = rule === 'already-voted' && choice !== null ? [`I voted for ${choice}`] : [];
  // A later release may add rules.
  const reasons = [...exact, ...((rule && REFUSAL_REASONS[rule]) ?? [])];
  return [...reasons.map((reason) => `no: ${reason}`), 'no'];
}

/** Only an injected fault or a closed connection is traced as a loss, and a firewall is not. */
function listRequests(
  { event, status }: PlayedStep,
  trace: readonly TraceRow[],
): readonly Delivery[] {
  const isDown = (node: NodeId): boolean =>
    status.nodes.some(({ id, state }) => id === node && state === 'down');
  return (event === null ? [] : findRequests(event, trace)).map(
    ({ message: { from, to }, end }) => ({
      to,
      isLost: end === null ? isDown(to) || isCut(status, from, to) : end.type === 'dropped',
    }),
  );
}

/** Pre-votes repeat within a term, so each receiver gets the request that is closest to `event`. */
function findRequests(
  { node, raft, time }: ClusterEvent,
  trace: readonly TraceRow[],
): readonly MessageRow[] {
  if (raft?.type !== 'election') return [];
  const kind = raft.preVote ? 'pre-vote' : 'vote';
  const requests = trace.filter(
    (row): row is MessageRow =>
      row.type === 'message' &&
      row.message.kind === kind &&
      row.message.from === node &&
      row.message.fields['term'] === raft.term,
  );

  const distanceOf = (row: MessageRow): number => Math.abs((row.sent ?? row).time - time);
  const closestLast = requests.sort((a, b) => distanceOf(b) - distanceOf(a));
  return [...new Map(closestLast.map((row) => [row.message.to, row])).values()];
}
