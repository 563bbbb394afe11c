/** Hints for the keys that work at present, the most useful first. */

import { measureTextWidth, sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { activeBindings, OPEN } from '../actions/keys.ts';
import { dim, type Row, span, textRow, truncateRow } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { type KeyBinding, keyFor, keyLabel } from '../input/keymap.ts';
import {
  type Hint,
  homeOf,
  isReading,
  overlayOf,
  registry,
  type View,
  viewOf,
} from '../state/pane.ts';
import { findPlayKey, hasNextStep, playback } from '../state/playback.ts';
import { idleSearch } from '../state/search-field.ts';
import type { State } from '../state/state.ts';
import { NOTICE_STYLES } from './status-line.ts';
import { debugHints } from './virtual-time.ts';

/** The help lists the other keys. */
const MAX_HINTS = 8;
const REPLAY_HINT_MS = 60_000;

export function renderFooter(state: State, width: number, glyphs: Glyphs): Row {
  if (idleSearch.get(state).line !== null) return renderHints([['Esc', 'back']], [], width, glyphs);

  const view = viewOf(state);
  const overlay = overlayOf(state);
  if (overlay !== undefined && state.overlay !== null) {
    const note = overlay.footer?.(state.overlay) ?? null;
    // On a page, `?` searches.
    const hasHelp = overlay.listKeys !== undefined && isReading(state);
    const help: readonly Hint[] = hasHelp ? [['F1', 'help']] : [];
    if (note === null) return renderHints(overlay.hints(state, state.overlay), help, width, glyphs);
    return textRow(
      ` ${sanitizeUntrustedText(note.text, width)}`,
      note.severity === 'info' ? 'dim' : NOTICE_STYLES[note.severity],
    );
  }
  if (view.onKey !== undefined) {
    return renderHints(view.hints?.(state, []) ?? [], [], width, glyphs);
  }

  const pinned = activeBindings(state).filter(({ isPinned }) => isPinned);
  const chinese = registry.get(state).docks.find((dock) => dock.isChinese?.(state));
  if (chinese !== undefined) {
    const fixed = pinned.flatMap((each) =>
      hintOf({ ...each, hint: each.chineseHint ?? each.hint }),
    );
    return renderHints(chinese.hints(state), fixed, width, glyphs);
  }

  const usual = withReplayHint(state, defaultHints(state, view));
  return renderHints(
    [...leadingHints(state), ...(view.hints?.(state, usual) ?? usual)],
    pinned.flatMap(hintOf),
    width,
    glyphs,
  );
}

const keysFor = ({ keymap }: State, ...actions: readonly string[]): string =>
  actions.map((each) => keyFor(keymap, each)).join(' ');

function defaultHints(state: State, { isLong }: View): readonly Hint[] {
  const offered = activeBindings(state).filter(
    (each) => !each.isPinned && each.isOffered?.(state) !== false,
  );

  const sorted = isLong
    ? offered
    : offered.toSorted((a, b) => Number(a.action === 'filter') - Number(b.action === 'filter'));

  const has = (action: string): boolean => offered.some((each) => each.action === action);
  const move =
    has('left') && !isLong
      ? keysFor(state, 'left', 'down', 'up', 'right')
      : keysFor(state, 'down', 'up');

  return [...sorted.flatMap(hintOf), ...(has('down') ? [[move, 'move'] as const] : [])];
}

/**
 * An election is over before the user has seen it. The key that plays it takes the place of the
 * most obvious hint.
 */
function withReplayHint(state: State, hints: readonly Hint[]): readonly Hint[] {
  if (
    state.view !== homeOf(state) ||
    state.moment !== null ||
    state.debug !== null ||
    state.lesson !== null
  ) {
    return hints;
  }

  const led = state.metrics.phases.filter(({ term }) => term > 0);
  const elected = led.find(({ term }) => term === led.at(-1)?.term);
  if (elected === undefined || elected === led[0] || state.wall - elected.at > REPLAY_HINT_MS) {
    return hints;
  }

  const key = findPlayKey(state);
  const hint: Hint =
    key === null ? [keysFor(state, 'election-back'), 'last election'] : [key, 'play election'];
  return [hint, ...hints.filter(([, text]) => text !== OPEN.hint)];
}

/**
 * The hints for a lesson, for time travel and for a read-only console come before those of the
 * view.
 */
function leadingHints(state: State): readonly Hint[] {
  const all = registry.get(state).docks.flatMap((dock) => dock.hints(state));
  if (state.moment !== null) return [...all, ...travelHints(state)];
  if (state.debug !== null && viewOf(state).isStart?.(state) !== true) {
    all.push(...debugHints(state.keymap));
  }
  if (!state.writable && !state.replay && state.torture === null) {
    all.push([keysFor(state, 'write'), 'allow changes']);
  }
  return all;
}

function travelHints(state: State): readonly Hint[] {
  const key = findPlayKey(state);
  const isAtStep = state.moment?.election !== undefined;
  const action = isAtStep && !hasNextStep(state.moment) ? 'play again' : 'play';
  const play: Hint[] =
    key === null ? [] : [[key, playback.get(state).isPlaying ? 'pause' : action]];
  const live: Hint[] = state.replay ? [] : [['Esc', 'live']];
  const moves = keysFor(state, 'event-back', 'event-on');
  const elections: Hint = [keysFor(state, 'election-back', 'election-on'), 'election'];
  if (isAtStep) return [...play, [moves, 'step'], ...live, elections];

  return [
    [moves, 'event'],
    elections,
    ...play,
    ...live,
    [keysFor(state, 'time-back', 'time-on'), 'second'],
  ];
}

function hintOf({ hint, keys }: KeyBinding): readonly Hint[] {
  return hint === null || keys[0] === undefined ? [] : [[keyLabel(keys[0]), hint]];
}

function renderHints(
  pairs: readonly Hint[],
  fixed: readonly Hint[],
  width: number,
  glyphs: Glyphs,
): Row {
  const needs = ([key, text]: Hint): number => key.length + measureTextWidth(text) + 3;
  const drawn = ([key, text]: Hint): Row => [span(` ${key}`, 'key'), dim(` ${text} `)];
  let room = width - fixed.reduce((sum, hint) => sum + needs(hint), 0);
  const shown: Hint[] = [];
  for (const hint of pairs) {
    if (needs(hint) > room || shown.length + fixed.length === MAX_HINTS) break;
    shown.push(hint);
    room -= needs(hint);
  }
  return truncateRow([...shown.flatMap(drawn), ...fixed.flatMap(drawn)], width, glyphs.ellipsis);
}
