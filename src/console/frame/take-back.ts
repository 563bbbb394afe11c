/**
 * Holds the effects of a word's keys that cannot be taken back, and takes back the rest if the word
 * turns out to be text.
 */

import { returnToLive, showMoment } from '../actions/travel.ts';
import { isLoadable } from '../state/load.ts';
import { type Effect, emit, type Message, takeEffects } from '../state/messages.ts';
import { type Slot, slot } from '../state/slot.ts';
import type { State } from '../state/state.ts';
import { strokes } from '../state/strokes.ts';
import { type Press, word } from '../state/word.ts';

/** Effects that had begun when their keys were taken back. Their results are dropped. */
const abandoned = slot<{ readonly effects: readonly Effect[] }>({ effects: [] });
const MAX_ABANDONED = 64;

const SCREEN_FIELDS = [
  'view',
  'previous',
  'nodeCursor',
  'marked',
  'filters',
  'theme',
  'writable',
] as const;

export function isFinal(effect: Effect): boolean {
  if (effect.type === 'task') return effect.changes === 'at-once';
  if (effect.type === 'run-line') return effect.isHarmless !== true;
  if (effect.type === 'lesson') return effect.input?.type !== 'choose';
  if (effect.type === 'travel') return effect.move !== 'here' && effect.move !== 'play';
  // The screen says at once that the text was copied.
  return effect.type !== 'preview' && effect.type !== 'redraw' && effect.type !== 'copy';
}

/**
 * Takes the final effects out of those that were emitted since `before`. Loads of data may overtake
 * them. Other harmless effects may overtake only an action, which does not depend on the screen.
 */
export function holdEffects(after: State, before: State): State {
  const { state, effects } = takeEffects(after);
  const earlier = takeEffects(before).effects;
  return effects.slice(earlier.length).reduce(
    (next, effect) => {
      const { held, started, slip } = word.get(next);
      // The `a` of `status` must not answer a lesson, and the `y` of `keys` must not replace the
      // clipboard.
      const followsSlip = slip !== null && (effect.type === 'lesson' || effect.type === 'copy');
      const waits =
        isFinal(effect) ||
        followsSlip ||
        (held.some(({ type }) => type !== 'act') && effect.type !== 'task');
      return waits
        ? word.set(next, { held: [...held, effect] })
        : emit(word.set(next, { started: [...started, effect] }), effect);
    },
    earlier.reduce(emit, state),
  );
}

export function releaseEffects(state: State): State {
  const { held, started } = word.get(state);
  const timed = held.some(({ type }) => type === 'task')
    ? strokes.set(state, { lateStart: state.now })
    : state;
  return held.reduce(emit, word.set(timed, { held: [], started: [...started, ...held] }));
}

/** Applies a message. The result of a key's effect is held or dropped with that key. */
export function takeResult(
  state: State,
  message: Message,
  apply: (state: State, message: Message) => State,
): State {
  const isCause = (effect: Effect): boolean =>
    message.type === 'task-done'
      ? message.task === effect
      : 'id' in message && 'id' in effect && message.id === effect.id;
  if (abandoned.get(state).effects.some(isCause)) return state;
  return word.get(state).started.some(isCause)
    ? holdEffects(apply(state, message), state)
    : apply(state, message);
}

/**
 * Returns the screen to where it was before the word, and keeps the data that have arrived since.
 */
export function takeBackWord(state: State): State {
  const { presses, started } = word.get(state);
  const { moment, overlay, flash, nextId } = presses[0]?.before ?? state;
  const transcript = state.transcript.filter(({ id }) => id < nextId);
  let next = word.set(presses.reduceRight(takeBackPress, state), { held: [], started: [] });
  next = abandoned.set(next, {
    effects: [...abandoned.get(state).effects, ...started].slice(-MAX_ABANDONED),
  });

  if (started.some(({ type }) => type === 'travel')) {
    next =
      moment === null
        ? emit(returnToLive(next), { type: 'present' })
        : emit(showMoment(next, { type: 'moment', move: 'here', moment }), {
            type: 'return-to',
            moment,
          });
  } else if (moment !== null && next.moment === null) {
    next = showMoment(next, { type: 'moment', move: 'here', moment });
  }

  // The notice of a running action would never end if its result has arrived meanwhile.
  return {
    ...next,
    overlay,
    transcript,
    flash: flash?.until === Number.POSITIVE_INFINITY ? null : flash,
  };
}

function takeBackPress(state: State, { before, after }: Press): State {
  let next = state;
  for (const name of SCREEN_FIELDS) {
    if (before[name] !== after[name]) next = { ...next, [name]: before[name] };
  }

  if (state.lesson === after.lesson) next = { ...next, lesson: before.lesson };
  for (const own of after.slots.keys() as Iterable<Slot<Readonly<Record<string, unknown>>>>) {
    const old = own.get(before);
    const pressed = own.get(after);
    const changed = Object.entries(old).filter(
      ([name, value]) => value !== pressed[name] && name !== 'effects',
    );
    // A move in a paged list may have loaded other rows, so the list returns as a whole.
    if (changed.length > 0) {
      next = own.set(
        next,
        isLoadable(old) ? { ...old, loading: null } : Object.fromEntries(changed),
      );
    }
  }

  return next;
}
