import { measureTextWidth, sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { createTextSpan, type TerminalRow, truncateRowToWidth } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { listEditHints } from '../edit/edit-view.ts';
import type { ConsoleAction } from '../input/console-action.ts';
import type { KeyBinding } from '../input/key-binding.ts';
import { formatKeyboardKeyLabel, keyBindingsForView, keyboardKeyLabelForAction } from '../input/keymap.ts';
import { keyBindingsForLessonPage } from '../input/lesson-keys.ts';
import { memoizeRenderingByStateFields } from '../state/memoize.ts';
import type { ConsoleState } from '../state/state.ts';
import { debugHints } from '../trace/debug-chrome.ts';
import { NOTICE_STYLES } from './chrome.ts';

/** Draws hints for the keys that work in the current view, the most useful first. The help (`?`) lists all keys. */
export const renderKeyHints = (state: ConsoleState, width: number, glyphs: TerminalGlyphs): TerminalRow =>
  drawHints(state, state.status.faults.length === 0, state.view === 'keys' && state.leases.isOpen, width, glyphs);

const HINTED = ['overlay', 'view', 'moment', 'writable', 'keymap', 'capabilities', 'replay', 'torture', 'lesson'] as const;
type Hinted = Pick<ConsoleState, (typeof HINTED)[number]>;

const drawHints = memoizeRenderingByStateFields(
  HINTED,
  (state, noFaults: boolean, showsLeases: boolean, width: number, glyphs: TerminalGlyphs): TerminalRow => {
    const { overlay } = state;
    if (overlay?.type === 'command' && overlay.prompt.preview !== null) {
      const { text, severity } = overlay.prompt.preview;
      return truncateRowToWidth(
        [createTextSpan(` ${sanitizeUntrustedText(text, width)}`, severity === 'info' ? 'dim' : NOTICE_STYLES[severity])],
        width,
        glyphs.ellipsis,
      );
    }
    const fixed =
      overlay === null && state.view !== 'shell'
        ? state.keymap.filter(({ action }) => ALWAYS.includes(action)).flatMap(hintOf)
        : [];
    return hints(showsLeases && overlay === null ? leaseHints(state) : hintsOf(state, noFaults), fixed, width, glyphs);
  },
);

function hintsOf(state: Hinted, noFaults: boolean): readonly Hint[] {
  switch (state.overlay?.type) {
    case 'command':
      return [
        ['Enter', 'run'],
        ['Tab', 'complete'],
        ['Up', 'history'],
        ['Ctrl-R', 'search'],
        ['Esc', 'close'],
      ];
    case 'filter':
      return [
        ['Enter', 'apply'],
        ['Esc', 'cancel'],
      ];
    case 'menu':
      return [
        ['letter', 'choose'],
        ['j k', 'move'],
        ['Enter', 'choose'],
        ['Esc', 'close'],
      ];
    case 'confirm':
      return state.overlay.expected === null
        ? [
            ['y', 'yes'],
            ['n', 'no (or Enter, Esc)'],
          ]
        : [
            ['Enter', 'confirm'],
            ['Esc', 'cancel'],
          ];
    case 'findings':
      return FINDINGS_HINTS;
    case 'help':
      return HELP_HINTS;
    case 'edit':
      return listEditHints(state.overlay);
    case 'value':
      return versionHints(state);
    case 'tree':
      return TREE_HINTS;
    case 'output':
    case 'node':
      return PAGE_HINTS;
    case 'event':
      return [['any key', 'close']];
    default:
      return viewHints(state, noFaults);
  }
}

const PAGE_HINTS: readonly Hint[] = [
  ['j k', 'scroll'],
  ['Esc', 'close'],
];

const FINDINGS_HINTS: readonly Hint[] = [
  ['Enter', 'remedy to the prompt'],
  ['j k', 'move'],
  ['Esc', 'close'],
];

const HELP_HINTS: readonly Hint[] = [
  ['Enter', 'run'],
  ['/', 'filter'],
  ['j k', 'move'],
  ['Esc', 'close'],
];

const TREE_HINTS: readonly Hint[] = [
  ['Enter', 'open'],
  ['h', 'up'],
  ['Space', 'list these keys'],
  ['j k', 'move'],
  ['Esc', 'close'],
];

function versionHints({ keymap, moment, writable }: Hinted): readonly Hint[] {
  const changes: readonly Hint[] = [
    [keyboardKeyLabelForAction(keymap, 'restore-version'), 'restore'],
    [keyboardKeyLabelForAction(keymap, 'edit-key'), 'edit'],
    [keyboardKeyLabelForAction(keymap, 'edit-in-editor'), 'editor'],
  ];
  return [['j k', 'versions'], ...(moment === null && writable ? changes : []), ['PgDn', 'scroll'], ['Esc', 'close']];
}

function viewHints(state: Hinted, noFaults: boolean): readonly Hint[] {
  if (state.view === 'shell') {
    return [
      ['Enter', 'run'],
      ['Esc', 'leave'],
      ['Tab', 'complete'],
      ['Up', 'history'],
      ['Ctrl-R', 'search'],
      ['PgUp', 'scroll'],
    ];
  }
  const onlyLooks = state.moment === null && !state.writable;
  const useless: readonly ConsoleAction[] =
    state.moment !== null ? CHANGING : onlyLooks ? BREAKING : noFaults ? ['undo', 'heal-all', 'heal-one'] : [];
  const offersTraffic = noFaults && state.view === 'overview' && state.lesson === null && !state.capabilities.has('virtual-time');
  const useful = keyBindingsForView(state.keymap, state.view, state.capabilities).filter(
    ({ action }) => !useless.includes(action) && !ALWAYS.includes(action) && (action !== 'traffic' || offersTraffic),
  );
  // Whether the view has a list that is usually long. Only there does the hint for the filter key keep its place; elsewhere it
  // comes last.
  const isLong = state.view === 'keys' || state.view === 'events' || state.view === 'messages';
  const shown = isLong ? useful : useful.toSorted((a, b) => Number(a.action === 'filter') - Number(b.action === 'filter'));
  const keys = (...actions: readonly ConsoleAction[]): string =>
    actions.map((action) => keyboardKeyLabelForAction(state.keymap, action)).join(' ');
  const sideways = state.view === 'links' || state.view === 'log';
  const move: Hint = [sideways ? keys('left', 'down', 'up', 'right') : keys('down', 'up'), 'move'];
  const travel: readonly Hint[] =
    state.moment === null
      ? state.capabilities.has('virtual-time')
        ? debugHints(state.keymap)
        : []
      : [
          [keys('event-back', 'event-on'), 'event'],
          [keys('election-back', 'election-on'), 'election'],
          [keys('time-back', 'time-on'), 'second'],
          ...(state.replay ? [] : [['Esc', 'live'] as const]),
        ];
  const moves = shown.some(({ action }) => action === 'down');
  const opens: readonly Hint[] = onlyLooks && !state.replay && state.torture === null ? [[keys('write'), 'allow changes']] : [];
  if (state.view !== 'log')
    return [...lessonHints(state), ...travel, ...opens, ...shown.flatMap(hintOf), ...(moves ? [move] : [])];
  // The hint for the keys that jump to the next term. In the log view, the hints for moving and for `why` come before all others.
  const term: Hint = [keys('term-before', 'term-after'), 'term'];
  const why = shown.filter(({ action }) => action === 'why');
  const others = shown.filter(({ action }) => action !== 'term-after' && action !== 'why');
  return [...lessonHints(state), ...travel, ...opens, move, term, ...[...why, ...others].flatMap(hintOf)];
}

function leaseHints(state: Hinted): readonly Hint[] {
  const key = (action: ConsoleAction): string => keyboardKeyLabelForAction(state.keymap, action);
  const revoke: readonly Hint[] = state.writable && state.moment === null ? [[key('delete-key'), 'revoke']] : [];
  return [[key('open'), 'keys'], [key('filter'), 'filter'], ...revoke, ['Esc', 'close'], [`${key('down')} ${key('up')}`, 'move']];
}

function lessonHints({ lesson }: Hinted): readonly Hint[] {
  if (lesson === null) return [];
  const { kind, past, language, choices } = lesson.shown;
  return keyBindingsForLessonPage(kind, past, choices.length).map(({ key, hint }): Hint => [key, hint[language]]);
}

/** Actions of the console's keys that change the cluster. A read-only console does not allow them. */
const BREAKING: readonly ConsoleAction[] = [
  'traffic',
  'fault-menu',
  'restart',
  'undo',
  'heal-all',
  'heal-one',
  'cut-link',
  'slow-link',
  'new-key',
  'edit-key',
  'delete-key',
];

/** Actions of the console's keys that are unavailable while a past moment is displayed. */
const CHANGING: readonly ConsoleAction[] = [...BREAKING, 'mark', 'detach', 'freeze'];

type Hint = readonly [string, string];

/** Actions whose key hints the footer always shows, at its end. */
const ALWAYS: readonly ConsoleAction[] = ['command', 'help', 'quit'];

function hintOf({ hint, keys }: KeyBinding): readonly Hint[] {
  return hint === null || keys[0] === undefined ? [] : [[formatKeyboardKeyLabel(keys[0]), hint]];
}

function hints(pairs: readonly Hint[], fixed: readonly Hint[], width: number, glyphs: TerminalGlyphs): TerminalRow {
  const needs = ([key, text]: Hint): number => key.length + measureTextWidth(text) + 3;
  const drawn = ([key, text]: Hint): TerminalRow => [createTextSpan(` ${key}`, 'key'), createTextSpan(` ${text} `, 'dim')];
  let room = width - fixed.reduce((sum, hint) => sum + needs(hint), 0);
  const shown: Hint[] = [];
  for (const [i, hint] of pairs.entries()) {
    const reserve = i === pairs.length - 1 ? 0 : 2;
    if (needs(hint) > room - reserve) break;
    shown.push(hint);
    room -= needs(hint);
  }
  const more: TerminalRow = shown.length < pairs.length ? [createTextSpan(` ${glyphs.ellipsis}`, 'dim')] : [];
  return truncateRowToWidth([...shown.flatMap(drawn), ...more, ...fixed.flatMap(drawn)], width, glyphs.ellipsis);
}
