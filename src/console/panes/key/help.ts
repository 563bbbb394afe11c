/** The help's entries for the keys of an open key. Most are fixed, so the key map lacks them. */

import { describeCopyKey, withoutOwnKeys } from '../../actions/page-help.ts';
import { type Keymap, keyFor } from '../../input/keymap.ts';
import type { HelpEntry, PageKey } from '../../state/pane.ts';
import { notify, type State } from '../../state/state.ts';

type Entry = readonly [keys: string, label: string, summary: string];

const listKeys = (keymap: Keymap): readonly Entry[] => [
  [
    `${keyFor(keymap, 'down')} ${keyFor(keymap, 'up')}`,
    'scroll a row',
    'Scroll an open key, a preview or a long answer by one row.',
  ],
  ['f b', 'turn the page', 'Go a page down or up in a text; Space goes down too.'],
  ['d u', 'half a page', 'Go half a page down or up in a text.'],
  [
    'n N',
    'change or match',
    'Go to the next or previous change or match; in your own edit, Ctrl-G.',
  ],
  [
    `${keyFor(keymap, 'left')} ${keyFor(keymap, 'right')}`,
    'older, newer',
    'Choose an older or a newer version of an open key, as Left and Right do.',
  ],
  ['v', 'list versions', 'Show or hide the table of versions, and when the open key was created.'],
];

export function listOpenKeyKeys(state: State): readonly PageKey[] {
  const { keymap } = state;
  return [
    [`${keyFor(keymap, 'left')} ${keyFor(keymap, 'right')}`, 'Choose an older or a newer version.'],
    ...withoutOwnKeys(state, [['v', 'Show or hide the table of versions.']]),
    [keyFor(keymap, 'edit-key'), 'Edit the current value.'],
    [keyFor(keymap, 'edit-in-editor'), 'Edit it in $VISUAL or $EDITOR.'],
    [keyFor(keymap, 'restore-version'), 'Preview the restore of the chosen version.'],
    describeCopyKey(state, 'the chosen version'),
    ['Enter', 'Scroll down by a row.'],
  ];
}

/** Only the cheat sheet of Keys has room for them. Elsewhere, they come before the commands. */
export const listTextHelp = ({ view, keymap }: State): readonly HelpEntry[] =>
  listKeys(keymap).map(([keys, label, summary]) => ({
    group: 'in an open key',
    left: keys,
    right: summary,
    ...(view === 'keys' && { place: 'keys', short: { keys, label } }),
    run: (state) => notify(state, 'This works in an open key. In Keys, Enter opens one.'),
  }));
