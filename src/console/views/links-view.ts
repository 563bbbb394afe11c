/** The console's view of the network links: from each node (row) to each other node (column). */

import type { NodeId } from '../../base/brand.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { padEndToWidth, padStartToWidth, sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatDurationMs } from '../../base/text/duration.ts';
import { describeLinkFaultAfterUndo, findNewestLinkFault, formatLinkImpairment } from '../../ops/explain/link-rule.ts';
import {
  createTextSpan,
  highlightSelectedRow,
  type StyledTextSpan,
  type TerminalRow,
  type TerminalTextStyle,
  withClickTarget,
} from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import type { ConsoleAction } from '../input/console-action.ts';
import { keyboardKeyLabelForAction } from '../input/keymap.ts';
import { type NodeLinkSummary, summarizeNodeLinks } from '../state/link-state.ts';
import { filterConsoleNodes } from '../state/list-filter.ts';
import type { ConsoleState } from '../state/state.ts';
import { consoleReadOnlyReason } from '../update/update-moment.ts';
import {
  nodeLabel,
  nodeRoleGlyph,
  nodeRoleStyle,
  renderFilterRemark,
  renderPanelTitle,
  renderRowCursorAndMark,
} from './parts.ts';

const CELL = 7;

/** Draws the matrix of network links between nodes. `cursor`: whether the selected cell is drawn inverse. */
function linkMatrix(state: ConsoleState, width: number, glyphs: TerminalGlyphs, cursor: boolean): readonly TerminalRow[] {
  const { nodes } = state.status;
  const links = summarizeNodeLinks(state);
  const room = Math.max(4, Math.floor((width - 6 - nodes.length) / (nodes.length + 1)));
  const ids = Math.min(8, room, Math.max(2, ...nodes.map(({ id }) => id.length)));
  const cellWidth = Math.max(ids + 1, Math.min(CELL, Math.floor((width - ids - 6) / Math.max(1, nodes.length))));
  const label = (id: string): string => nodeLabel(state, id, glyphs, ids);
  const header: TerminalRow = [
    createTextSpan(padEndToWidth('  FROM', ids + 6), 'dim'),
    ...nodes.map(({ id }) => {
      const text = cellWidth > ids + 3 ? `to ${label(id)}` : label(id);
      return createTextSpan(padStartToWidth(text, cellWidth), cursor && id === state.linkCursor ? 'key' : 'dim');
    }),
  ];
  const rows = filterConsoleNodes(state).map((from) => {
    const line: TerminalRow = [
      ...renderRowCursorAndMark(cursor && from.id === state.nodeCursor, false, glyphs),
      createTextSpan(`${nodeRoleGlyph(from, glyphs)} `, nodeRoleStyle(from)),
      createTextSpan(padEndToWidth(label(from.id), ids + 2), from.state === 'up' ? 'bold' : 'dim'),
      ...nodes.flatMap((to) => {
        const here = cursor && from.id === state.nodeCursor && to.id === state.linkCursor;
        const cell = linkCell(links.get(`${from.id}>${to.id}`), cellWidth, glyphs, here);
        return cursor ? withClickTarget(cell, { type: 'node', node: from.id, to: to.id }) : cell;
      }),
    ];
    const shown = cursor && from.id === state.nodeCursor ? highlightSelectedRow(line, width, glyphs.ellipsis) : line;
    return withClickTarget(shown, { type: 'node', node: from.id });
  });
  return [header, ...rows];
}

function linkCell(
  link: NodeLinkSummary | undefined,
  width: number,
  glyphs: TerminalGlyphs,
  here: boolean,
): readonly StyledTextSpan[] {
  const [text, style] = linkText(link, glyphs, width - 1);
  const shown = createTextSpan(text, style);
  return [createTextSpan(' '.repeat(Math.max(1, width - text.length))), here ? { ...shown, inverse: true } : shown];
}

function linkText(
  link: NodeLinkSummary | undefined,
  glyphs: TerminalGlyphs,
  width: number,
): readonly [string, TerminalTextStyle] {
  const rtt = link?.rttMs == null ? '' : formatDurationMs(link.rttMs);
  const timed = (glyph: string): string => (rtt === '' || rtt.length + 1 > width ? glyph : `${rtt}${glyph}`);
  switch (link?.state) {
    case 'self':
      return [glyphs.self, 'dim'];
    case 'ok':
      return [rtt !== '' && rtt.length <= width ? rtt : glyphs.linkOk, 'good'];
    case 'impaired':
      return [timed(glyphs.linkSlow), 'warn'];
    case 'cut':
      return [width >= 4 ? `cut${glyphs.linkCut}` : glyphs.linkCut, 'bad'];
    case 'down':
      return [glyphs.linkDown, 'dim'];
    case 'lost':
      return [width >= 5 ? `lost${glyphs.linkLost}` : glyphs.linkLost, 'warn'];
    default:
      return [glyphs.absent, 'dim'];
  }
}

export function renderLinksPanel(state: ConsoleState, width: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  return [
    renderPanelTitle('LINKS', width, glyphs, [
      createTextSpan('RTT  press ', 'dim'),
      createTextSpan(keyboardKeyLabelForAction(state.keymap, 'view-links'), 'key'),
      createTextSpan(consoleReadOnlyReason(state) === null ? ' to edit' : ' for details', 'dim'),
    ]),
    ...linkMatrix(state, width, glyphs, false),
  ];
}

export function renderLinksView(
  state: ConsoleState,
  width: number,
  height: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const legend: TerminalRow = [
    createTextSpan(' '),
    ...(
      [
        [glyphs.linkSlow, 'warn', ' slow or lossy   '],
        [`cut${glyphs.linkCut}`, 'bad', ' drops every message   '],
        [glyphs.linkDown, 'dim', ' node down   '],
        [`lost${glyphs.linkLost}`, 'warn', ' no connection'],
      ] as const
    ).flatMap(([glyph, style, text]) => [createTextSpan(glyph, style), createTextSpan(text, 'dim')]),
  ];
  const rows = [
    renderPanelTitle('LINKS', width, glyphs, [
      ...renderFilterRemark(state.filters.nodes),
      createTextSpan('round-trip time from each row to each column', 'dim'),
    ]),
    ...linkMatrix(state, width, glyphs, true),
    [],
    ...chosenLink(state, glyphs),
  ];
  const keys = [[], editKeys(state)];
  const below = rows.length + keys.length + 2 <= height ? [...keys, [], legend] : keys;
  return rows.length + below.length <= height ? [...rows, ...below] : rows.slice(0, height);
}

/** Draws hints for keys that change the selected network link and do not fit into a small footer. */
function editKeys({ keymap, capabilities }: ConsoleState): TerminalRow {
  if (!capabilities.has('link-faults')) return [];
  const part = (action: ConsoleAction, does: string): TerminalRow => [
    createTextSpan(keyboardKeyLabelForAction(keymap, action), 'key'),
    createTextSpan(` ${does}   `, 'dim'),
  ];
  return [
    createTextSpan(' '),
    ...part('link-slower', '10 ms slower'),
    ...part('link-quicker', 'faster'),
    ...part('link-loss', '10 % more loss'),
    ...part('slow-link', 'exact values'),
    ...part('link-reset', 'reset'),
  ];
}

/** Describes the network link under the cursor in words. */
function chosenLink(state: ConsoleState, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const { nodeCursor, linkCursor } = state;
  if (nodeCursor === null || linkCursor === null) return [];
  if (nodeCursor === linkCursor)
    return [
      [
        createTextSpan(
          ` ${nodeCursor} has no link to itself. Choose another column with ${keyboardKeyLabelForAction(state.keymap, 'left')} and ${keyboardKeyLabelForAction(state.keymap, 'right')}.`,
          'dim',
        ),
      ],
    ];
  const link = summarizeNodeLinks(state).get(`${nodeCursor}>${linkCursor}`);
  const back = summarizeNodeLinks(state).get(`${linkCursor}>${nodeCursor}`);
  const words: Readonly<Record<NodeLinkSummary['state'], string>> = {
    self: '',
    ok: 'works',
    impaired: 'is slow or lossy',
    cut: 'is cut: every message is dropped',
    down: 'is down, since one of the two nodes is not running',
    lost: 'has no connection',
    unknown: 'is unknown',
  };
  const facts = [
    link?.rttMs == null ? '' : `round trip ${formatDurationMs(link.rttMs)}`,
    link === undefined || link.queuedBytes === 0 ? '' : `${formatByteSize(link.queuedBytes)} queued`,
    back === undefined ? '' : `the other direction ${words[back.state].split(/[:,]/)[0]}`,
  ].filter((part) => part !== '');
  return [
    [
      createTextSpan(` ${nodeCursor} ${glyphs.arrow} ${linkCursor} `, 'bold'),
      createTextSpan(words[link?.state ?? 'unknown']),
      createTextSpan(`   ${facts.join(', ')}`, 'dim'),
    ],
    ...(link?.state === 'lost' && link.failure !== null
      ? [[createTextSpan(` ${sanitizeUntrustedText(link.failure, 200)}`, 'warn')]]
      : []),
    ...setOnLink(state, nodeCursor, linkCursor, glyphs),
  ];
}

/** Describes the faults that are set on a network link, or that will be set when the current edit is submitted. */
function setOnLink(
  { status, linkEdit, keymap }: ConsoleState,
  from: NodeId,
  to: NodeId,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const fault = findNewestLinkFault(status, from, to);
  if (linkEdit?.sentAt === null && linkEdit.from === from && linkEdit.to === to) {
    const becomes = formatLinkImpairment(linkEdit.rule) || 'no faults';
    const stays = ` ${glyphs.ellipsis} ${keyboardKeyLabelForAction(keymap, 'back')} cancels`;
    return [[createTextSpan(` new setting: ${becomes}`, 'warn'), createTextSpan(stays, 'dim')]];
  }
  if (fault === null) return [];
  const back = fault === status.faults.at(-1) ? describeLinkFaultAfterUndo(fault) : null;
  const undoes = back === null ? '' : `, ${keyboardKeyLabelForAction(keymap, 'undo')} goes back to ${back}`;
  const heals = `   ${keyboardKeyLabelForAction(keymap, 'cut-link')} heals it${undoes}`;
  return [[createTextSpan(` fault ${fault.id}: ${fault.command.slice(0, 120)}`, 'warn'), createTextSpan(heals, 'dim')]];
}
