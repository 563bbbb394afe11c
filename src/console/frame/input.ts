/** Passes keys, the wheel and clicks to the pane that they are meant for. */

import type { LineEditorInputEvent } from '../../ops/shell/line-editor.ts';
import { askToQuit } from '../actions/commands.ts';
import { bindingOfKey, copy, intercepted, perform } from '../actions/keys.ts';
import { isMoveKey, moveBy } from '../actions/list.ts';
import { sizeClass } from '../drawing/layout.ts';
import { type ClickTarget, findClickTarget } from '../drawing/rows.ts';
import { UTF8_GLYPHS } from '../drawing/theme.ts';
import { keyName } from '../input/key-input.ts';
import { emit } from '../state/messages.ts';
import { type List, overlayOf, registry, show, viewOf } from '../state/pane.ts';
import { closed, type OverlayState, type State } from '../state/state.ts';
import { renderFrame } from './frame.ts';
import { interrupt } from './general-keys.ts';
import { endTypingPause, finishTyping, takeTypedKey } from './typing.ts';

const WHEEL_ROWS = 3;

export function takeKey(before: State, key: LineEditorInputEvent): State {
  // An error stays on the status line until the next key.
  const state = before.flash?.severity === 'error' ? { ...before, flash: null } : before;
  const name = keyName(key);
  if (name === 'focus-in' || name === 'focus-out') return state;
  if (name === 'ctrl-z') return emit(state, { type: 'suspend' });
  return sizeClass(state.size) === 'tiny' ? tinyKey(state, key) : takeTypedKey(state, key, routeKey);
}

export const takeTypingPause = (state: State): State => endTypingPause(state, routeKey);

/** Null if the key has no function. */
function routeKey(state: State, key: LineEditorInputEvent): State | null {
  const name = keyName(key);
  if (name === 'ctrl-c') return interrupt(state);
  if (name === 'wheel-up' || name === 'wheel-down') return onWheel(state, name === 'wheel-up' ? -1 : 1);
  if (state.overlay !== null) {
    const next = overlayKey(state, state.overlay, key);
    return next === state && overlayOf(state)?.kind === 'page' && !isMoveKey(state, key) ? null : next;
  }
  const typed = viewOf(state).onKey?.(state, key) ?? null;
  if (typed !== null) return typed;
  for (const dock of registry.get(state).docks) {
    const taken = name === null ? null : dock.onKey(state, name);
    if (taken !== null) return taken;
  }
  const binding = bindingOfKey(state, name);
  return binding === undefined ? null : perform(state, binding.action);
}

function overlayKey(state: State, own: OverlayState, key: LineEditorInputEvent): State {
  const overlay = overlayOf(state);
  const binding = overlay?.kind === 'page' ? bindingOfKey(state, keyName(key)) : undefined;
  if (binding?.leavesPage) {
    const next = perform(closed(state), binding.action);
    // The key that opens a page also closes it.
    return next.overlay?.type === own.type ? closed(state) : next;
  }
  if (binding?.action === 'copy') return copy(state, overlay?.copy?.(state, own) ?? viewOf(state).copy?.(state));
  return overlay?.onKey(state, own, key) ?? state;
}

/** On a tiny screen only quitting and answering a visible question are possible, so that nothing happens unseen. */
function tinyKey(state: State, key: LineEditorInputEvent): State {
  const name = keyName(key);
  const isVisible = overlayOf(state)?.tinyText !== undefined;
  if (name === 'ctrl-c') return interrupt(isVisible ? state : closed(state));
  if (isVisible && state.overlay !== null) return overlayKey(state, state.overlay, key);
  return name === 'q' ? askToQuit(closed(state)) : state;
}

/** The wheel scrolls text and lists, and never acts as a key in a typed line. */
function onWheel(state: State, direction: 1 | -1): State {
  const scroll = (list: List | undefined, isLong: boolean): State | undefined =>
    list && moveBy(list, direction * (isLong ? WHEEL_ROWS : 1));
  const [overlay, view] = [overlayOf(state), viewOf(state)];
  if (state.overlay !== null)
    return scroll(overlay?.list?.(state, state.overlay), overlay?.kind === 'page' || overlay?.isFull === true) ?? state;
  return intercepted(state, 'wheel', (next) => scroll(view.list?.(next), view.isLong === true) ?? next);
}

/** A click selects what is drawn there. It never changes the cluster, and never leaves a prompt or a question. */
export function takeClick(before: State, x: number, y: number): State {
  const state = finishTyping(before, routeKey);
  const target = findClickTarget(renderFrame(state, UTF8_GLYPHS).rows[y] ?? [], x);
  if (target === null || overlayOf(state)?.kind === 'prompt') return state;
  if (target.type === 'view') return perform(closed(state), `view-${target.view}`);
  if (state.overlay === null)
    return intercepted(state, 'click', (next) => viewOf(next).click?.(next, target) ?? select(next, target));
  if (target.type !== 'item') return closed(state);
  return overlayOf(state)?.list?.(state, state.overlay).select(target.index, false) ?? state;
}

function select(state: State, target: Exclude<ClickTarget, { type: 'view' }>): State {
  if (target.type === 'node') return { ...state, nodeCursor: target.node };
  if (target.type === 'key') return show(state, 'key', target);
  if (target.type === 'event') return show({ ...state, filters: { ...state.filters, events: '' } }, 'event', target);
  return viewOf(state).list?.(state).select(target.index, false) ?? state;
}
