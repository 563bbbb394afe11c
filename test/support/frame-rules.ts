/**
 * Holds what the console draws against the rules of Raft and the ledger of faults. Each function
 * returns what is false.
 */

import { majority } from '../../src/base/majority.ts';
import type { ClusterEvent } from '../../src/cluster/driver.ts';
import { plainText, type Row, rowWidth } from '../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import { renderHeader } from '../../src/console/frame/header.ts';
import { groupNodes } from '../../src/console/state/node-groups.ts';
import { whyWritesStop } from '../../src/console/state/outage.ts';
import type { State } from '../../src/console/state/state.ts';
import { drawTimePanel, SHORT_TIMELINE_ROWS } from '../../src/console/widgets/history-panels.ts';
import { drawLogs } from '../../src/console/widgets/log-panel.ts';
import { computeConnectivity, maxVotersReachableByLeader } from '../../src/explain/connectivity.ts';
import { isReporting } from '../../src/explain/diagnosis/reports.ts';
import {
  doesClusterReportLogEntries,
  findLeaderNode,
  followsLeader,
} from '../../src/explain/log-cells.ts';
import type { KeyValue } from '../../src/protocol/keys/key-value.ts';
import { screenText } from './console-state.ts';

export const findFalseClaims = (state: State): readonly string[] => [
  ...checkRoles(state),
  ...checkLogs(state),
  ...checkLinks(state),
  ...checkWrites(state),
  ...checkOutage(state),
  ...checkWalls(state),
];

function checkRoles({ status }: State): readonly string[] {
  const reports = status.nodes.filter(isReporting).map((node) => node.status);
  return reports.flatMap((own) =>
    reports.flatMap((other) => {
      if (own === other) {
        return own.commitIndex > own.lastIndex
          ? `${own.id} has committed entries that it lacks`
          : [];
      }
      if (own.role === 'leader' && other.role === 'leader' && own.term === other.term) {
        return `term ${own.term} has two leaders`;
      }

      const hasNotWon =
        other.term < own.term || (other.term === own.term && other.role === 'candidate');
      return own.leader === other.id && hasNotWon
        ? `${own.id} follows ${other.id}, which has not won term ${own.term}`
        : [];
    }),
  );
}

/** Where the last block of a drawn log ends. */
const extentOf = (row: Row): number =>
  rowWidth(
    row.slice(0, row.findLastIndex(({ inverse, text }) => inverse || text.startsWith('[')) + 1),
  );

function checkLogs(state: State): readonly string[] {
  const leader = findLeaderNode(state.status);
  if (leader === null || !isReporting(leader)) return [];

  const hasEntries = doesClusterReportLogEntries(state.status);
  const rows = hasEntries ? drawLogs(state, { width: 118, height: 20 }, UTF8_GLYPHS) : [];
  const drawn = (id: string): number =>
    extentOf(rows.find(([first]) => first?.text.trim() === id) ?? []);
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
    const cells =
      new RegExp(`^│[ ▸]+\\S ${from} +(.*)│$`, 'm').exec(text)?.[1]?.trim().split(/ +/) ?? [];
    if (cells.length !== ids.length) return `the row of ${from} is missing from the links`;
    return ids.flatMap((to, x) =>
      cuts.has(`${from}>${to}`) && /\d|≈|•/.test(cells[x] ?? '')
        ? `the cut link from ${from} to ${to} is shown as working`
        : [],
    );
  });
}

function checkWrites({ status }: State): readonly string[] {
  const links = computeConnectivity(status);
  // A disk fault has no effect until the node writes, and nothing is claimed while a node cannot be
  // asked.
  const isCertain =
    status.faults.every(({ kind }) => kind !== 'disk') &&
    status.nodes.every(({ unknown }) => !unknown);
  const hasQuorum = maxVotersReachableByLeader(links) >= majority(links.voters.length);
  const worksForAll = status.leader !== null && whyWritesStop(status) === null;
  return isCertain && worksForAll && !hasQuorum
    ? ['writes seem to work, although no node reaches a majority']
    : [];
}

/**
 * The header, the timeline and the events, which include the checks of predictions, must tell the
 * same story.
 */
function checkOutage(state: State): readonly string[] {
  const { events, metrics, status, wall } = state;
  const isStopped = plainText(renderHeader(state, 200, UTF8_GLYPHS)).includes('WRITES STOPPED');
  const writes = plainText(
    drawTimePanel(state, { width: 120, height: SHORT_TIMELINE_ROWS }, UTF8_GLYPHS)[0] ?? [],
  );

  const columnsSince = (time: number): string =>
    writes.slice(Math.floor(time / 500) - 2 * Math.floor(wall / 1_000) - 2);
  const notes = events.items.filter(({ kind }) => kind === 'note');
  const news = notes
    .filter(({ time }) => time === wall)
    .map(({ text }) => text.replace(/; expected: .*/, ''));

  const lastReport = notes.findLast(({ text }) => text.startsWith('writes '))?.text ?? '';
  const pause = /writes paused for (\S+ s)/.exec(news.join())?.[1];
  const leaderAt = (time: number) => metrics.phases.findLast(({ at }) => at < time)?.leader;
  const kill = status.faults.findLast(
    ({ kind, nodes, since }) => kind === 'kill' && nodes.some((id) => id === leaderAt(since)),
  );

  const isReplaced =
    kill !== undefined && wall - kill.since < 30_000 && status.leader !== leaderAt(kill.since);
  const claims = {
    'the header says that writes are stopped, but the timeline has no gap':
      isStopped && !/━$/.test(writes),
    'an event says that writes work while the header says that they are stopped':
      isStopped && /writes (continued|resume|paused)|no gap/.test(news.join()),
    'the events say that writes are stopped, but the header does not':
      !isStopped && lastReport.includes('stopped'),
    'a prediction and the events differ about the length of an outage':
      pause !== undefined && !notes.some(({ text }) => text === `writes resume after ${pause}`),
    'the timeline has no gap where the leader was killed':
      isReplaced && status.leader !== null && !columnsSince(kill.since).includes('━'),
  };

  return Object.entries(claims).flatMap(([claim, isFalse]) => (isFalse ? claim : []));
}

function checkWalls({ status }: State): readonly string[] {
  const groups = groupNodes(status);
  if (groups.length === 1 || computeConnectivity(status).cuts.size > 0) return [];
  return groups.flatMap(({ nodes: [node, other] }) =>
    other === undefined &&
    node?.state === 'up' &&
    node.silence === undefined &&
    (node.status?.uptimeMs ?? 0) < 2_000
      ? `${node.id} is starting, but is drawn behind a wall`
      : [],
  );
}

export function findFalseEvents(events: readonly ClusterEvent[]): readonly string[] {
  const winners = new Map<number, string | null>();
  return events.flatMap(({ node, raft, text }) => {
    if (raft?.type !== 'role' || raft.leader === null) return [];
    const known = winners.get(raft.term) ?? raft.leader;
    winners.set(raft.term, known);
    const [, votes, voters] = /with (\d+) of (\d+) votes/.exec(text) ?? [];
    const isFalse =
      known !== raft.leader || (votes !== undefined && Number(votes) < majority(Number(voters)));
    return isFalse ? `${node} ${text}` : [];
  });
}

/**
 * Holds the Keys panel of the first view against the keys of every node. The cluster must have been
 * quiet for a moment.
 */
export function findFalseKeyClaims(
  state: State,
  stores: ReadonlyMap<string, readonly KeyValue[]>,
): readonly string[] {
  const lines = screenText(state).split('\n');
  const [title = '', ...below] = lines
    .slice(lines.findIndex((line) => line.includes('─ KEYS')))
    .map((line) => line.split(/││|┬┬|╮╭/)[0] ?? '');

  const newest = (stores.get(state.status.leader ?? '') ?? []).toSorted(
    (a, b) => b.modRevision - a.modRevision,
  );

  const find = (kvs: readonly KeyValue[], name: string): KeyValue | undefined =>
    kvs.find(({ key }) => key === name);
  const rows = below.flatMap((line) => {
    const [, name = '', value, other] =
      /^│[ ◆](\S+) +(\S+)(?: +╳ (\(not there\)|\S+))?/.exec(line) ?? [];
    const kv = find(newest, name);
    return kv === undefined ? [] : { kv, value, other };
  });

  const behind = [...stores.values()].find((kvs) =>
    kvs.every(({ modRevision }) => modRevision < (newest[0]?.modRevision ?? 0)),
  );

  const differs = (kv: KeyValue): boolean =>
    behind !== undefined && find(behind, kv.key)?.modRevision !== kv.modRevision;
  const isNewest = rows.every(({ kv }, i) => kv.modRevision === newest[i]?.modRevision);
  const oldestShown = Math.min(...rows.map(({ kv }) => kv.modRevision));
  const skipsKeys =
    newest.filter(({ modRevision }) => modRevision > oldestShown).length >= rows.length;
  const claims = {
    'the panel lists no key': rows.length === 0,
    'a value is not that of the store': rows.some(({ kv, value }) => value !== kv.value),
    'a value is not that of the stale node': rows.some(
      ({ kv, other }) =>
        other !== undefined && other !== (find(behind ?? newest, kv.key)?.value ?? '(not there)'),
    ),
    'the keys under "newest first" are not the newest': title.includes('newest first') && !isNewest,
    'newer keys are left out, but the panel is not called a sample':
      skipsKeys && ![title, ...below].join().includes('a sample'),
    'a node is behind, but is not called stale':
      behind !== undefined && !`${title}${below[0]}`.includes('stale'),
    'no node is behind, but one is called stale':
      behind === undefined && `${title}${below[0]}`.includes('stale'),
    'an equal row stands before one that differs': rows.some(
      ({ kv }, i) => differs(kv) && !differs(rows[i - 1]?.kv ?? kv),
    ),
    'a node is behind, but no row differs':
      behind !== undefined && !rows.some(({ kv }) => differs(kv)),
  };

  return Object.entries(claims).flatMap(([claim, isFalse]) => (isFalse ? claim : []));
}
