/**
 * Entries of the console's help (`?`): keys of this view, keys of all views, and every command, from the same data as the
 * dispatch.
 */

import fuzzysort from 'fuzzysort';
import { formatCommandUsage } from '../../ops/commands/parse-arguments.ts';
import { listAvailableCommands } from '../../ops/commands/registry.ts';
import { LESSON_FAQ_ENTRIES } from '../../ops/explain/lesson-topics.ts';
import type { ConsoleState } from '../state/state.ts';
import type { ConsoleAction } from './console-action.ts';
import { formatKeyboardKeyLabel, keyBindingsForView } from './keymap.ts';
import { keyBindingsForLessonPage } from './lesson-keys.ts';

export type ConsoleHelpEntry = { readonly group: string; readonly left: string; readonly right: string } & (
  | { readonly type: 'key'; readonly action: ConsoleAction }
  /** A command in the help. `runs`: choosing it runs `line` at once, since nothing is left to type. */
  | { readonly type: 'command'; readonly line: string; readonly runs?: boolean }
  /** A key in the help that works only during a lesson. */
  | { readonly type: 'lesson'; readonly key: string }
);

/**
 * Lists the help entries that match `filter`. `palette`: commands come first, best match on top, and letters of the
 * filter may be scattered in the name.
 */
export function listConsoleHelpEntries(state: ConsoleState, filter: string, palette = false): readonly ConsoleHelpEntry[] {
  const bindings = keyBindingsForView(state.keymap, state.view, state.capabilities);
  const keys = [...bindings.filter(({ views }) => views !== null), ...bindings.filter(({ views }) => views === null)].map(
    (binding): ConsoleHelpEntry => ({
      type: 'key',
      group: binding.views === null ? 'everywhere' : 'in this view',
      left: binding.keys.map(formatKeyboardKeyLabel).join(' '),
      right: binding.summary,
      action: binding.action,
    }),
  );
  const commands = listAvailableCommands('console', state.capabilities).map(
    (spec): ConsoleHelpEntry => ({
      type: 'command',
      group: `commands: ${spec.group}`,
      left: `:${formatCommandUsage({ ...spec, flags: {} })}`,
      right: spec.summary,
      line: spec.params.length === 0 ? spec.name : `${spec.name} `,
    }),
  );
  if (palette) return ranked([...commands, ...keys], filter);
  const wanted = filter.trim().toLowerCase();
  const textOf = ({ left, right, group }: ConsoleHelpEntry): string => `${left} ${right} ${group}`.toLowerCase();
  const all = [
    ...lessonEntries(state),
    ...debuggerEntries(state, true),
    ...keys,
    ...debuggerEntries(state, false),
    ...commands,
    ...questionEntries(state),
  ];
  const found = all.filter((entry) => wanted.split(/\s+/).every((word) => textOf(entry).includes(word)));
  // Help entries that contain the search words side by side come before the other matches.
  const isPhrase = (entry: ConsoleHelpEntry): number => Number(textOf(entry).includes(wanted));
  return found.toSorted((a, b) => isPhrase(b) - isPhrase(a));
}

/** The way to the debugger. The Messages view lists it first, other views after their keys. */
function debuggerEntries({ debug, view }: ConsoleState, isFirst: boolean): readonly ConsoleHelpEntry[] {
  if (debug !== null || isFirst !== (view === 'messages')) return [];
  const right = 'Step through the messages of a virtual cluster, drop or hold them, and step back.';
  return [{ type: 'command', group: 'in another terminal', left: 'raftkv-tui debug', right, line: 'debug', runs: true }];
}

/** Help entries with learners' questions. Choosing one opens the lesson that answers it. */
function questionEntries({ replay, torture }: ConsoleState): readonly ConsoleHelpEntry[] {
  if (replay || torture !== null) return [];
  return LESSON_FAQ_ENTRIES.map(({ lesson, question }) => ({
    type: 'command',
    group: 'questions, and the lessons that answer them',
    left: `:lesson ${lesson}`,
    right: question.en,
    line: `lesson ${lesson}`,
    runs: true,
  }));
}

/** Help entries for the keys of the running lesson. They come before the keys of the view. */
function lessonEntries({ lesson, view }: ConsoleState): readonly ConsoleHelpEntry[] {
  if (lesson === null || view === 'shell') return [];
  const { kind, past } = lesson.shown;
  return keyBindingsForLessonPage(kind, past).map(({ key, summary }) => ({
    type: 'lesson',
    group: 'in this lesson',
    left: key,
    right: summary,
    key: key.length === 1 ? key : key.toLowerCase(),
  }));
}

/** Returns the entries that match the typed text, the best first. Matches in the name come before matches in the summary. */
function ranked(entries: readonly ConsoleHelpEntry[], filter: string): readonly ConsoleHelpEntry[] {
  if (filter.trim() === '') return entries;
  const byName = fuzzysort.go(filter, entries, {
    key: ({ left }) => left.replace(/^:/, ''),
    threshold: 0,
    limit: entries.length,
  });
  // A summary must contain the text itself, since most sentences have any few letters in order.
  const bySummary = entries.filter(({ right }) => right.toLowerCase().includes(filter.trim().toLowerCase()));
  return [...new Set([...byName.map(({ obj }) => obj), ...bySummary])];
}
