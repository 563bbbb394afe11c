/** What a page of text says about its keys. */

import { keyFor, keyLabel } from '../input/keymap.ts';
import { overlayOf, type PageKey, show } from '../state/pane.ts';
import { notify, type State } from '../state/state.ts';
import { ownActionOf } from './keys.ts';
import { moveHint } from './list.ts';

/** Null unless a page of text is open. */
export function openPageHelp(state: State): State | null {
  const own = state.overlay && overlayOf(state)?.listKeys?.(state, state.overlay);
  return own ? show(state, 'pageHelp', { keys: [...own, ...listKeysOfLess(state, own)] }) : null;
}

function listKeysOfLess(state: State, own: readonly PageKey[]): readonly PageKey[] {
  const takesSpace = own.some(([keys]) => keys === 'Space');
  const keys: readonly PageKey[] = [
    ['f b', takesSpace ? 'Go a page down or up.' : 'Go a page down or up; Space goes down too.'],
    ['d u', 'Go half a page down or up.'],
    ['< >', 'Go to the beginning or the end.'],
    ['/ ?', 'Search forward or backward.'],
    ['n N', 'Go to the next or the previous match or change.'],
    ['Esc q', 'Close the page. The keys for views and faults then work again.'],
  ];
  return [[moveHint(state)[0], 'Scroll by a row.'], ...withoutOwnKeys(state, keys)];
}

/** Leaves out the fixed keys to which the user has given another action. */
export const withoutOwnKeys = (state: State, entries: readonly PageKey[]): readonly PageKey[] =>
  entries.flatMap(([keys, summary]): readonly PageKey[] => {
    const free = keys.split(' ').filter((key) => ownActionOf(state, key) === undefined);
    return free.length === 0 ? [] : [[free.join(' '), summary]];
  });

export const describeCopyKey = ({ keymap }: State, what: string): PageKey => [
  keyFor(keymap, 'copy'),
  `Copy ${what}.`,
];

export const explainIdleKey = (state: State, name: string): State =>
  notify(state, `${keyLabel(name)} does nothing here. Esc closes the page.`);
