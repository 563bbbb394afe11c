/** Predicts how a member change affects the quorum and the number of tolerated failures. */
import { asNodeId, type NodeId } from '../../base/brand.ts';
import { majority } from '../../base/majority.ts';
import { formatCountWithNoun, joinWithConjunction } from '../../base/text/wording.ts';
import type { ClusterStatus, MembershipChangeAction } from '../cluster/driver.ts';
import { computeConnectivity, listVoters } from './connectivity.ts';
import { countTolerated, formatTolerated, observeMargin } from './diagnosis/margin.ts';
import { doesClusterReportLogEntries } from './log-cells.ts';

export interface MemberChangeConsequence {
  /** True if writes would stop after the membership change, since more than half of the new voters do not run. */
  readonly stopsWrites: boolean;
  readonly text: string;
}

/** Stands for the node that joins, which is expected to run. No member has a space in its name. */
const NEW_NODE = asNodeId('new node');

export function predictMemberChange(status: ClusterStatus, action: MembershipChangeAction): MemberChangeConsequence {
  const voters = listVoters(status);
  const name = action.node ?? 'the new node';
  switch (action.type) {
    case 'add-member':
      if (status.nodes.some(({ id }) => id === name)) return harmless(`${name} is already a member`);
      if (!doesClusterReportLogEntries(status)) {
        const faults = status.dir === null ? '' : '; link faults are refused while it is a member';
        return harmless(`${name} joins without a vote, until member promote gives it one${faults}`);
      }
      if (action.staysLearner) return harmless(`${name} joins as a permanent learner, without a vote`);
      return harmless(`${name} joins without a vote until it has caught up; then ${countVoters(status, [...voters, NEW_NODE])}`);
    case 'promote-member':
      if (voters.includes(action.node)) return harmless(`${name} is already a voter`);
      return withQuorum(status, [...voters, action.node], `${name} gets a vote`);
    case 'remove-member': {
      if (!status.nodes.some(({ id }) => id === name)) return harmless(`${name} is not a member`);
      if (voters.length === 1 && voters[0] === name)
        return harmless(`${name} is the only voter, so it can leave only once another member has a vote`);
      if (!voters.includes(action.node)) return harmless(`${name} has no vote: the quorum stays as it is`);
      const handover = doesClusterReportLogEntries(status)
        ? 'transfers leadership first'
        : 'leaves, so writes pause for an election';
      const first = status.leader === action.node ? `${name} leads and ${handover}` : `${name} leaves`;
      return withQuorum(
        status,
        voters.filter((id) => id !== action.node),
        first,
      );
    }
    case 'update-member': {
      const position = action.address === null ? 'another port' : `${action.address.host}:${action.address.port}`;
      if (status.nodes.length === 1)
        return harmless(`${name} is the only node, so clients must be reconfigured to use ${position}`);
      return harmless(`the other nodes will look for ${name} at ${position}`);
    }
  }
}

const harmless = (text: string): MemberChangeConsequence => ({ stopsWrites: false, text });

function withQuorum(status: ClusterStatus, after: readonly NodeId[], what: string): MemberChangeConsequence {
  const { running } = computeConnectivity(status);
  const up = after.filter((id) => running.has(id)).length;
  const quorum = majority(after.length);
  const text = `${what}; then ${countVoters(status, after)}`;
  if (up >= quorum) return harmless(text);
  const unknown = status.nodes.filter((node) => node.unknown !== undefined && after.includes(node.id) && !running.has(node.id));
  if (up + unknown.length >= quorum) {
    const names = joinWithConjunction(unknown.map(({ id }) => id));
    return { stopsWrites: true, text: `${text}; ${names} cannot be asked, so writes may stop` };
  }
  return { stopsWrites: true, text: `${text}; only ${up} of them ${up === 1 ? 'works' : 'work'}, so writes stop` };
}

function countVoters(status: ClusterStatus, voters: readonly NodeId[]): string {
  const now = observeMargin(status);
  const after = { ...now, all: [...now.all, NEW_NODE], running: new Set([...now.running, NEW_NODE]), voters, quorums: [voters] };
  const [had, has] = [Math.max(0, countTolerated(now)), Math.max(0, countTolerated(after))];
  const count = `${formatCountWithNoun(voters.length, 'voter')}, quorum ${majority(voters.length)}`;
  return `${count}: ${formatTolerated(has)} (${had === has ? 'unchanged' : `currently ${had}`})`;
}
