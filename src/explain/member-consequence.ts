/** Predicts how a member change affects the quorum and the number of tolerated failures. */
import { asNodeId, type NodeId } from '../base/brand.ts';
import { majority } from '../base/majority.ts';
import { formatCountWithNoun, joinWithConjunction } from '../base/text/wording.ts';
import type { MembershipChangeAction } from '../cluster/actions.ts';
import type { ClusterStatus } from '../cluster/driver.ts';
import { computeConnectivity, listVoters } from './connectivity.ts';
import { countTolerated, formatTolerated, observeMargin } from './diagnosis/margin.ts';
import { doesClusterReportLogEntries } from './log-cells.ts';

export interface MemberChangeConsequence {
  /**
   * True if writes would stop after the membership change, since more than half of the new voters
   * do not run.
   */
  readonly stopsWrites: boolean;
  readonly text: string;
}

/** Stands for the node that joins, which is expected to run. No member has a space in its name. */
const NEW_NODE = asNodeId('new node');

export function predictMemberChange(
  status: ClusterStatus,
  action: MembershipChangeAction,
): MemberChangeConsequence {
  switch (action.type) {
    case 'add-member':
      return harmless(describeAddition(status, action));
    case 'promote-member':
      return predictPromotion(status, action.node);
    case 'remove-member':
      return predictRemoval(status, action.node);
    case 'update-member':
      return harmless(describeMove(status, action));
  }
}

function describeAddition(
  status: ClusterStatus,
  action: MembershipChangeAction & { type: 'add-member' },
): string {
  const name = action.node ?? 'the new node';
  if (isMember(status, name)) return `${name} is already a member`;
  if (!doesClusterReportLogEntries(status)) {
    const faults = status.dir === null ? '' : '; link faults are refused while it is a member';
    return `${name} joins without a vote, until member promote gives it one${faults}`;
  }
  if (action.staysLearner) return `${name} joins as a permanent learner, without a vote`;
  return `${name} joins without a vote until it has caught up; then ${countVoters(status, [...listVoters(status), NEW_NODE])}`;
}

function predictPromotion(status: ClusterStatus, node: NodeId): MemberChangeConsequence {
  const voters = listVoters(status);
  if (voters.includes(node)) return harmless(`${node} is already a voter`);
  return withQuorum(status, [...voters, node], `${node} gets a vote`);
}

function predictRemoval(status: ClusterStatus, node: NodeId): MemberChangeConsequence {
  const voters = listVoters(status);
  if (!isMember(status, node)) return harmless(`${node} is not a member`);
  if (!voters.includes(node)) return harmless(`${node} has no vote: the quorum stays as it is`);
  if (voters.length === 1) {
    return harmless(
      `${node} is the only voter, so it can leave only once another member has a vote`,
    );
  }

  const remaining = voters.filter((id) => id !== node);
  if (status.leader !== node) return withQuorum(status, remaining, `${node} leaves`);

  const handover = doesClusterReportLogEntries(status)
    ? 'transfers leadership first'
    : 'leaves, so writes pause for an election';

  return withQuorum(status, remaining, `${node} leads and ${handover}`);
}

function describeMove(
  status: ClusterStatus,
  { address, node }: MembershipChangeAction & { type: 'update-member' },
): string {
  const position = address === null ? 'another port' : `${address.host}:${address.port}`;
  if (status.nodes.length === 1) {
    return `${node} is the only node, so clients must be reconfigured to use ${position}`;
  }
  const voters = listVoters(status);
  const { running } = computeConnectivity(status);
  const isNeeded =
    voters.filter((id) => id !== node && running.has(id)).length < majority(voters.length);
  const warning = voters.includes(node) && isNeeded ? ', and writes stop until it runs there' : '';
  return `the other nodes will look for ${node} at ${position}${warning}`;
}

const isMember = ({ nodes }: ClusterStatus, name: string): boolean =>
  nodes.some(({ id }) => id === name);

const harmless = (text: string): MemberChangeConsequence => ({ stopsWrites: false, text });

function withQuorum(
  status: ClusterStatus,
  after: readonly NodeId[],
  what: string,
): MemberChangeConsequence {
  const { running } = computeConnectivity(status);
  const up = after.filter((id) => running.has(id)).length;
  const quorum = majority(after.length);
  const text = `${what}; then ${countVoters(status, after)}`;
  if (up >= quorum) return harmless(text);

  const unknown = status.nodes.filter(
    (node) => node.unknown !== undefined && after.includes(node.id) && !running.has(node.id),
  );
  if (up + unknown.length >= quorum) {
    const names = joinWithConjunction(unknown.map(({ id }) => id));
    return { stopsWrites: true, text: `${text}; ${names} cannot be asked, so writes may stop` };
  }

  return {
    stopsWrites: true,
    text: `${text}; only ${up} of them ${up === 1 ? 'works' : 'work'}, so writes stop`,
  };
}

function countVoters(status: ClusterStatus, voters: readonly NodeId[]): string {
  const now = observeMargin(status);
  const after = {
    ...now,
    all: [...now.all, NEW_NODE],
    running: new Set([...now.running, NEW_NODE]),
    voters,
    quorums: [voters],
  };

  const had = Math.max(0, countTolerated(now));
  const has = Math.max(0, countTolerated(after));
  const count = `${formatCountWithNoun(voters.length, 'voter')}, quorum ${majority(voters.length)}`;
  return `${count}: ${formatTolerated(has)} (${had === has ? 'unchanged' : `currently ${had}`})`;
}
