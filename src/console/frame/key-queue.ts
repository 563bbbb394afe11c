/**
 * Passes keys on in their order, and nearly always at once. A key waits in three cases. If the work of the key before it began late,
 * that work still gets the time that the user left for it. A letter waits for a confirmed change of keys to finish.
 * And a repeated key at a question waits to see whether it is held down.
 */

import type { LineEditorInputEvent as Key } from '../../ops/shell/line-editor.ts';
import { isMoveKey } from '../actions/list.ts';
import { keyName, QUESTION_DEAD_MS } from '../input/key-input.ts';
import { isLoadable } from '../state/load.ts';
import { takeEffects } from '../state/messages.ts';
import { isInField, overlayOf } from '../state/pane.ts';
import type { State } from '../state/state.ts';
import { type Stroke, strokes } from '../state/strokes.ts';
import { isLetter, word } from '../state/word.ts';

/** By default, the common systems repeat a held key after at most 660 ms, and then at least every 90 ms. */
const FIRST_REPEAT_MS = 700;
const NEXT_REPEAT_MS = 100;
const MAX_WAIT_MS = 1_000;
const POLL_MS = 25;

type KeyHandler = (state: State, key: Key) => State;

const isModal = (state: State): boolean => overlayOf(state)?.isModal === true;
const isLoading = (own: object): boolean => isLoadable(own) && own.loading !== null;
const isBusy = (state: State): boolean => !isInField(state) && (isModal(state) || [...state.slots.values()].some(isLoading));
const isFinishing = (state: State): boolean => state.overlay !== null && overlayOf(state)?.isFinishing?.(state.overlay) === true;
/** A change has been sent, or the view is reading its result. */
const isChanging = (state: State): boolean =>
  word.get(state).held.length === 0 && (isModal(state) ? isFinishing(state) : isBusy(state));

export function queueKey(state: State, key: Key, handle: KeyHandler): State {
  const [{ current, waiting }, { now }, name] = [strokes.get(state), state, keyName(key)];
  const last = waiting.at(-1) ?? current;
  const gapMs = now - (last?.arrivedAt ?? -Infinity);
  const isRepeat = last !== null && name === keyName(last.key) && gapMs < FIRST_REPEAT_MS;
  const isHeld = isRepeat && gapMs < QUESTION_DEAD_MS;
  const mayAnswer = isModal(state) && (name === 'enter' || (isLetter(key) && !isInField(state) && !isMoveKey(state, key)));
  const notBefore = isRepeat && !isHeld && mayAnswer ? now + NEXT_REPEAT_MS : now;
  const followsChange = isLetter(key) && waiting.length === 0 && isFinishing(state);
  const earlier = isHeld ? waiting.map((each) => (each === last && each.isRepeat ? { ...each, isHeld } : each)) : waiting;
  return drainKeys(
    strokes.set(state, { waiting: [...earlier, { key, arrivedAt: now, gapMs, isRepeat, isHeld, followsChange, notBefore }] }),
    now,
    handle,
  );
}

/** Handles the keys that are due at this time. */
export function drainKeys(start: State, time: number, handle: KeyHandler): State {
  for (let state = start; ; ) {
    const [next, ...waiting] = strokes.get(state).waiting;
    if (next === undefined) return strokes.set(state, { dueAt: null });
    const dueAt = findTurn(state, next);
    if (dueAt > time) return strokes.set(state, { dueAt: Math.min(dueAt, time + POLL_MS) });
    const lateStart =
      (strokes.get(state).lateStart !== null || next.followsChange) && state.now > next.arrivedAt ? state.now : null;
    const after = handle(strokes.set(state, { current: next, waiting, lateStart }), next.key);
    const mayAsk = isModal(after) || takeEffects(after).effects.length > takeEffects(state).effects.length;
    const hasAsked = mayAsk && isLetter(next.key) && !isModal(state) && !isInField(state);
    state = strokes.set(after, { hasAsked });
  }
}

function findTurn(state: State, { arrivedAt, followsChange, notBefore, gapMs }: Stroke): number {
  if (followsChange && isChanging(state)) return Math.max(notBefore, arrivedAt + MAX_WAIT_MS);
  const { lateStart } = strokes.get(state);
  return lateStart !== null && isBusy(state) ? Math.max(notBefore, lateStart + Math.min(gapMs, MAX_WAIT_MS)) : notBefore;
}
