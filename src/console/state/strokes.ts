/**
 * The timing of the user's keys, and the keys that wait for their turn. frame/key-queue.ts keeps
 * both up to date.
 */

import type { LineEditorInputEvent } from '../../shell/line-editor.ts';
import { keyName, QUESTION_DEAD_MS } from '../input/key-input.ts';
import { isInField } from './pane.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

export interface Stroke {
  readonly key: LineEditorInputEvent;
  readonly arrivedAt: number;
  /** The time since the key before it arrived. */
  readonly gapMs: number;
  readonly isRepeat: boolean;
  readonly isHeld: boolean;
  /** Whether it is a letter that arrived before a confirmed change had finished. */
  readonly followsChange: boolean;
  readonly notBefore: number;
}

interface Strokes {
  /** The key that is being handled, or was handled last. */
  readonly current: Stroke | null;
  readonly waiting: readonly Stroke[];
  readonly dueAt: number | null;
  /** When the work of the previous key began; null if it began at once. */
  readonly lateStart: number | null;
  /**
   * Whether the previous key was a letter that opened a question, or began work that may end in
   * one.
   */
  readonly hasAsked: boolean;
}

export const strokes = slot<Strokes>({
  current: null,
  waiting: [],
  dueAt: null,
  lateStart: null,
  hasAsked: false,
});

/** Keys that are closer together were pasted into a terminal that does not mark pasted text. */
const MIN_GAP_MS = 30;

/** Whether the current key is `y`, `n` or Enter, straight after the letter that asked. */
export function isDirectAnswer(state: State): boolean {
  const { current, hasAsked } = strokes.get(state);
  return (
    hasAsked &&
    current !== null &&
    !current.isRepeat &&
    !isInField(state) &&
    /^(?:y|n|enter)$/i.test(keyName(current.key) ?? '')
  );
}

/** False if the current key is held down, or was pasted outside a field. */
export function isDeliberate(state: State): boolean {
  const { isHeld = false, gapMs = Infinity } = strokes.get(state).current ?? {};
  return !isHeld && (gapMs >= MIN_GAP_MS || isInField(state));
}

/** Whether the current key may answer a question that has been open since this time. */
export const canAnswer = (state: State, since: number): boolean =>
  isDeliberate(state) && (state.now - since >= QUESTION_DEAD_MS || isDirectAnswer(state));

/** Returns the current key to the queue, because it needs the result of the key before it. */
export function postponeKey(state: State, minWaitMs = 0): State {
  const { current, waiting } = strokes.get(state);
  return current === null
    ? state
    : strokes.set(state, {
        waiting: [{ ...current, notBefore: state.now + minWaitMs }, ...waiting],
      });
}
