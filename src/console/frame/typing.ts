/**
 * Tells a command that is typed without its colon from a sequence of shortcuts, as Vim tells one mapping from a longer one.
 *
 * Letters are held while they can still become the name of a command. A whole name opens the command line. After a mismatch or a
 * pause, the held keys act in order. Keys that move the cursor act at once, and their moves are taken back if they were part of a
 * name. If a letter has no function, the line is neither a command nor shortcuts, so the rest of it is dropped.
 * So is a line that begins with a mistyped name.
 */

import { COMMAND_WORDS } from '../../ops/shell/command-words.ts';
import type { LineEditorInputEvent } from '../../ops/shell/line-editor.ts';
import { openCommandLine } from '../actions/commands.ts';
import { isMoveKey } from '../actions/list.ts';
import { QUIT_WORDS } from '../actions/prompt.ts';
import { keyName } from '../input/key-input.ts';
import { keyFor } from '../input/keymap.ts';
import { explainUnboundKey } from '../input/unbound-key.ts';
import { type Effect, emit, takeEffects } from '../state/messages.ts';
import { type Move, takeBackMove } from '../state/move.ts';
import { overlayOf, registry, viewOf } from '../state/pane.ts';
import { slot } from '../state/slot.ts';
import { notify, type State } from '../state/state.ts';

/** Longer than the gap between the letters of a slow typist, and short enough for a single shortcut. */
export const TYPING_PAUSE_MS = 400;

const MIN_TYPO_LETTERS = 3;

/** Lets a key act as a shortcut. Null if it has no function. */
export type Route = (state: State, key: LineEditorInputEvent) => State | null;

interface Press {
  readonly key: LineEditorInputEvent;
  readonly at: number;
  /** Present if the key has already moved the cursor. */
  readonly move?: Move;
}

interface Typing {
  /** The keys that begin the name of a command. */
  readonly word: readonly Press[];
  /** The keys that wait for the result of the key before them, such as the question of `t`. */
  readonly queue: readonly Press[];
  readonly isDropping: boolean;
  /** When `endTypingPause` is due; null if nothing waits for it. */
  readonly dueAt: number | null;
}

const typing = slot<Typing>({ word: [], queue: [], isDropping: false, dueAt: null });

const NAMES: ReadonlySet<string> = new Set([...COMMAND_WORDS, ...QUIT_WORDS]);
const TYPOS: ReadonlySet<string> = new Set([...NAMES].flatMap(listTypos).filter((typo) => !NAMES.has(typo)));
const PREFIXES: ReadonlySet<string> = new Set(
  [...NAMES, ...TYPOS].flatMap((name) => [...name].map((_, i) => name.slice(0, i + 1))),
);

/** `name` with two letters swapped, or with one doubled or left out. Shorter words are more often shortcuts than typos. */
function listTypos(name: string): readonly string[] {
  if (name.length < MIN_TYPO_LETTERS) return [];
  const typos = [...name.slice(1)].flatMap((letter, i) => {
    const [head, previous, tail] = [name.slice(0, i), name.charAt(i), name.slice(i + 2)];
    const swapped = head + letter + previous + tail;
    return i === 0 ? [swapped] : [swapped, head + letter + tail, head + previous + previous + letter + tail];
  });
  return typos.filter(({ length }) => length >= MIN_TYPO_LETTERS);
}

const textOf = (word: readonly Press[]): string => word.map(({ key }) => (key.type === 'text' ? key.text : '\n')).join('');
const isName = (word: readonly Press[]): boolean => NAMES.has(textOf(word).toLowerCase());
const isLetter = (key: LineEditorInputEvent): boolean => key.type === 'text' && /^[a-z]$/i.test(key.text);
const isYesOrNo = (key: LineEditorInputEvent): boolean => /^[yn]$/i.test(keyName(key) ?? '');
const countHeld = (word: readonly Press[]): number => word.filter(({ move }) => move === undefined).length;
const isTypo = (word: readonly Press[]): boolean => countHeld(word) > 0 && TYPOS.has(textOf(word).toLowerCase());

/** Without a space after it, a name that is one shortcut, such as `q` or `ls`, remains that shortcut. */
const isPlainlyName = (word: readonly Press[]): boolean => isName(word) && (countHeld(word) > 1 || word.length > 2);

export const typingDueAt = (state: State): number | null => typing.get(state).dueAt;

/** The letters to show; empty if no key is held. */
export function heldLetters(state: State): string {
  const { word } = typing.get(state);
  return countHeld(word) === 0 ? '' : textOf(word);
}

export function takeTypedKey(state: State, key: LineEditorInputEvent, route: Route): State {
  const press = { key, at: state.now };
  const { queue } = typing.get(state);
  const isUrgent = isMoveKey(state, key) || keyName(key) === 'ctrl-c';
  return feed(queue.length > 0 && isUrgent ? finishTyping(state, route) : state, press, route);
}

/** No key has come until `typingDueAt`. */
export function endTypingPause(state: State, route: Route): State {
  const { word, queue, dueAt } = typing.get(state);
  if (dueAt === null) return state;
  if (queue.length > 0) return queue.reduce((next, { key }) => feed(next, { key, at: state.now }, route), typing.reset(state));
  if (countHeld(word) === 0 || !isListening(state)) return typing.reset(state);
  if (isPlainlyName(word)) return openPrompt(state, word, '');
  if (word.length > MIN_TYPO_LETTERS && isTypo(word)) return reportIgnored(typing.reset(takeBackMoves(state, word)));
  const next = release(state, word, route);
  return typing.get(next).word.length > 0 ? endTypingPause(next, route) : next;
}

/** Lets all keys that still wait act at once. */
export function finishTyping(state: State, route: Route): State {
  return typingDueAt(state) === null ? state : finishTyping(endTypingPause(state, route), route);
}

/** False while a field, a menu or a question has the keys. */
const isListening = (state: State): boolean =>
  state.overlay === null ? viewOf(state).onKey === undefined : overlayOf(state)?.kind === 'page';

const isForLesson = (state: State, key: LineEditorInputEvent): boolean =>
  state.overlay === null && registry.get(state).docks.some((dock) => dock.onKey(state, keyName(key) ?? '') !== null);

function feed(state: State, press: Press, route: Route): State {
  const { word, queue, isDropping, dueAt } = typing.get(state);
  if (queue.length > 0) return typing.set(state, { queue: [...queue, press] });
  // Letters that were held before a question opened must not answer it.
  if (!isListening(state)) return play(dueAt === null ? state : typing.reset(state), press, route);
  if (isDropping) return continueDropping(state, press, route);
  const canBegin = word.length > 0 || !isForLesson(state, press.key);
  if (canBegin && PREFIXES.has(textOf([...word, press]).toLowerCase())) return hold(state, word, press, route);
  return word.length === 0 ? play(state, press, route) : endWord(state, word, press, route);
}

/** Whether a held key would open a field or a menu, where the keys after it have another meaning. */
const opensOverlay = (state: State, word: readonly Press[], route: Route): boolean =>
  word.some((_, i) => rehearse(state, word.slice(0, i + 1), route).state.overlay?.type !== state.overlay?.type);

function hold(state: State, word: readonly Press[], press: Press, route: Route): State {
  const dueAt = press.at + TYPING_PAUSE_MS;
  if (!isMoveKey(state, press.key) || opensOverlay(state, word, route))
    return typing.set(state, { word: [...word, press], dueAt });
  const after = route(state, press.key) ?? state;
  return typing.set(after, { word: [...word, { ...press, move: { before: state, after } }], dueAt });
}

/** `press` does not continue the name. */
function endWord(state: State, word: readonly Press[], press: Press, route: Route): State {
  const name = keyName(press.key);
  if (isName(word) && (name === 'space' || name === 'enter')) return openPrompt(state, word, name === 'space' ? ' ' : '');
  if (isMistyped(state, word, press, route)) return dropLine(takeBackMoves(state, word), press);
  const cancels = countHeld(word) > 1 && (name === 'escape' || name === 'ctrl-c');
  if (cancels && !opensOverlay(state, word, route)) return typing.reset(takeBackMoves(state, word));
  if (countHeld(word) > 1 && press.key.type !== 'text' && isName(word)) return play(openPrompt(state, word, ''), press, route);
  if (word[0]?.move === undefined) return release(state, [...word, press], route);
  // The move was meant as one, and the name may begin after it.
  return feed(word.length === 1 ? typing.reset(state) : typing.set(state, { word: word.slice(1) }), press, route);
}

/** Whether `press` ends a typo, or is a wrong letter late in a name whose letters would run a command as shortcuts. */
function isMistyped(state: State, word: readonly Press[], { key }: Press, route: Route): boolean {
  if (keyName(key) === 'space' || keyName(key) === 'enter') return isTypo(word);
  return isLetter(key) && countHeld(word) >= MIN_TYPO_LETTERS && rehearse(state, word, route).runsLine;
}

const takeBackMoves = (state: State, word: readonly Press[]): State =>
  word.reduceRight((next, { move }) => (move === undefined ? next : takeBackMove(next, move)), state);

const openPrompt = (state: State, word: readonly Press[], ending: string): State =>
  openCommandLine(typing.reset(takeBackMoves(state, word)), textOf(word) + ending);

/** Lets the first held key act, and takes the keys after it again, since they may begin another name. */
function release(before: State, word: readonly Press[], route: Route): State {
  const unplayed = word.slice(word.findIndex(({ move }) => move === undefined));
  const [first, ...rest] = unplayed.map(({ key, at }): Press => ({ key, at }));
  const state = typing.reset(takeBackMoves(before, unplayed));
  if (first === undefined) return state;
  // The letters of a name that follows the first key will not act as shortcuts.
  const { stray } = rehearse(state, isName(rest.slice(0, -1)) ? [first] : [first, ...rest], route);
  const last = rest.at(-1);
  if (stray !== null)
    return last === undefined ? play(state, first, route) : continueDropping(dropLine(state, first), last, route);
  const { state: next, isPending } = playLate(state, first, route);
  const [second] = rest;
  if (isPending && second !== undefined && second.at > first.at && !isMoveKey(next, second.key))
    return typing.set(next, { queue: rest, dueAt: state.now + second.at - first.at });
  return rest.reduce((each, press) => feed(each, press, route), next);
}

interface Rehearsal {
  readonly state: State;
  /** The first key that has no function where it would arrive. */
  readonly stray: Press | null;
  readonly runsLine: boolean;
}

/** Tries the held keys on a copy of the state. */
function rehearse(start: State, word: readonly Press[], route: Route): Rehearsal {
  let { state } = takeEffects(start);
  let runsLine = false;
  let last: readonly Effect['type'][] = [];
  for (const press of word.filter(({ move }) => move === undefined)) {
    const isAnswer = (last.includes('task') || last.includes('run-line')) && isYesOrNo(press.key);
    const next: State | null = isAnswer ? state : route(state, press.key);
    // A letter after the key that closes the console was not meant as a shortcut.
    if (next === null || (last.includes('quit') && isLetter(press.key))) return { state, stray: press, runsLine };
    if (next === state && isIgnoredByOverlay(state, press.key, route)) return { state, stray: press, runsLine };
    const step = takeEffects(next);
    [state, last] = [step.state, step.effects.map(({ type }) => type)];
    runsLine ||= last.includes('run-line');
  }
  return { state, stray: null, runsLine };
}

/** A question ignores even its answers in its first moments, so the key is tried after a pause. */
function isIgnoredByOverlay(state: State, key: LineEditorInputEvent, route: Route): boolean {
  if (state.overlay === null || !isLetter(key) || isMoveKey(state, key) || isYesOrNo(key)) return false;
  const later = { ...state, now: state.now + TYPING_PAUSE_MS };
  return route(later, key) === later;
}

function play(state: State, press: Press, route: Route): State {
  const { key } = press;
  const next = press.at === state.now ? route(state, key) : atTime(state, press.at, (then) => route(then, key));
  if (next !== null) return next;
  const explained = notify(state, explainUnboundKey(key, keyFor(state.keymap, 'help')));
  if (isLetter(key)) return typing.set(explained, { isDropping: true, dueAt: state.now + TYPING_PAUSE_MS });
  return state.overlay === null ? explained : state;
}

/** A question ignores keys in its first moments. They count from the key press, however long the key was held. */
function playLate(before: State, press: Press, route: Route): { readonly state: State; readonly isPending: boolean } {
  const lagMs = before.now - press.at;
  const earlier = takeEffects(before);
  const { state, effects } = takeEffects(play(earlier.state, press, route));
  const backdate = (effect: Effect): Effect =>
    effect.type === 'task'
      ? { ...effect, done: (later, result) => atTime(later, later.now - lagMs, (then) => effect.done(then, result)) ?? later }
      : effect;
  return {
    state: [...earlier.effects, ...effects.map(backdate)].reduce(emit, state),
    isPending: effects.some(({ type }) => type !== 'preview'),
  };
}

function atTime(state: State, now: number, run: (state: State) => State | null): State | null {
  const next = run({ ...state, now });
  return next && { ...next, now: state.now };
}

function reportIgnored(state: State): State {
  const [command, help] = [keyFor(state.keymap, 'command'), keyFor(state.keymap, 'help')];
  return notify(state, `The typed text was ignored. Commands begin with ${command} and ${help} lists them.`, 'warn');
}

/** Drops `press`, and the text after it up to Enter or a pause. */
function dropLine(state: State, { key }: Press): State {
  return typing.reset(reportIgnored(state), key.type === 'text' ? { isDropping: true, dueAt: state.now + TYPING_PAUSE_MS } : {});
}

function continueDropping(state: State, press: Press, route: Route): State {
  const { key } = press;
  const name = keyName(key) ?? '';
  const opensPrompt = state.keymap.some(({ action, keys }) => action === 'command' && keys.includes(name));
  if (opensPrompt || (key.type !== 'text' && name !== 'enter' && name !== 'backspace'))
    return play(typing.reset(state), press, route);
  if (isMoveKey(state, key)) return typing.set(route(state, key) ?? state, { dueAt: state.now + TYPING_PAUSE_MS });
  return name === 'backspace' ? typing.set(state, { dueAt: state.now + TYPING_PAUSE_MS }) : dropLine(state, press);
}
