/**
 * Keeps the rest of a refused value from acting as commands or shortcuts. The rule is in
 * shell/unbracketed-paste.ts.
 */

import type { LineEditorInputEvent as Key } from '../../shell/line-editor.ts';
import {
  describeDropped,
  dropKey,
  mayBePasted,
  PASTE_PAUSE_MS,
} from '../../shell/unbracketed-paste.ts';
import { hasLastLineFailed } from '../actions/entered-lines.ts';
import { doubtfulEnd } from '../state/doubtful-end.ts';
import { notify, type State } from '../state/state.ts';
import { strokes } from '../state/strokes.ts';

type KeyHandler = (state: State, key: Key) => State;

/** Passes the key to `handle`, unless it may be a part of the last command's value. */
export function screenKey(state: State, key: Key, handle: KeyHandler): State {
  const { phase, held } = doubtfulEnd.get(state);
  if (phase === 'none') return handle(state, key);

  const hasPaused = (strokes.get(state).current?.gapMs ?? Infinity) >= PASTE_PAUSE_MS;
  if (hasPaused || !mayBePasted(key)) {
    const handled = handle(doubtfulEnd.reset(state), key);
    return held.length === 0 ? handled : doubtfulEnd.reset(drop(handled, held));
  }
  return phase === 'holding'
    ? doubtfulEnd.set(state, { held: [...held, key] })
    : drop(state, [key]);
}

/** Once the command has ended, the held keys are dropped or passed to `handle`. */
export function settleHeldKeys(state: State, handle: KeyHandler): State {
  const { phase, held } = doubtfulEnd.get(state);
  const hasFailed = phase === 'holding' ? hasLastLineFailed(state) : null;
  if (hasFailed === null) return state;
  if (hasFailed) return drop(doubtfulEnd.reset(state, { phase: 'dropping' }), held);

  return held.reduce((next, key) => {
    const doubt = doubtfulEnd.get(next);
    return doubt.phase === 'holding'
      ? doubtfulEnd.set(next, { held: [...doubt.held, key] })
      : handle(next, key);
  }, doubtfulEnd.reset(state));
}

function drop(state: State, keys: readonly Key[]): State {
  const dropped = keys.reduce(dropKey, doubtfulEnd.get(state).dropped);
  const counted = doubtfulEnd.set(state, { dropped });
  return dropped.count === 0
    ? counted
    : notify(counted, describeDropped(dropped, doubtfulEnd.get(state).cause), 'error');
}
