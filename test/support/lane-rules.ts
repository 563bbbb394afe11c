/** Reads the lanes of a played election from the screen's text, and compares them with the truth. */

import { showMoment } from '../../src/console/actions/travel.ts';
import type { Size } from '../../src/console/drawing/layout.ts';
import { electionTrace } from '../../src/console/panes/cluster/election-view.ts';
import type { Moment } from '../../src/console/state/recording-navigator.ts';
import type { State } from '../../src/console/state/state.ts';
import { termAt } from '../../src/explain/causal-order.ts';
import { consoleState, screenText } from './console-state.ts';
import type { WatchedSimulation } from './watched-simulation.ts';

interface Lane {
  readonly node: string;
  readonly x: number;
  /** The sign of the role on its card. */
  readonly role: string;
}

const SIGNS = /[●○◐✕]/;
const KINDS_BY_CAPTION: readonly (readonly [RegExp, readonly string[]])[] = [
  [/pre-vote\?|pre\?/, ['pre-vote']],
  [/vote\?/, ['vote']],
  [/yes/, ['vote-reply true', 'pre-vote-reply true']],
  [/\bno\b/, ['vote-reply false', 'pre-vote-reply false']],
  [/append/, ['append', 'heartbeat']],
  [/take over/, ['timeout-now']],
];

export function stateAt(simulation: WatchedSimulation, moment: Moment, size: Size): State {
  const state = showMoment({ ...consoleState(), size }, { type: 'moment', move: 'here', moment });
  return electionTrace.set(state, { rows: simulation.messages.trace.rows });
}

/** A card has the sign of its role below its name, and a bare name has it on its left. */
function readLanes(rows: readonly string[]): readonly Lane[] {
  const top = rows.findIndex((row, y) => y >= 2 && /\bn1\b/.test(row));
  const hasCards = /[╭┏]/.test(rows[top] ?? '');
  return [...(rows[top] ?? '').matchAll(/▸?(n\d)/g)].map(({ 1: node = '', index }) => ({
    node,
    x: index - (hasCards ? 1 : 2),
    role:
      (hasCards ? rows[top + 1]?.slice(index - 2) : rows[top]?.slice(index - 2))?.trim()[0] ?? '',
  }));
}

/** `moments` are the steps of one election. The screen must have a row for each of them. */
export function* checkLanes(
  simulation: WatchedSimulation,
  moments: readonly Moment[],
  size: Size,
): Generator<string> {
  const rolesByStep: ReadonlyMap<string, string>[] = [];
  for (const moment of moments) {
    const rows = screenText(stateAt(simulation, moment, size)).split('\n');
    const lanes = readLanes(rows);
    rolesByStep.push(new Map(lanes.map(({ node, role }) => [node, role])));

    const current = rows.findIndex((row) => /^ *▸ /.test(row));
    const stepRows = rows
      .slice(0, current + 1)
      .filter((row) => /[a-z]/.test(row))
      .slice(-rolesByStep.length);
    for (const [index, row] of stepRows.entries()) {
      const roles = rolesByStep[index] ?? new Map();
      for (const problem of checkRoles(row, lanes, roles)) yield `${problem}: ${row}`;
    }
    for (const problem of checkArrows(simulation, moment, rows[current] ?? '', lanes)) {
      yield `${problem}: ${rows[current]}`;
    }
  }
}

function* checkRoles(
  row: string,
  lanes: readonly Lane[],
  roles: ReadonlyMap<string, string>,
): Generator<string> {
  for (const { node, x } of lanes) {
    const char = row[x] ?? '';
    const role = roles.get(node);
    const isWrong = SIGNS.test(char)
      ? char !== role
      : (char === '┃' && role !== '●') || (char === '│' && (role === '●' || role === '✕'));
    if (isWrong) yield `${node} is ${role} on its card`;
  }
}

function* checkArrows(
  { messages }: WatchedSimulation,
  { election }: Moment,
  row: string,
  lanes: readonly Lane[],
): Generator<string> {
  const heads = [...row.matchAll(/[<>✕]/g)].filter(({ index }) =>
    lanes.every(({ x }) => x !== index),
  );
  const kinds = KINDS_BY_CAPTION.find(([caption]) => caption.test(row))?.[1] ?? [];
  const { claim, event } = election?.steps.at(-1) ?? {};
  if (heads.length === 0 && /candidacy|vote$|request|refusal|followers/.test(claim?.kind ?? '')) {
    if (claim?.kind !== 'failed-pre-vote') yield 'the arrow is missing';
  }

  const sender = lanes.find(({ x }) => SIGNS.test(row[x] ?? ''));
  for (const { 0: head, index } of heads) {
    const direction = Math.sign(index - (sender?.x ?? 0));
    const ahead = lanes.filter(({ x }) => (x - index) * direction > 0);
    const receiver = direction > 0 ? ahead[0] : ahead.at(-1);
    const isTrue = messages.trace.rows.some((sent) => {
      if (sent.type !== 'message' || sent.sent === null) return false;
      const { kind, from, to, fields } = sent.message;
      const granted = fields['voteGranted'];
      return (
        kinds.includes(granted === undefined ? kind : `${kind} ${granted}`) &&
        from === sender?.node &&
        to === receiver?.node &&
        Number(fields['term']) >= (event == null ? 0 : (termAt(event) ?? 0)) &&
        (head === '✕') === (sent.end?.type === 'dropped')
      );
    });
    if (!isTrue) yield `${sender?.node} has sent no such message to ${receiver?.node}`;
  }
}
