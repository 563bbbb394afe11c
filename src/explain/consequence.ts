/**
 * Predicts the effect of an action before it is executed. Pure, so it can run on every key press.
 */

import type { NodeId } from '../base/brand.ts';
import { majority } from '../base/majority.ts';
import { formatDuration } from '../base/text/duration.ts';
import { formatCountWithNoun } from '../base/text/wording.ts';
import type { ClusterAction, MembershipChangeAction } from '../cluster/actions.ts';
import type { ClusterStatus } from '../cluster/driver.ts';
import type { ClientFaultAction } from '../cluster/faults/client-faults.ts';
import { findFaultDescriptor, type NodeFaultAction } from '../cluster/faults/cluster-faults.ts';
import { haveSameLinks, type LinkSet } from '../cluster/faults/link-faults.ts';
import { describeNodeFault, operationsBlockedBy } from '../cluster/faults/node-fault-effect.ts';
import {
  type ClusterConnectivity,
  computeConnectivity,
  connectivityAfterAction,
  countReachableVotes,
  listVoters,
  maxVotersReachableByLeader,
  mutuallyReachableNodes,
  newestActiveFault,
} from './connectivity.ts';
import { predictEtcdDatabaseAction } from './database-consequence.ts';
import { listLastCopies } from './diagnosis/lost-files.ts';
import { withObservedTroubles } from './diagnosis/margin.ts';
import {
  electionMsOf,
  forecastImpact,
  formatElectionForecast,
  noticeOf,
  worstConnectivityAfter,
} from './forecast.ts';
import { describeLinkFaultAfterUndo } from './link-rule.ts';
import { predictMemberChange } from './member-consequence.ts';

/**
 * Predicted effect of an action on the cluster.
 * - Level 0: it is reversible and writes continue, so it runs immediately.
 * - Level 1: writes would stop, several nodes are affected or unsaved memory is discarded, so the
 *   user is asked (y/N).
 * - Level 2: data or the cluster itself would be lost, so the user must type its name.
 */
export interface ActionConsequence {
  /** Lines to show before the question. */
  readonly details?: readonly string[];
  /** Rows of `describeChange`. They have stored values, so only a terminal may show them. */
  readonly changes?: readonly string[];
  readonly level: 0 | 1 | 2;
  readonly text: string;
  /**
   * The part of `text` that describes the harm, if the rest has figures that change with every
   * write.
   */
  readonly harm?: string;
  /** Whether data may be lost, so that even a script needs consent. */
  readonly losesData?: boolean;
}

/** The status may be outdated, so the prediction is not a guarantee. */
export function predictActionConsequence(
  status: ClusterStatus,
  action: ClusterAction,
): ActionConsequence {
  switch (action.type) {
    case 'kill':
    case 'power-loss':
      return withLastCopies(status, action.nodes, ofStoppedNodes(status, action));
    case 'pause':
    case 'isolate':
      return ofStoppedNodes(status, action);
    case 'rot':
      return predictRot(action);
    case 'disk':
    case 'clock':
      return ofNodeFault(status, action);
    case 'stall':
      return {
        level: action.nodes.length > 1 ? 1 : 0,
        text: describeNodeStallEffect(status, action),
      };
    case 'partition':
      return predictSplit(status, action);
    case 'link':
      return predictLink(action.instead === true ? withoutFormer(status, action) : status, action);
    case 'client-link':
    case 'lose-reply':
      return {
        level: 0,
        text: `${describeClientFault(action)}${forDuration(action.forMs)}; the nodes and the console are not affected`,
      };
    case 'restart':
      return predictRestart(status, action);
    case 'resume':
      return predictReturn(status, action);
    case 'heal':
    case 'undo':
      return predictHeal(status, action);
    case 'transfer':
      return predictTransfer(status, action.to);
    case 'campaign':
      return predictCampaign(status, action.node);
    case 'trust':
      return {
        level: 2,
        text: `${list(action.nodes)} may vote again; if a disk is really out of date, acknowledged writes may be lost`,
      };
    case 'refill':
      return predictRefill(status, action);
    case 'add-member':
    case 'remove-member':
    case 'promote-member':
    case 'update-member':
      return ofMemberChange(status, action);
    case 'compact':
    case 'defragment':
    case 'disarm':
      return predictEtcdDatabaseAction(status, action);
    case 'stop':
      return {
        level: 2,
        text: `all ${formatCountWithNoun(status.nodes.length, 'node')} stop, for all users; the data stays on disk`,
      };
  }
}

/**
 * Predicts the effect of a membership change. A change that would stop writes is refused without
 * `--force`.
 */
function ofMemberChange(status: ClusterStatus, action: MembershipChangeAction): ActionConsequence {
  const { stopsWrites, text } = predictMemberChange(status, action);
  if (!stopsWrites || action.force) return { level: stopsWrites ? 1 : 0, text };
  return { level: 0, text: `${text}: if the leader sees the same, it is refused without --force` };
}

function ofStoppedNodes(
  status: ClusterStatus,
  action: Extract<
    ClusterAction,
    { readonly forMs: number | null; readonly nodes: readonly NodeId[] }
  >,
): ActionConsequence {
  const warning = findFaultDescriptor(action.type)?.warning;
  const consequence = predictLoss(status, action, action.nodes);
  return warning === undefined ? consequence : withWords(warning, consequence);
}

/** A crash saves no memory, unlike a stop or a restart. */
function withLastCopies(
  status: ClusterStatus,
  nodes: readonly NodeId[],
  consequence: ActionConsequence,
): ActionConsequence {
  const holders = listLastCopies(status).filter((id) => nodes.includes(id));
  if (holders.length === 0) return consequence;

  const warning = `this discards the memory of ${list(holders)}, which may be the last copy of the keys`;
  return {
    level: 1,
    text: `${warning} (doctor shows how to keep it); ${consequence.text}`,
    losesData: true,
  };
}

function predictLoss(
  status: ClusterStatus,
  action: ClusterAction & { forMs: number | null },
  nodes: readonly NodeId[],
): ActionConsequence {
  const before = computeConnectivity(status);
  if (nodes.every((id) => !before.running.has(id))) {
    return { level: 0, text: describeIdleNodes(status, before, nodes) };
  }

  const after = connectivityAfterAction(before, status, action);
  const { text, stops } = compare(status, before, after);
  const forecast = forecastImpact(status, after, noticeOf(action));
  const leads = forecast.election === true ? `${formatElectionForecast(forecast)}; ` : '';
  return {
    level: stops || nodes.length > 1 ? 1 : 0,
    text: `${leads}${text}${forDuration(action.forMs)}`,
  };
}

function describeIdleState({ dir, nodes }: ClusterStatus, id: NodeId): string {
  const node = nodes.find((each) => each.id === id);
  if (node?.unknown !== undefined) return 'not reachable';
  if (node?.state === 'up') return 'unable to replicate';
  if (node?.state === 'paused') return 'paused';
  return dir === null && node?.silence !== undefined ? 'not answering' : 'not running';
}

/** An action still affects a node that has a process, but it does not change the quorum. */
function describeIdleNodes(
  status: ClusterStatus,
  links: ClusterConnectivity,
  nodes: readonly NodeId[],
): string {
  const groups = Map.groupBy(nodes, (id) => describeIdleState(status, id));
  const states = [...groups].map(
    ([state, ids]) => `${list(ids)} ${ids.length === 1 ? 'is' : 'are'} ${state}`,
  );
  const areDown = groups.size === 1 && groups.has('not running');
  return [...states, ...(areDown ? [] : [compare(status, links, links).text])].join('; ');
}

function predictRefill(
  status: ClusterStatus,
  action: ClusterAction & { type: 'refill' },
): ActionConsequence {
  const before = computeConnectivity(status);
  const { text } = compare(status, before, connectivityAfterAction(before, status, action));
  const { node } = action;
  return {
    level: 1,
    text: `${node} stops, its data are moved aside and copied again from the leader; meanwhile ${text}`,
  };
}

function ofNodeFault(status: ClusterStatus, action: NodeFaultAction): ActionConsequence {
  const { leader } = status;
  const words = describeNodeFault(action.type, action.effect, { nodes: action.nodes, leader });
  if (operationsBlockedBy(action.type, action.effect) !== null) {
    return withWords(words, predictLoss(status, action, action.nodes));
  }
  // The description of a slow clock names the leader itself.
  const namesLeader = action.type === 'clock' && action.effect.rate < 1;
  const leads =
    leader !== null && action.nodes.includes(leader) && !namesLeader ? `${leader} leads: ` : '';
  return { level: 0, text: `${leads}${words}${forDuration(action.forMs)}` };
}

function predictRot({ nodes, force }: ClusterAction & { type: 'rot' }): ActionConsequence {
  const damage = `${list(nodes)} ${nodes.length === 1 ? 'is' : 'are'} killed and bits of the log are flipped`;
  if (force) {
    return {
      level: 2,
      text: `${damage}, even on a majority: acknowledged writes may be lost permanently`,
    };
  }
  return {
    level: 1,
    text: `${damage}; the restart forces an election, and the new leader restores the entries, if a majority is undamaged`,
  };
}

function withWords(words: string, { level, text }: ActionConsequence): ActionConsequence {
  return { level, text: `${words}; ${text}` };
}

function compare(
  status: ClusterStatus,
  before: ClusterConnectivity,
  after: ClusterConnectivity,
): { text: string; stops: boolean } {
  const count = listVoters(status).length;
  const quorum = majority(count);
  const left = maxVotersReachableByLeader(withObservedTroubles(after, status));
  const had = maxVotersReachableByLeader(withObservedTroubles(before, status)) >= quorum;
  const remain = `${left} of ${count} ${left === 1 ? 'remains' : 'remain'}`;
  if (left < quorum) {
    const writes = had ? 'writes stop' : 'writes stay stopped';
    return { text: `${remain}, no quorum: ${writes}`, stops: had };
  }
  const spare = left === quorum ? ', none to spare' : '';
  return { text: `${remain}${spare}`, stops: false };
}

function predictSplit(
  status: ClusterStatus,
  action: ClusterAction & { type: 'partition' },
): ActionConsequence {
  const before = computeConnectivity(status);
  const after = connectivityAfterAction(before, status, action);
  const quorum = majority(listVoters(status).length);
  if (new Set(action.groups.flat()).size < action.groups.flat().length) {
    return predictOverlap(status, action, before, after);
  }

  const working = action.groups.find((group) =>
    group.some((id) => countReachableVotes(id, after) >= quorum),
  );
  if (working === undefined) {
    const { text, stops } = compare(status, before, after);
    return {
      level: stops ? 1 : 0,
      text: `no side has a quorum: ${stops ? 'writes stop' : text}${forDuration(action.forMs)}`,
    };
  }

  const leaderOutside = status.leader !== null && !working.includes(status.leader);
  const election = leaderOutside
    ? `; ${status.leader} leads on the other side: ${formatElectionForecast(forecastImpact(status, after, 'silence'))}`
    : '';

  return {
    level: 0,
    text: `${list(working)} ${working.length === 1 ? 'keeps' : 'keep'} a majority${election}${forDuration(action.forMs)}`,
  };
}

/**
 * For overlapping groups, such as a ring or a bridge, the links of each node count instead of the
 * groups.
 */
function predictOverlap(
  status: ClusterStatus,
  action: ClusterAction & { type: 'partition' },
  before: ClusterConnectivity,
  after: ClusterConnectivity,
): ActionConsequence {
  const { leader } = status;
  const quorum = majority(listVoters(status).length);
  const able = after.all.filter((id) => countReachableVotes(id, after) >= quorum);
  const lasts = forDuration(action.forMs);
  if (able.length === 0) {
    const { text, stops } = compare(status, before, after);
    return {
      level: stops ? 1 : 0,
      text: `no node reaches a majority: ${stops ? 'writes stop' : text}${lasts}`,
    };
  }

  const who = able.length === after.all.length ? 'each node' : list(able);
  const reach = `${who} ${able.length > 1 && able.length < after.all.length ? 'reach' : 'reaches'} a majority, ${quorum} of ${after.voters.length}`;
  if (leader === null) return { level: 0, text: `${reach}${lasts}` };
  if (!able.includes(leader)) {
    return {
      level: 0,
      text: `${reach}; ${leader} does not: ${formatElectionForecast(forecastImpact(status, after, 'silence'))}${lasts}`,
    };
  }

  const apart = after.all.filter(
    (id) => after.running.has(id) && !mutuallyReachableNodes(leader, after).includes(id),
  );

  const cutOff = apart.length === 0 ? '' : `; ${leader} does not reach ${list(apart)}`;
  return { level: 0, text: `${reach}${cutOff}${lasts}` };
}

/** The cluster status without the link fault that the new one on the same links would replace. */
function withoutFormer(status: ClusterStatus, links: LinkSet): ClusterStatus {
  const former = status.faults.findLast(
    ({ action }) => action.type === 'link' && haveSameLinks(action, links),
  );
  return { ...status, faults: status.faults.filter((fault) => fault !== former) };
}

function predictLink(
  status: ClusterStatus,
  action: ClusterAction & { type: 'link' },
): ActionConsequence {
  const before = computeConnectivity(status);
  const after = connectivityAfterAction(before, status, action);
  const path = `${action.from.join(',')} ${action.bothWays ? 'and' : 'to'} ${action.to.join(',')}${action.only === undefined ? '' : ` (${action.only} only)`}`;
  const loss =
    action.drop >= 1 ? 'every message is lost' : `${percent(action.drop)} of messages are lost`;
  const effects = [
    action.drop > 0 ? loss : '',
    action.delayMs[1] > 0 ? `${spanText(action.delayMs)} ms delay` : '',
    action.duplicate > 0 ? `${percent(action.duplicate)} arrive twice` : '',
  ].filter((part) => part !== '');

  const { stops } = compare(status, before, after);
  const quorum = majority(listVoters(status).length);
  const { leader } = status;
  const losesLeader =
    leader !== null &&
    countReachableVotes(leader, before) >= quorum &&
    countReachableVotes(leader, after) < quorum;

  const mayStop = compare(status, before, worstConnectivityAfter(status, action)).stops;

  let end = '';
  if (stops) {
    end = '; no quorum: writes stop';
  } else if (mayStop) {
    end = '; writes may stop';
  } else if (losesLeader) {
    end = `; ${leader} loses its quorum: ${formatElectionForecast(forecastImpact(status, after, 'silence'))}`;
  }

  return {
    level: mayStop ? 1 : 0,
    text: `${path}: ${effects.join(', ')}${end}${forDuration(action.forMs)}`,
  };
}

function describeClientFault(action: ClientFaultAction): string {
  const clients = action.client ?? 'clients';
  const nodes = list(action.nodes);
  if (action.type === 'client-link') return describeClientLink(action, clients, nodes);
  const origin = `of ${clients} on ${nodes}`;
  const isSelective =
    action.method !== undefined || action.nth !== undefined || action.prefix !== undefined;
  return isSelective
    ? describeSelectedLostReplies(action, origin)
    : describeLostReplies(action, origin);
}

function describeLostReplies(
  { count, share }: ClientFaultAction & { type: 'lose-reply' },
  origin: string,
): string {
  if (share < 1) {
    const limit = count === null ? '' : `, at most ${count}`;
    return `${percent(share)} of the writes ${origin} commit without a reply${limit}`;
  }
  if (count === null) return `all writes ${origin} commit without a reply`;
  if (count === 1) return `the next write ${origin} commits, and its reply is lost`;
  return `the next ${count} writes ${origin} commit without a reply`;
}

function describeSelectedLostReplies(
  action: ClientFaultAction & { type: 'lose-reply' },
  origin: string,
): string {
  const { count, method = 'all', nth, prefix, share } = action;
  const under = prefix === undefined ? '' : ` under ${prefix}`;
  const amount = share < 1 ? percent(share) : `${count}`;
  const start = nth === undefined ? '' : `, from number ${nth} on`;
  return `among ${method} writes${under} ${origin}, ${amount} will commit without a reply${start}`;
}

function describeClientLink(
  action: ClientFaultAction & { type: 'client-link' },
  clients: string,
  nodes: string,
): string {
  const [from, to] = action.direction === 'requests' ? [clients, nodes] : [nodes, clients];
  const path = action.bothWays
    ? `messages between ${from} and ${to}`
    : `${action.direction} from ${from} to ${to}`;
  if (action.delayMs !== null) return `${path} take ${spanText(action.delayMs)} ms longer`;
  return `${path} are lost${action.direction === 'replies' && !action.bothWays ? ', but writes commit' : ''}`;
}

function predictReturn(
  status: ClusterStatus,
  action: ClusterAction & { nodes: readonly NodeId[] },
): ActionConsequence {
  const before = computeConnectivity(status);
  const idle = action.nodes.filter((id) => !before.running.has(id));
  if (idle.length === 0) {
    const all = list(action.nodes);
    return { level: 0, text: `${all} ${action.nodes.length === 1 ? 'is' : 'are'} already running` };
  }
  return {
    level: 0,
    text: `${list(idle)} ${idle.length === 1 ? 'comes' : 'come'} back; ${describeReturn(status, before, connectivityAfterAction(before, status, action))}`,
  };
}

/**
 * Predicts the effect of a restart: a running node is stopped first, which has the effect of a kill
 * until it runs again.
 */
function predictRestart(
  status: ClusterStatus,
  action: ClusterAction & { nodes: readonly NodeId[] },
): ActionConsequence {
  const before = computeConnectivity(status);
  const running = action.nodes.filter((id) => before.running.has(id));
  if (running.length === 0) return predictReturn(status, action);
  const { level, text } = predictLoss(
    status,
    { type: 'kill', nodes: running, forMs: null },
    running,
  );
  const stopped = `${list(running)} ${running.length === 1 ? 'is' : 'are'} stopped and started again; until then: ${text}`;
  if (running.length === action.nodes.length) return { level, text: stopped };
  return { level, text: `${predictReturn(status, action).text}; ${stopped}` };
}

function describeReturn(
  status: ClusterStatus,
  before: ClusterConnectivity,
  after: ClusterConnectivity,
): string {
  const quorum = majority(listVoters(status).length);
  const reach = maxVotersReachableByLeader(after);
  if (reach < quorum) return `${reach} of ${listVoters(status).length}, still no quorum`;
  const resumed = maxVotersReachableByLeader(before) < quorum ? ': writes can continue' : '';
  return `${reach} of ${listVoters(status).length}, quorum ${quorum}${resumed}`;
}

function predictHeal(
  status: ClusterStatus,
  action: ClusterAction & { type: 'heal' | 'undo' },
): ActionConsequence {
  const selected =
    action.type === 'undo'
      ? newestActiveFault(status)
      : status.faults.filter((f) => action.fault === null || f.id === action.fault);
  if (selected.length === 0) return { level: 0, text: 'no fault is active' };

  const before = computeConnectivity(status);
  const [first] = selected;
  const back =
    action.type === 'undo' && first !== undefined ? describeLinkFaultAfterUndo(first) : null;
  const ends =
    selected.length === 1 ? `${first?.label ?? ''} ends` : `${selected.length} faults end`;
  const what = back === null ? ends : `${first?.label ?? ''} goes back to ${back}`;
  return {
    level: 0,
    text: `${what}; ${describeReturn(status, before, connectivityAfterAction(before, status, action))}`,
  };
}

function predictTransfer(status: ClusterStatus, to: NodeId): ActionConsequence {
  if (status.leader === null) return { level: 0, text: 'there is no leader now' };
  if (!listVoters(status).includes(to)) {
    return { level: 0, text: `${to} is a learner: it cannot become leader` };
  }
  if (status.leader === to) return { level: 0, text: `${to} is already the leader` };
  if (!computeConnectivity(status).running.has(to)) {
    return { level: 0, text: `${to} is ${describeIdleState(status, to)}: it cannot become leader` };
  }

  return {
    level: 0,
    text: `${to} becomes leader as soon as its log is up to date; writes wait until then`,
  };
}

function predictCampaign(status: ClusterStatus, node: NodeId): ActionConsequence {
  if (!computeConnectivity(status).running.has(node)) {
    return {
      level: 0,
      text: `${node} is ${describeIdleState(status, node)}: it cannot start an election`,
    };
  }
  if (!listVoters(status).includes(node)) {
    return { level: 0, text: `${node} is a learner: it cannot start an election` };
  }
  if (status.leader === node) return { level: 0, text: `${node} is already the leader` };
  if (status.leader === null) {
    return { level: 0, text: `${node} asks for pre-votes, then for votes` };
  }

  return {
    level: 0,
    text: `${node} asks for pre-votes; nodes that follow ${status.leader} refuse`,
  };
}

const spanText = ([min, max]: readonly [number, number]): string =>
  min === max ? String(max) : `${min} to ${max}`;

function forDuration(forMs: number | null): string {
  return forMs === null ? '' : `, for ${formatDuration(forMs)}`;
}

function percent(probability: number): string {
  return `${Math.round(probability * 1_000) / 10}%`;
}

function list(ids: readonly NodeId[]): string {
  return ids.join(', ');
}

function describeNodeStallEffect(
  status: ClusterStatus,
  { nodes, stallMs }: ClusterAction & { type: 'stall' },
): string {
  const { leader } = status;
  const blocked = `${list(nodes)} ${nodes.length === 1 ? 'is' : 'are'} blocked for ${formatDuration(stallMs)}`;
  const election = leader !== null && nodes.includes(leader) && stallMs >= electionMsOf(status);
  return election ? `${leader} leads: an election follows; ${blocked}` : blocked;
}
