/**
 * Applies the user's key bindings. The error for a conflict names the action that already uses the
 * key.
 */

import { FIXED_ACTIONS, type KeyBinding, type Keymap, keyLabel } from '../input/keymap.ts';
import { DEFAULT_KEYMAP, VIEWS } from '../panes/all.ts';

/**
 * The keys that the user has chosen, by name of the console's action; keys are written as typed:
 * `z,Ctrl-X`.
 */
export type KeyBindingPreferences = ReadonlyMap<string, string>;

export class KeyBindingError extends Error {
  override readonly name = 'KeyProblem';
  readonly next: string;

  constructor(message: string, next: string) {
    super(message);
    this.next = next;
  }
}

/**
 * Key combinations that cannot be bound to an action, each with the key for which a terminal sends
 * the same bytes.
 */
const SAME: Readonly<Record<string, string>> = {
  'ctrl-h': 'Backspace',
  'ctrl-i': 'Tab',
  'ctrl-j': 'Enter',
  'ctrl-m': 'Enter',
  'ctrl-[': 'Esc',
};
const NAMED = [
  'space',
  'enter',
  'tab',
  'shift-tab',
  'up',
  'down',
  'left',
  'right',
  'home',
  'end',
  'page-up',
  'page-down',
  'delete',
];
const ALSO: Readonly<Record<string, string>> = {
  comma: ',',
  pgup: 'page-up',
  pgdn: 'page-down',
  del: 'delete',
  esc: 'escape',
};
/**
 * Keys that cannot be bound to another action, each with the reason: they do the same in every
 * menu, question and prompt.
 */
const RESERVED: Readonly<Record<string, string>> = {
  escape: 'it closes what is open',
  'ctrl-c': 'it interrupts',
  'ctrl-z': 'it puts the console into the background',
};
export const MAX_KEYS = 6;

export const REBINDABLE_ACTIONS: readonly string[] = DEFAULT_KEYMAP.map(
  ({ action }) => action,
).filter((action) => !FIXED_ACTIONS.includes(action));

/**
 * Parses key bindings such as `Ctrl-S,s` into key names; `none` means no key. Throws
 * KeyBindingError.
 */
export function parseKeys(text: string): readonly string[] {
  if (text === 'none') return [];
  const keys = text === ',' ? [','] : text.split(',').map((part) => parseKey(part.trim()));
  if (keys.length > MAX_KEYS) {
    throw new KeyBindingError(`at most ${MAX_KEYS} keys for one action`, 'leave some out');
  }
  return [...new Set(keys)];
}

function parseKey(text: string): string {
  const lower = text.toLowerCase();
  const name = ALSO[lower] ?? (NAMED.includes(lower) ? lower : null);
  const [letter = ''] = [...text];
  if (name !== null) return checkKey(name, text);
  if (text === letter && text !== '' && !/[\p{C}\p{Z}\p{M}]/u.test(text)) return text;
  if (/^(?:ctrl|alt)-\S$/.test(lower)) return checkKey(lower, text);
  if (/^(?:ctrl-|alt-|shift-)*f\d+$/.test(lower)) {
    throw new KeyBindingError(`"${text}" cannot be used: terminals disagree on what it sends`, HOW);
  }
  throw new KeyBindingError(`there is no key "${text}"`, HOW);
}

const HOW =
  'a character, Space, Enter, Tab, PgUp, Home, Ctrl-X or Alt-X; several with commas between them; the comma itself is "comma"';

function checkKey(name: string, text: string): string {
  const same = SAME[name];
  if (same !== undefined) {
    throw new KeyBindingError(`"${text}" cannot be used: terminals send it as ${same}`, HOW);
  }
  const reserved = RESERVED[name];
  if (reserved !== undefined) {
    throw new KeyBindingError(`"${text}" cannot be used: ${reserved}`, HOW);
  }
  return name;
}

/** Throws KeyBindingError if another action has one of the keys in the same view. */
function rebind(keymap: Keymap, action: string, keys: readonly string[]): Keymap {
  const wanted = keymap.find((binding) => binding.action === action);
  if (wanted === undefined) {
    throw new KeyBindingError(`there is no action "${action}"`, 'config keys lists them');
  }
  if (FIXED_ACTIONS.includes(wanted.action)) {
    throw new KeyBindingError(
      `the keys of "${action}" cannot be changed`,
      'config keys lists those that can change',
    );
  }

  for (const key of keys) {
    const other = keymap.find(
      (binding) => binding !== wanted && binding.keys.includes(key) && overlaps(binding, wanted),
    );
    if (other !== undefined) {
      const where = other.views === null ? 'everywhere' : `in ${titles(other)}`;
      throw new KeyBindingError(
        `${keyLabel(key)} is already bound to "${other.action}" ${where} (${other.summary.replace(/\.$/, '')})`,
        `give that action another key first: config keys.${other.action} KEY, or none`,
      );
    }
  }

  return keymap.map((binding) => (binding === wanted ? { ...binding, keys } : binding));
}

const overlaps = (a: KeyBinding, b: KeyBinding): boolean =>
  a.views === null || b.views === null || a.views.some((view) => b.views?.includes(view));

function titles({ views }: KeyBinding): string {
  return VIEWS.filter(({ id }) => views?.includes(id))
    .map(({ title }) => title)
    .join(', ');
}

export function listKeyBindings(keymap: Keymap): readonly (readonly [string, string, string])[] {
  return keymap
    .filter(({ action }) => !FIXED_ACTIONS.includes(action))
    .map(({ action, keys, summary }) => [
      `keys.${action}`,
      keys.length === 0 ? 'none' : keys.map(formatKeyForConfig).join(','),
      summary,
    ]);
}

export const formatKeyForConfig = (key: string): string => (key === ',' ? 'comma' : keyLabel(key));
/**
 * The user's keys win: a default that one of them takes is dropped. Invalid choices are skipped and
 * reported, since a bad preference must not keep the console from opening.
 */
export function buildKeymap(choices: KeyBindingPreferences): {
  readonly keymap: Keymap;
  readonly problems: readonly string[];
} {
  const problems: string[] = [];
  const applied = new Set<string>();
  let selected: Keymap = DEFAULT_KEYMAP.map((binding) => ({ ...binding, keys: [] }));
  for (const [action, keys] of choices) {
    try {
      selected = rebind(selected, action, parseKeys(keys));
      applied.add(action);
    } catch (error) {
      if (!(error instanceof KeyBindingError)) throw error;
      problems.push(`keys.${action} is ignored: ${error.message}.`);
    }
  }

  const keymap = DEFAULT_KEYMAP.map((usual, i): KeyBinding => {
    const isFree = (key: string): boolean =>
      !selected.some((other) => other.keys.includes(key) && overlaps(other, usual));
    if (applied.has(usual.action)) return { ...usual, keys: selected[i]?.keys ?? [], isOwn: true };
    return { ...usual, keys: usual.keys.filter(isFree) };
  });

  return { keymap, problems };
}

/**
 * Checks one more choice, and returns a sentence for each action that loses its last key to it.
 * Throws KeyBindingError if the user has chosen one of the keys for another action.
 */
export function checkChoice(
  choices: KeyBindingPreferences,
  action: string,
  text: string,
): readonly string[] {
  const others = new Map([...choices].filter(([each]) => each !== action));
  const before = buildKeymap(others).keymap;
  rebind(
    before.map((each) => (others.has(each.action) ? each : { ...each, keys: [] })),
    action,
    parseKeys(text),
  );

  return buildKeymap(new Map([...others, [action, text]]))
    .keymap.filter(
      (each, i) => each.action !== action && each.keys.length === 0 && before[i]?.keys.length !== 0,
    )
    .map(
      (each) =>
        `"${each.action}" has no key now. To give it one: raftkv-tui config keys.${each.action} KEY`,
    );
}
