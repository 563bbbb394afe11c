/** The first row: a summary of the cluster. */

import { majority } from '../../base/majority.ts';
import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatAge } from '../../base/text/duration.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import { formatLeader, formatUnknownCount } from '../../ops/commands/status-report.ts';
import { isServing, listVoters } from '../../ops/explain/connectivity.ts';
import { findNamedLeader } from '../../ops/explain/diagnosis/reports.ts';
import { countSpareNodes } from '../../ops/explain/diagnosis/summary.ts';
import type { FindingKind } from '../../ops/explain/finding.ts';
import { dim, EMPTY_ROW, type Row, rowWidth, type Style, span, spread } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { findingsOf } from '../state/diagnosis.ts';
import { lateAfterMs } from '../state/liveness.ts';
import { clusterCommit } from '../state/rate.ts';
import type { State } from '../state/state.ts';
import { nodeLabel } from '../widgets/nodes.ts';
import { renderDebugLabel } from './virtual-time.ts';

/** Draws the cluster summary at the top. On a narrow screen, the least important parts are omitted. */
export function renderHeader(state: State, width: number, glyphs: Glyphs): Row {
  const { status } = state;
  const count = status.nodes.length;
  const up = status.nodes.filter(isServing).length;
  const name = [span(` ${sanitizeUntrustedText(status.name, 20)}`, 'bold')];
  if (status.isReplaced) return spread(name, [span('REPLACED ', 'bad')], width, glyphs.ellipsis);
  const right = state.debug === null ? liveness(state) : renderDebugLabel(state.debug);
  const commit = [dim('commit '), span(String(clusterCommit(state)))];
  const parts: readonly Row[] = [
    name,
    ...(isBroken(state) ? [[span(`${glyphs.broken} INVARIANT VIOLATED`, 'bad')]] : []),
    ...alarmPart(state),
    [span(`${up}/${count} up${formatUnknownCount(status)}`, up === count ? 'good' : 'warn')],
    [
      span(status.term === 0 && status.nodes.every((node) => node.status === null) ? '' : `T${status.term} `),
      status.leader === null
        ? span(formatLeader(status), findNamedLeader(status) === null ? 'bad' : 'leader')
        : span(`${glyphs.leader} ${nodeLabel(state, status.leader, glyphs)} leads`, 'leader'),
    ],
    quorumPart(state),
    commit,
    // The number of commits per second describes the present, so it is hidden while a past moment is displayed.
    ...(state.moment === null
      ? [[span(`${formatWithCommas(state.rate.perSecond)}/s`, state.rate.perSecond > 0 ? 'plain' : 'dim')] as Row]
      : []),
    ...(status.faults.length === 0 ? [] : [[span(formatCountWithNoun(status.faults.length, 'fault'), 'warn')]]),
  ];
  let line: Row = EMPTY_ROW;
  for (const part of parts) {
    const next = line.length === 0 ? part : [...line, span('  '), ...part];
    if (rowWidth(next) + rowWidth(right) + 2 <= width) line = next;
    else if (part !== commit) break;
  }
  return spread(line, right, width, glyphs.ellipsis);
}

/** Whether any invariant is violated, so that the header must show an alarm; view 9 shows which. */
function isBroken({ checks }: State): boolean {
  if (checks === null) return false;
  return checks.traffic.verdict === 'not-linearizable' || checks.promises.some(({ state }) => state === 'broken');
}

/** Names of the errors that the other parts of the header do not show. */
const ALARMS: Partial<Record<FindingKind, string>> = {
  'no-commit': 'WRITES STALLED',
  alarm: 'ALARM',
  diverged: 'DATA DIFFER',
  'disk-full': 'DISK FULL',
  shortage: 'STORE FULL',
  certificate: 'CERTIFICATE',
  refused: 'NODE REFUSED',
};

/** The header keeps an error in sight while a prompt or a message takes the status line. */
function alarmPart(state: State): readonly Row[] {
  const [label] = findingsOf(state).flatMap(({ kind, severity }) => (severity === 'error' ? (ALARMS[kind] ?? []) : []));
  return label === undefined ? [] : [[span(label, 'bad')]];
}

function quorumPart({ status }: State): Row {
  if (status.nodes.length === 0) return EMPTY_ROW;
  const quorum = majority(listVoters(status).length);
  const spare = countSpareNodes(status);
  if (spare === null) return [dim('quorum '), span(String(quorum))];
  const style: Style = spare < 0 ? 'bad' : spare === 0 && status.nodes.length > 1 ? 'warn' : 'plain';
  const words = spare < 0 ? 'not reached' : `${spare === 0 ? 'none' : String(spare)} to spare`;
  return [dim('quorum '), span(`${quorum}, `), span(words, style)];
}

/** Returns the label in the console's header that says whether the displayed data are live, outdated or from the past. */
function liveness({ status, now, moment, replay, writable }: State): Row {
  if (moment !== null) return [span(replay ? 'REPLAY ' : 'PAST ', 'warn')];
  const only: Row = writable ? [] : [span('read-only  ', 'warn')];
  const newest = Math.max(...status.nodes.map(({ seenAt }) => seenAt ?? Number.NEGATIVE_INFINITY));
  if (status.nodes.some(({ unknown }) => unknown !== undefined) && !status.nodes.some(isServing))
    return [...only, span('NO CONTACT ', 'bad')];
  if (status.nodes.every((node) => node.state !== 'up')) return [...only, span('ALL DOWN ', 'bad')];
  if (newest === Number.NEGATIVE_INFINITY) return [...only, span('CONNECTING ', 'warn')];
  const age = now - newest;
  const isSilent = age > lateAfterMs(status);
  return [...only, isSilent ? span(`NO CONTACT ${formatAge(age)} `, 'bad') : span('LIVE ', 'good')];
}
