/** Handles a click: it selects what is drawn there. It never changes the cluster, and never leaves a prompt or a question. */

import { type ClickTarget, findClickTarget } from '../drawing/rows.ts';
import { UTF8_GLYPHS } from '../drawing/theme.ts';
import { selectLease } from '../leases/update-leases.ts';
import { filterVisibleEvents } from '../state/event-list.ts';
import type { ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleOverlay, ConsoleState } from '../state/state.ts';
import { listTraceLines } from '../trace/trace-lines.ts';
import { handleConsoleAction } from '../update/update-actions.ts';
import { moveKeyListCursor } from '../update/update-keys.ts';
import { submitLinkFaultEditBeforeAction } from '../update/update-links.ts';
import { moveConsoleLogCursor } from '../update/update-log.ts';
import { renderConsoleFrame } from '../views/frame.ts';
import { buildFaultMenu } from './fault-menu.ts';

const PROMPTS: readonly string[] = ['command', 'filter', 'edit', 'confirm'] satisfies readonly ConsoleOverlay['type'][];

/** `x` and `y` count from 0. */
export function handleClick(state: ConsoleState, x: number, y: number): ConsoleUpdateResult<ConsoleState> {
  const { overlay } = state;
  const target = findClickTarget(renderConsoleFrame(state, UTF8_GLYPHS).rows[y] ?? [], x);
  if (target === null || PROMPTS.includes(overlay?.type ?? '')) return { state, effects: [] };
  if (target.type === 'view') return handleConsoleAction({ ...state, overlay: null }, `view-${target.view}`);
  if (overlay === null)
    return submitLinkFaultEditBeforeAction(state, (settled) => ({ state: select(settled, target), effects: [] }));
  return { state: { ...state, overlay: target.type === 'item' ? selectItem(state, overlay, target.index) : null }, effects: [] };
}

function select(state: ConsoleState, target: Exclude<ClickTarget, { type: 'view' }>): ConsoleState {
  switch (target.type) {
    case 'node':
      return { ...state, nodeCursor: target.node, linkCursor: target.to ?? state.linkCursor };
    case 'key':
      return { ...state, overlay: { type: 'value', key: target.key, version: 0, top: 0 } };
    case 'event': {
      const events = state.view === 'events' ? state.events : { ...state.events, filter: '' };
      const cursor = filterVisibleEvents(events)
        .toReversed()
        .findIndex(({ seq }) => seq === target.seq);
      if (state.view === 'events') return cursor < 0 ? state : { ...state, events: { ...events, cursor } };
      return { ...state, events, overlay: { type: 'event', seq: target.seq } };
    }
    default:
      if (state.view === 'log') return moveConsoleLogCursor(state, target.index);
      if (state.view === 'messages')
        return { ...state, traceView: { ...state.traceView, cursor: listTraceLines(state)[target.index]?.key ?? null } };
      if (state.view === 'faults') return { ...state, faultCursor: target.index };
      if (state.view !== 'keys') return state;
      return state.leases.isOpen ? selectLease(state, target.index) : moveKeyListCursor(state, target.index);
  }
}

function selectItem(state: ConsoleState, overlay: ConsoleOverlay, index: number): ConsoleOverlay {
  if (overlay.type === 'menu')
    return { ...overlay, selected: buildFaultMenu(state, overlay.nodes)[index]?.key ?? overlay.selected };
  if (overlay.type === 'value') return { ...overlay, version: index, top: 0 };
  return overlay.type === 'help' || overlay.type === 'tree' ? { ...overlay, cursor: index } : overlay;
}
