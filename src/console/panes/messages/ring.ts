/** Draws the nodes in a ring, with their roles, terms and election timers, the cut links and the messages in flight. */

import type { ObservedNode } from '../../../ops/cluster/driver.ts';
import { computeConnectivity } from '../../../ops/explain/connectivity.ts';
import type { TracedMessage } from '../../../store/replica/trace.ts';
import { Canvas } from '../../drawing/canvas.ts';
import type { Area } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { type Row, type Style, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { electionTimer } from '../../state/liveness.ts';
import type { State } from '../../state/state.ts';
import { roleGlyph, roleName, roleStyle } from '../../widgets/nodes.ts';
import { traceView } from './lines.ts';

const LABEL_CELLS = 10;
const TIMER_CELLS = 8;
const MAX_NODES_WITH_ROLE_WORDS = 7;
/** Real messages travel for less than a frame, so the ring shows those of this many milliseconds. */
const RECENT_MS = 300;
const LETTERS: Readonly<Record<string, string>> = { pre: 'P', vote: 'V', append: 'A', heartbeat: 'H', snapshot: 'S' };

interface Point {
  readonly x: number;
  readonly y: number;
}

interface Traveller {
  readonly message: TracedMessage;
  /** From 0 at the sender to 1 at the receiver. */
  readonly part: number;
  readonly style: Style;
}

export function renderRing(state: State, chosen: TracedMessage | null, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const { nodes } = state.status;
  const rows = Math.min(height - 4, Math.max(Math.ceil(width * 0.55), 4 * nodes.length));
  const canvas = new Canvas(width, rows);
  const points = new Map<string, Point>(nodes.map(({ id }, i) => [id, pointOf(i / nodes.length, width, rows)]));
  const mark = (from: string, to: string, part: number, text: string, style: Style): void => {
    const [a, b] = [points.get(from), points.get(to)];
    if (a !== undefined && b !== undefined) canvas.write(a.x + (b.x - a.x) * part, a.y + (b.y - a.y) * part, text, style);
  };
  const line = (from: string, to: string, style: Style): void => {
    for (let part = 0; part < 1; part += 0.06) mark(from, to, part, glyphs.absent, style);
  };
  const cuts = [...computeConnectivity(state.status).cuts].map((link) => link.split('>'));
  for (const [from = '', to = ''] of cuts)
    if (from < to || !cuts.some(([a, b]) => a === to && b === from)) line(from, to, 'ghost');
  if (chosen !== null) line(chosen.from, chosen.to, 'key');
  for (const [from = '', to = ''] of cuts) mark(from, to, 0.36, glyphs.linkCut, 'bad');
  for (const node of nodes) drawNode(canvas, node, points.get(node.id) ?? { x: 0, y: 0 }, state, glyphs);
  for (const { message, part, style } of travellersOf(state))
    mark(message.from, message.to, 0.3 + 0.4 * part, letterOf(message), message === chosen ? 'active' : style);
  return [
    panelTitle('RING', width, glyphs, state.debug === null ? textRow(`last ${RECENT_MS} ms`, 'dim') : []),
    ...canvas.rows(),
    textRow('P pre-vote  V vote  A append  S snapshot', 'dim'),
    textRow('H heartbeat  O other  lower case: reply', 'dim'),
    textRow(`${glyphs.full}${glyphs.empty} election timer  ${glyphs.linkCut} cut, near sender`, 'dim'),
  ];
}

function pointOf(turn: number, width: number, height: number): Point {
  const [x, y] = [(width - 1) / 2, (height - 1) / 2];
  return { x: x + (x - LABEL_CELLS / 2) * Math.sin(2 * Math.PI * turn), y: y - (y - 1) * Math.cos(2 * Math.PI * turn) };
}

function drawNode(canvas: Canvas, node: ObservedNode, { x, y }: Point, state: State, glyphs: Glyphs): void {
  const centred = (row: number, text: string, style: Style): void =>
    canvas.write(x - (text.length - 1) / 2, Math.round(y) + row, text, style);
  const term = node.state === 'down' || node.status === null ? '' : ` T${node.status.term}`;
  centred(-1, `${roleGlyph(node, glyphs)} ${node.id.slice(0, LABEL_CELLS - 4)}${term}`, roleStyle(node));
  const isCrowded = state.status.nodes.length > MAX_NODES_WITH_ROLE_WORDS;
  if (!isCrowded) centred(0, roleName(node), 'dim');
  const timer = node.state === 'down' ? null : (node.status?.election ?? null);
  if (timer === null) return;
  const part = electionTimer(node, state.now)?.part ?? timer.elapsedMs / Math.max(1, timer.timeoutMs);
  const filled = Math.min(TIMER_CELLS, Math.round(part * TIMER_CELLS));
  centred(isCrowded ? 0 : 1, glyphs.full.repeat(filled) + glyphs.empty.repeat(TIMER_CELLS - filled), part > 0.6 ? 'warn' : 'dim');
}

function travellersOf(state: State): readonly Traveller[] {
  const { debug, wall } = state;
  if (debug !== null) {
    return debug.flights.map(({ message, sentAt, arrivesAt, isHeld }) => ({
      message,
      part: arrivesAt === null ? 0.5 : Math.min(1, (debug.timeMs - sentAt) / (arrivesAt - sentAt || 1)),
      style: isHeld ? 'warn' : 'bold',
    }));
  }
  const newest = new Map<string, Traveller>();
  for (const row of traceView.get(state).trace?.rows ?? []) {
    if (row.type !== 'message' || row.time < wall - RECENT_MS || row.time > wall + 1) continue;
    const { message, end, isRoutine } = row;
    const link = `${message.from}>${message.to}`;
    const style = end?.type === 'dropped' ? 'bad' : isRoutine ? 'dim' : 'bold';
    if (!isRoutine || !newest.has(link)) newest.set(link, { message, part: end?.type === 'received' ? 0.85 : 0.3, style });
  }
  return [...newest.values()];
}

function letterOf({ kind }: TracedMessage): string {
  const [name = ''] = kind.split('-');
  const letter = Object.hasOwn(LETTERS, name) ? (LETTERS[name] ?? '') : 'O';
  return kind.endsWith('-reply') ? letter.toLowerCase() : letter;
}
