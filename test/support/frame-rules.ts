/** Holds what the console draws against the rules of Raft and the ledger of faults. Each function returns what is false. */

import { majority } from '../../src/base/majority.ts';
import { type Row, rowWidth } from '../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import { whyWritesStop } from '../../src/console/state/outage.ts';
import type { State } from '../../src/console/state/state.ts';
import { drawLogs } from '../../src/console/widgets/log-panel.ts';
import type { ClusterEvent } from '../../src/ops/cluster/driver.ts';
import { computeConnectivity, maxVotersReachableByLeader } from '../../src/ops/explain/connectivity.ts';
import { isReporting } from '../../src/ops/explain/diagnosis/reports.ts';
import { doesClusterReportLogEntries, findLeaderNode, followsLeader } from '../../src/ops/explain/log-cells.ts';
import { screenText } from './console-state.ts';

export const findFalseClaims = (state: State): readonly string[] => [
  ...checkRoles(state),
  ...checkLogs(state),
  ...checkLinks(state),
  ...checkWrites(state),
];

function checkRoles({ status }: State): readonly string[] {
  const reports = status.nodes.filter(isReporting).map((node) => node.status);
  return reports.flatMap((own) =>
    reports.flatMap((other) => {
      if (own === other) return own.commitIndex > own.lastIndex ? `${own.id} has committed entries that it lacks` : [];
      if (own.role === 'leader' && other.role === 'leader' && own.term === other.term) return `term ${own.term} has two leaders`;
      const hasNotWon = other.term < own.term || (other.term === own.term && other.role === 'candidate');
      return own.leader === other.id && hasNotWon ? `${own.id} follows ${other.id}, which has not won term ${own.term}` : [];
    }),
  );
}

/** Where the last block of a drawn log ends. */
const extentOf = (row: Row): number =>
  rowWidth(row.slice(0, row.findLastIndex(({ inverse, text }) => inverse || text.startsWith('[')) + 1));

function checkLogs(state: State): readonly string[] {
  const leader = findLeaderNode(state.status);
  if (leader === null || !isReporting(leader)) return [];
  const hasEntries = doesClusterReportLogEntries(state.status);
  const rows = hasEntries ? drawLogs(state, { width: 118, height: 20 }, UTF8_GLYPHS) : [];
  const drawn = (id: string): number => extentOf(rows.find(([first]) => first?.text.trim() === id) ?? []);
  const led = leader.status;
  return state.status.nodes.filter(isReporting).flatMap((node) => {
    const { id, lastIndex, lastTerm } = node.status;
    if (!followsLeader(node, leader) || (hasEntries && lastTerm !== led.term)) return [];
    const isLonger = lastIndex > led.lastIndex || drawn(id) > drawn(leader.id);
    return isLonger ? `${id} has a longer log than its leader ${leader.id}` : [];
  });
}

function checkLinks(state: State): readonly string[] {
  const { cuts } = computeConnectivity(state.status);
  if (cuts.size === 0) return [];
  const ids = state.status.nodes.map(({ id }) => id);
  const text = screenText({ ...state, view: 'links', overlay: null });
  return ids.flatMap((from) => {
    const cells = new RegExp(`^│[ ▸]+\\S ${from} +(.*)│$`, 'm').exec(text)?.[1]?.trim().split(/ +/) ?? [];
    if (cells.length !== ids.length) return `the row of ${from} is missing from the links`;
    return ids.flatMap((to, x) =>
      cuts.has(`${from}>${to}`) && /\d|≈|•/.test(cells[x] ?? '') ? `the cut link from ${from} to ${to} is shown as working` : [],
    );
  });
}

function checkWrites({ status }: State): readonly string[] {
  const links = computeConnectivity(status);
  // A disk fault has no effect until the node writes, and nothing is claimed while a node cannot be asked.
  const isCertain = status.faults.every(({ kind }) => kind !== 'disk') && status.nodes.every(({ unknown }) => !unknown);
  const hasQuorum = maxVotersReachableByLeader(links) >= majority(links.voters.length);
  const worksForAll = status.leader !== null && whyWritesStop(status) === null;
  return isCertain && worksForAll && !hasQuorum ? ['writes seem to work, although no node reaches a majority'] : [];
}

export function findFalseEvents(events: readonly ClusterEvent[]): readonly string[] {
  const winners = new Map<number, string | null>();
  return events.flatMap(({ node, raft, text }) => {
    if (raft?.type !== 'role' || raft.leader === null) return [];
    const known = winners.get(raft.term) ?? raft.leader;
    winners.set(raft.term, known);
    const [, votes, voters] = /with (\d+) of (\d+) votes/.exec(text) ?? [];
    const isFalse = known !== raft.leader || (votes !== undefined && Number(votes) < majority(Number(voters)));
    return isFalse ? `${node} ${text}` : [];
  });
}
