/** The keys of all actions as data, with the user's changes applied, and the names of keys. */
import type { DriverCapability } from '../../cluster/driver.ts';

export interface KeyBinding {
  readonly action: string;
  /** Named as `keyName` returns them. Hints show the first. */
  readonly keys: readonly string[];
  /** One or two words for the footer. */
  readonly hint: string | null;
  /** One sentence for the help and the manual. */
  readonly summary: string;
  /** The texts that replace the usual ones in virtual time, where the key has no hint. */
  readonly inVirtualTime?: { readonly label?: string; readonly summary: string };
  /** Null for all views. */
  readonly views: readonly string[] | null;
  readonly needs?: DriverCapability;
  /** The user has chosen the keys. They override all defaults, even in menus and lessons. */
  readonly isOwn?: true;
}

export type Keymap = readonly KeyBinding[];

/** Actions whose keys cannot be changed, because menus, questions and prompts rely on them. */
export const FIXED_ACTIONS: readonly string[] = ['interrupt', 'suspend', 'back'];

export function bindingsIn(
  keymap: Keymap,
  view: string,
  capabilities: ReadonlySet<DriverCapability>,
): readonly KeyBinding[] {
  return keymap.filter(
    ({ views, needs }) =>
      (views === null || views.includes(view)) && (needs === undefined || capabilities.has(needs)),
  );
}

const SHOWN: Readonly<Record<string, string>> = {
  space: 'Space',
  enter: 'Enter',
  escape: 'Esc',
  tab: 'Tab',
  'shift-tab': 'Shift-Tab',
  up: 'Up',
  down: 'Down',
  left: 'Left',
  right: 'Right',
  home: 'Home',
  end: 'End',
  'page-up': 'PgUp',
  'page-down': 'PgDn',
  delete: 'Del',
};

export function keyFor(keymap: Keymap, action: string): string {
  const key = keymap.find((binding) => binding.action === action)?.keys[0];
  return key === undefined ? '(no key)' : keyLabel(key);
}

/** Formats a key's name from the key map for display: `Ctrl-C`, `Space`, `j`. */
export function keyLabel(name: string): string {
  const [, held, letter] = /^(ctrl|alt)-(.)$/.exec(name) ?? [];
  if (letter === undefined) return SHOWN[name] ?? name;
  return `${held === 'ctrl' ? 'Ctrl' : 'Alt'}-${letter.toUpperCase()}`;
}
