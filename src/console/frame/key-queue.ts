/**
 * Passes keys to their handler in the order of their arrival, and nearly always at once. input.ts
 * calls `queueKey` for each key. If a key must wait, all later keys wait too, and input.ts calls
 * `drainKeys` again at the time `dueAt`.
 *
 * A key waits in three cases:
 *
 * 1. It repeats the previous key, and could answer an open question. Terminals do not report that a
 *    key is held down, so it waits to see whether another repeat follows at once. If so, both are
 *    marked as held, and the question ignores them.
 * 2. It is a letter, and a confirmed change, such as a delete, has not finished. The letter is
 *    meant for the view after the change.
 * 3. The work of the previous key began late, and is still running. If the user left 200 ms between
 *    the two keys, that work still gets its 200 ms. Work begins late if its key has waited here, or
 *    if take-back.ts has held it in case a command was being typed.
 */

import type { LineEditorInputEvent as Key } from '../../shell/line-editor.ts';
import { isMoveKey } from '../actions/list.ts';
import { keyName, QUESTION_DEAD_MS } from '../input/key-input.ts';
import { isLoadable } from '../state/load.ts';
import { takeEffects } from '../state/messages.ts';
import { isInField, overlayOf } from '../state/pane.ts';
import type { State } from '../state/state.ts';
import { type Stroke, strokes } from '../state/strokes.ts';
import { isLetter, word } from '../state/word.ts';

/**
 * By default, the common systems repeat a held key after at most 660 ms, and then at least every
 * 90 ms.
 */
const FIRST_REPEAT_MS = 700;
const NEXT_REPEAT_MS = 100;
/**
 * A key waits at most this long for a change or for earlier work, so that a slow cluster does not
 * block the keyboard.
 */
const MAX_WAIT_MS = 1_000;
/** The work that a key waits for may end early, so the queue is checked this often. */
const POLL_MS = 25;

type KeyHandler = (state: State, key: Key) => State;

/** Adds a key to the queue, and handles all keys that are due. */
export function queueKey(state: State, key: Key, handle: KeyHandler): State {
  const stroke = createStroke(state, key);
  const { waiting } = strokes.get(state);
  const earlier = stroke.isHeld ? markLastRepeatAsHeld(waiting) : waiting;
  const queued = strokes.set(state, { waiting: [...earlier, stroke] });
  return drainKeys(queued, state.now, handle);
}

/** Handles the keys that are due at `time`, and notes when the queue must be checked again. */
export function drainKeys(initial: State, time: number, handle: KeyHandler): State {
  let state = initial;
  while (true) {
    const [first] = strokes.get(state).waiting;
    if (first === undefined) return strokes.set(state, { dueAt: null });
    const dueAt = findDueTime(state, first);
    if (dueAt > time) return strokes.set(state, { dueAt: Math.min(dueAt, time + POLL_MS) });
    state = handleFirstStroke(state, first, handle);
  }
}

/** A stroke is a key together with what was known when it arrived. */
function createStroke(state: State, key: Key): Stroke {
  const timing = compareWithPreviousKey(state, key);
  const mayBeHeld = timing.isRepeat && !timing.isHeld;
  const awaitsNextRepeat = mayBeHeld && couldAnswerQuestion(state, key);
  const isFirstInQueue = strokes.get(state).waiting.length === 0;
  return {
    key,
    arrivedAt: state.now,
    ...timing,
    followsChange: isLetter(key) && isFirstInQueue && isSendingChange(state),
    notBefore: awaitsNextRepeat ? state.now + NEXT_REPEAT_MS : state.now,
  };
}

function compareWithPreviousKey(
  state: State,
  key: Key,
): Pick<Stroke, 'gapMs' | 'isRepeat' | 'isHeld'> {
  const { current, waiting } = strokes.get(state);
  const previous = waiting.at(-1) ?? current;
  if (previous === null) return { gapMs: Infinity, isRepeat: false, isHeld: false };
  const gapMs = state.now - previous.arrivedAt;
  const isRepeat = keyName(key) === keyName(previous.key) && gapMs < FIRST_REPEAT_MS;
  // A key that repeats faster than a person can react to a question counts as held down.
  const isHeld = isRepeat && gapMs < QUESTION_DEAD_MS;
  return { gapMs, isRepeat, isHeld };
}

function couldAnswerQuestion(state: State, key: Key): boolean {
  if (!isQuestionOpen(state)) return false;
  if (keyName(key) === 'enter') return true;
  return isLetter(key) && !isInField(state) && !isMoveKey(state, key);
}

/**
 * The first repeat of a held key looks like a second press. Only the quick repeat after it shows
 * what it was.
 */
function markLastRepeatAsHeld(waiting: readonly Stroke[]): readonly Stroke[] {
  const last = waiting.at(-1);
  return last?.isRepeat ? waiting.with(-1, { ...last, isHeld: true }) : waiting;
}

/** `notBefore` covers case 1, and the two conditions are cases 2 and 3. */
function findDueTime(state: State, { arrivedAt, followsChange, notBefore, gapMs }: Stroke): number {
  if (followsChange && isChangeUnfinished(state)) {
    return Math.max(notBefore, arrivedAt + MAX_WAIT_MS);
  }
  const { lateStart } = strokes.get(state);
  if (lateStart !== null && isBusy(state)) {
    return Math.max(notBefore, lateStart + Math.min(gapMs, MAX_WAIT_MS));
  }
  return notBefore;
}

function handleFirstStroke(state: State, stroke: Stroke, handle: KeyHandler): State {
  const dequeued = strokes.set(state, {
    current: stroke,
    waiting: strokes.get(state).waiting.slice(1),
    lateStart: startsLate(state, stroke) ? state.now : null,
  });
  const handled = handle(dequeued, stroke.key);
  // A new question ignores keys for a moment, except for an answer that directly follows the
  // shortcut that asked it.
  const hasAsked = isShortcut(state, stroke.key) && mayLeadToQuestion(state, handled);
  return strokes.set(handled, { hasAsked });
}

/** Whether a key has waited in case 2 or 3. Case 3 then applies to the key after it. */
function startsLate(state: State, stroke: Stroke): boolean {
  const hasWaited = state.now > stroke.arrivedAt;
  const followsLateWork = strokes.get(state).lateStart !== null;
  return hasWaited && (stroke.followsChange || followsLateWork);
}

function isShortcut(state: State, key: Key): boolean {
  return isLetter(key) && !isQuestionOpen(state) && !isInField(state);
}

/** Whether a key has opened a question, or has started work that may end in one. */
function mayLeadToQuestion(before: State, after: State): boolean {
  return isQuestionOpen(after) || countEffects(after) > countEffects(before);
}

/** Whether a confirmed change is still being sent, or the view is still reading its result. */
function isChangeUnfinished(state: State): boolean {
  // Effects that take-back.ts holds have not started, so waiting for them would not help.
  const hasHeldEffects = word.get(state).held.length > 0;
  if (hasHeldEffects) return false;
  return isQuestionOpen(state) ? isSendingChange(state) : isBusy(state);
}

/** A question stays open after its confirmation, until the cluster has answered. */
function isSendingChange(state: State): boolean {
  return state.overlay !== null && overlayOf(state)?.isFinishing?.(state.overlay) === true;
}

/**
 * Whether a question is open or a view is loading. Text that is typed into a field does not wait
 * for either.
 */
function isBusy(state: State): boolean {
  if (isInField(state)) return false;
  return isQuestionOpen(state) || [...state.slots.values()].some(isLoading);
}

const isQuestionOpen = (state: State): boolean => overlayOf(state)?.isModal === true;

const isLoading = (slot: object): boolean => isLoadable(slot) && slot.loading !== null;

const countEffects = (state: State): number => takeEffects(state).effects.length;
