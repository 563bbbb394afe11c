/** Chooses the steps of an election that are worth showing, and gives each a sentence that uses nothing later than the step. */
import type { NodeId } from '../../base/brand.ts';
import { majority } from '../../base/majority.ts';
import { findLeaderLoss, formatElectionReason, parseElectionReason } from '../../base/text/election-reason.ts';
import { formatCountWithNoun, joinWithConjunction } from '../../base/text/wording.ts';
import type { VoteRefusalReason } from '../../store/raft/messages.ts';
import type { ClusterEvent } from '../cluster/driver.ts';
import { type Election, listElections } from './elections.ts';
import { type ClusterEventOfRaftType, isCandidacy, isRaftEventOfType } from './explanation-context.ts';
import { type ProcessStop, parseProcessStop } from './node-texts.ts';

export interface ElectionStep {
  readonly type: 'loss' | 'note' | 'request' | 'reply' | 'victory' | 'followers' | 'commit';
  /** Null for the first commit, which no event reports. */
  readonly event: ClusterEvent | null;
  /** The nodes that the step is about. The first one acts. */
  readonly nodes: readonly NodeId[];
  readonly text: string;
  /** A few words for a diagram. */
  readonly label: string;
}

type Request = ClusterEventOfRaftType<'election'>;
type Reply = ClusterEventOfRaftType<'vote-received'>;

interface Context extends Election {
  /** The number of votes that make a majority. */
  readonly needs: number;
  readonly requests: readonly Request[];
  readonly replies: readonly Reply[];
  /** The election's events before this one. */
  before(event: ClusterEvent): readonly ClusterEvent[];
}

/** The rule for each refusal, as a clause and in a few words. */
export const REFUSAL_RULES: Readonly<Record<VoteRefusalReason, readonly [clause: string, label: string]>> = {
  'older-term': ['it is already in a newer term', 'newer term'],
  'leader-is-alive': ['it still hears a leader, and a working leader is not replaced', 'hears a leader'],
  'lease-may-hold': ["a leader's lease may still depend on its vote", 'bound by a lease'],
  'already-voted': ['it has already voted, and a node has one vote per term', 'has voted'],
  repairing: ['it has lost entries, and has no vote until they are restored', 'repairs its log'],
  'log-behind': ['its own log is newer, and a leader must have every committed entry', 'has a newer log'],
  'storage-stalled': ['its disk does not respond, so it cannot store a vote', 'disk is stuck'],
};

const PROCESS_ENDS: Readonly<Record<ProcessStop, string>> = {
  killed: 'is killed',
  paused: 'is paused',
  ended: 'stops',
  unreachable: 'no longer answers',
};

/** Empty if the nodes report no candidacies, as with etcd. The last step of a won election is its first commit. */
export function listElectionSteps(election: Election, voters: number): readonly ElectionStep[] {
  const { events, victory } = election;
  const context: Context = {
    ...election,
    needs: majority(voters),
    requests: events.filter((event) => isRaftEventOfType(event, 'election')),
    replies: events.filter((event) => isRaftEventOfType(event, 'vote-received')),
    before: (event) => events.slice(0, events.indexOf(event)),
  };
  if (context.requests.length === 0) return [];
  const all = [describeLoss, describeFailures, describePreVotes, describeVotes, describeLosers, describeVictory].flatMap(
    (describe) => [...describe(context)],
  );
  // An event gets the first sentence that was found for it, but the last follower may also be a loser.
  const steps = events.flatMap((event) =>
    all.filter((each) => each.event === event).filter(({ type }, i) => i === 0 || type === 'followers'),
  );
  if (victory === null) return steps;
  const text = `A majority has stored the first entry of ${victory.node}, so it is committed, and writes work.`;
  return [...steps, { type: 'commit', event: null, nodes: [victory.node], text, label: 'the first entry is committed' }];
}

/** `events` are ordered by cause. The commit is left out unless an entry of the winner's term is committed. */
export function listLastElectionSteps(
  events: readonly ClusterEvent[],
  voters: number,
  committedTerm: number,
): readonly ElectionStep[] {
  const last = listElections(events).at(-1);
  const steps = last === undefined ? [] : listElectionSteps(last, voters);
  return steps.filter(({ type }) => type !== 'commit' || committedTerm >= (last?.victory?.raft.term ?? 0));
}

const step = (
  type: ElectionStep['type'],
  event: ClusterEvent,
  nodes: readonly NodeId[],
  label: string,
  text: string,
): ElectionStep => ({
  type,
  event,
  nodes,
  text,
  label,
});

const list = (nodes: readonly string[]): string => joinWithConjunction(nodes.toSorted());
/** The subject and the verb in the right number: `n1 follows`, `n1 and n2 follow`. */
const clause = (nodes: readonly string[], verb: string): string => `${list(nodes)} ${verb}${nodes.length === 1 ? 's' : ''}`;

/** The other nodes that have granted the newest request of `node` among `events`. */
function listSupporters(events: readonly ClusterEvent[], node: NodeId): readonly NodeId[] {
  const own = events.filter((event) => event.node === node);
  return own
    .slice(own.findLastIndex(({ raft }) => raft?.type === 'election') + 1)
    .flatMap(({ raft }) => (raft?.type === 'vote-received' && raft.granted ? raft.from : []));
}

function* describeLoss({ loss, former, events, requests, before }: Context): Generator<ElectionStep> {
  if (loss !== null) yield describeCause(loss, former);
  const roles = events.filter((event) => isRaftEventOfType(event, 'role'));
  const [early, candidacy] = [before(requests[0] ?? (events[0] as ClusterEvent)), requests.find(isCandidacy)];
  const closed = roles.filter(
    (event) => early.includes(event) && parseElectionReason(event.raft.reason).kind === 'connection-closed',
  );
  const [nodes, last] = [closed.map(({ node }) => node), closed.at(-1)];
  if (last !== undefined) {
    const text = `${clause(nodes, 'notice')} that the connection to the leader has closed.`;
    yield step('note', last, nodes, `${clause(nodes, 'notice')} it`, text);
  }
  const resigned = roles.find(({ node, raft }) => node === former?.leader && raft.term === former.term);
  if (resigned !== undefined && (candidacy === undefined || before(candidacy).includes(resigned))) {
    const { node, raft } = resigned;
    const why =
      parseElectionReason(raft.reason).kind === 'majority-silent'
        ? 'it no longer hears a majority'
        : formatElectionReason(raft.reason, node);
    yield step('note', resigned, [node], `${node} steps down`, `The leader ${node} steps down: ${why}.`);
  }
}

function describeCause(loss: ClusterEvent, former: Election['former']): ElectionStep {
  const { node, raft, text } = loss;
  if (node === null) {
    const during = former === null ? '' : ` while ${former.leader} leads term ${former.term}`;
    return step('note', loss, former === null ? [] : [former.leader], `fault: ${text}`, `A fault begins${during}: ${text}.`);
  }
  if (raft?.type === 'transfer') {
    const sentence = `The leader ${node} transfers its leadership: it tells ${raft.to} to start an election at once.`;
    return step('request', loss, [node, raft.to], `${node} transfers to ${raft.to}`, sentence);
  }
  const end = PROCESS_ENDS[parseProcessStop(loss) ?? 'ended'];
  return step('loss', loss, [node], `the leader ${node} ${end}`, `The leader ${node} ${end}, so its heartbeats stop.`);
}

/** Terms without a winner, and pre-votes that find no majority. Of many such rounds, the first and the last are shown. */
function* describeFailures(context: Context): Generator<ElectionStep> {
  const { requests, replies, victory, needs, before } = context;
  const terms = [...Map.groupBy(requests.filter(isCandidacy), ({ raft }) => raft.term)].flatMap(([term, candidacies]) => {
    const retry = requests.find(({ raft }) => raft.term > term);
    return retry === undefined ? [] : { term, retry, candidates: candidacies.filter((each) => before(retry).includes(each)) };
  });
  for (const { term, retry, candidates } of terms.filter((_, i) => i === 0 || i === terms.length - 1)) {
    const nodes = candidates.map(({ node }) => node);
    const counts = nodes.map((node) => `${node} has ${listSupporters(before(retry), node).length + 1}`);
    const cause = nodes.length > 1 ? `The votes of term ${term} are split` : `Term ${term} has no winner yet`;
    const text = `${cause}: ${joinWithConjunction(counts)} of the ${needs} votes needed, so ${retry.node} tries again.`;
    yield step('note', retry, [...new Set([retry.node, ...nodes])], `no winner in term ${term}`, text);
  }
  const [first] = requests;
  const [, second] = requests.filter(({ node }) => node === first?.node);
  if (first?.raft.preVote && second?.raft.preVote && second.raft.term === first.raft.term) {
    const { node } = first;
    const reply = replies.find((each) => each.node === node && each.raft.granted && before(second).includes(each));
    if (reply !== undefined) {
      const text = `${reply.raft.from} would vote for ${node}, because it does not hear a leader either.`;
      yield step('reply', reply, [reply.raft.from, node], `${reply.raft.from} would vote for ${node}`, text);
    }
    const count = `${listSupporters(before(second), node).length + 1} of the ${needs} pre-votes`;
    const text = `${node} has only ${count} that it needs, so it starts no new term, and asks again.`;
    yield step('note', second, [node], `${node} has only ${count}`, text);
  }
  const last = requests.at(-1);
  if (victory === null && last !== undefined && second?.raft.preVote) {
    const nodes = [...new Set(requests.map(({ node }) => node))];
    const text = `${clause(nodes, 'keep')} asking, but no node can win without ${needs} votes.`;
    yield step('note', last, nodes, `no majority after ${requests.length} attempts`, text);
  }
}

/** The first node that asks, and one refusal for each rule. */
function* describePreVotes({ requests: [first], replies, former, needs }: Context): Generator<ElectionStep> {
  if (first?.raft.preVote && needs > 1) {
    const text = `${explainPreVote(first, former)}, and asks whether the others would vote for it (a pre-vote).`;
    yield step('request', first, [first.node], `${first.node} asks for pre-votes`, text);
  }
  const refused = replies.filter(({ raft }) => raft.preVote && !raft.granted);
  for (const [event] of Map.groupBy(refused, ({ raft }) => raft.refusal).values())
    if (event !== undefined) yield describeRefusal(event, []);
}

function explainPreVote({ node, raft }: Request, former: Election['former']): string {
  if (former === null && raft.term === 1) return `${node} finds no leader in the new cluster`;
  if (parseElectionReason(raft.reason).kind === 'requested') return `${node} is told to campaign`;
  const loss = findLeaderLoss({ node, raft });
  if (loss === null || loss.leader === node) return `${node} has no leader`;
  return loss.silenceMs > 0
    ? `${node} has not heard ${loss.leader} for ${loss.silenceMs} ms`
    : `${node} has drawn the shortest random delay`;
}

function describeRefusal(event: Reply, before: readonly ClusterEvent[]): ElectionStep {
  const { node, raft } = event;
  const [rule, label] = (raft.refusal && REFUSAL_RULES[raft.refusal]) ?? ['it gives no reason', 'no reason'];
  const chosen = before.find(
    (each) =>
      (isCandidacy(each) && each.node === raft.from && each.raft.term === raft.term) ||
      (isVote(each) && each.raft.granted && each.raft.from === raft.from && each.raft.term === raft.term),
  )?.node;
  const why = chosen == null ? rule : rule.replace('already voted', `voted for ${chosen === raft.from ? 'itself' : chosen}`);
  const refusal = `${raft.from} ${raft.preVote ? 'would not vote for' : 'refuses'} ${node}`;
  return step('reply', event, [raft.from, node], `${raft.from} refuses ${node}: ${label}`, `${refusal}: ${why}.`);
}

const isVote = (event: ClusterEvent): event is Reply => isRaftEventOfType(event, 'vote-received') && !event.raft.preVote;

/** The candidacies and votes of the first and the last term. */
function* describeVotes({ requests, replies, needs, before }: Context): Generator<ElectionStep> {
  const candidacies = requests.filter(isCandidacy);
  const terms = candidacies.map(({ raft }) => raft.term);
  const isShown = ({ raft }: Request | Reply): boolean => raft.term === Math.min(...terms) || raft.term === Math.max(...terms);
  for (const event of candidacies.filter(isShown)) {
    const { node, raft } = event;
    const supporters = listSupporters(before(event), node);
    const cause =
      supporters.length === 0 ? '' : `With ${supporters.length === 1 ? 'a pre-vote' : 'pre-votes'} from ${list(supporters)}, `;
    const rest = needs === 1 ? ' and votes for itself' : ', votes for itself and asks for votes';
    const text = `${cause}${node} starts term ${raft.term}${rest}.`;
    yield step('request', event, [node], `${node} asks for votes in term ${raft.term}`, text);
  }
  const votes = replies.filter((event) => isVote(event) && isShown(event));
  const granted = votes.filter(({ raft }) => raft.granted);
  for (const event of granted) {
    const { node, raft } = event;
    const count = listSupporters(before(event), node).length + 2;
    const rule = `: it has not voted in term ${raft.term} yet, and its own log is not newer`;
    const vote = `${raft.from} votes for ${node}`;
    const tally = ` by the same rule, so ${node} has ${count < needs ? `${count} of ` : ''}the ${needs} votes that it needs`;
    const text = `${vote}${event === granted[0] ? rule : tally}.`;
    yield step('reply', event, [raft.from, node], vote, text);
  }
  const refused = votes.filter(({ raft }) => !raft.granted);
  for (const [event] of Map.groupBy(refused, ({ raft }) => `${raft.term} ${raft.refusal}`).values())
    if (event !== undefined) yield describeRefusal(event, before(event));
}

/** Why the winner's rivals do not lead. Without a rival candidate, that is the first node that gives up its pre-vote. */
function* describeLosers({ events, requests, victory, needs, before }: Context): Generator<ElectionStep> {
  if (victory === null) return;
  const { term } = victory.raft;
  const newest = [...new Map(requests.map((event) => [event.node, event])).values()];
  const rivals = newest.filter(({ node, raft }) => node !== victory.node && raft.term === term);
  const ends = rivals.flatMap((request) => {
    const end = events.slice(events.indexOf(request)).find(({ node, raft }) => node === request.node && raft?.type === 'role');
    return end !== undefined && isRaftEventOfType(end, 'role') && end.raft.term === term ? { request, end } : [];
  });
  const candidates = ends.filter(({ request }) => isCandidacy(request));
  for (const { request, end } of candidates.length > 0 ? candidates : ends.slice(0, 1)) {
    const { node, raft } = end;
    if (request.raft.preVote) {
      const text = `${node} has asked for pre-votes too, but gives up: another node was faster, and has started term ${term}.`;
      yield step('note', end, [node], `${node} is too late, and gives up`, text);
      continue;
    }
    const count = listSupporters(before(end), node).length + 1;
    const reason = parseElectionReason(raft.reason);
    const refusers = reason.kind === 'refused' ? reason.voters : undefined;
    const late = `it has only ${count} of the ${needs} votes that it needs when it learns that ${victory.node} has won`;
    const other = raft.leader === null ? formatElectionReason(raft.reason, node) : late;
    const why =
      refusers === undefined ? other : `${clause(refusers, 'refuse')} it, so it cannot get the ${needs} votes that it needs`;
    yield step('note', end, [node], `${node} loses`, `${node} loses: ${why}.`);
  }
}

function* describeVictory({ events, victory, requests, before }: Context): Generator<ElectionStep> {
  if (victory === null) return;
  const { node, raft } = victory;
  const voters = listSupporters(before(victory), node);
  const votes =
    voters.length === 0
      ? 'its own vote is enough'
      : `its own vote and ${voters.length === 1 ? 'that' : 'those'} of ${list(voters)} are a majority`;
  const label = `${node} wins with ${formatCountWithNoun(voters.length + 1, 'vote')}`;
  yield step('victory', victory, [node, ...voters], label, `${node} wins term ${raft.term}: ${votes}.`);
  const follows = events.filter((event) => event.node !== node && event.raft?.type === 'role' && event.raft.leader === node);
  const nodes = [...new Set(follows.flatMap((event) => event.node ?? []))];
  const last = follows.at(-1);
  if (last === undefined) return;
  const hasRival = requests.some((request) => request.node !== node);
  const text = `${clause(nodes, 'follow')} ${node}${hasRival ? ' as soon as its first append arrives' : ', which was the only node that asked for votes'}.`;
  yield step('followers', last, nodes, `${node} sends its first append`, text);
}
