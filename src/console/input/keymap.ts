/** Every key of every view, as data: the footer, the help, the documentation and the dispatch read this one list. */
import type { ClusterDriverCapability } from '../../ops/cluster/driver.ts';
import { CONSOLE_VIEWS, type ConsoleViewId } from '../state/screen.ts';
import { TRACE_BINDINGS } from '../trace/trace-keys.ts';
import type { ConsoleAction } from './console-action.ts';
import type { KeyBinding } from './key-binding.ts';

const NODE_VIEWS: readonly ConsoleViewId[] = ['overview', 'log'];
/** Views of the console that can show a past moment: all except the shell. */
const TIMELINE: readonly ConsoleViewId[] = CONSOLE_VIEWS.map(({ id }) => id).filter((id) => id !== 'shell');
const LISTS: readonly ConsoleViewId[] = ['overview', 'log', 'links', 'keys', 'events', 'faults', 'messages'];
const FAULT_VIEWS: readonly ConsoleViewId[] = [...NODE_VIEWS, 'messages'];

const VIEW_BINDINGS: readonly KeyBinding[] = CONSOLE_VIEWS.map(({ id, key, title }) => ({
  action: `view-${id}`,
  keys: [key],
  hint: null,
  summary: `Open the view ${title}${id === 'messages' ? '; raftkv-tui debug steps through them' : ''}.`,
  views: null,
  ...(id === 'messages' && { yields: true }),
}));

const WORKING: readonly KeyBinding[] = [
  {
    action: 'traffic',
    keys: ['t'],
    hint: 'traffic',
    summary: 'Start or stop background traffic.',
    views: TIMELINE.filter((id) => id !== 'keys' && id !== 'messages'),
    yields: true,
  },
  { action: 'traffic-faster', keys: [')'], hint: null, summary: 'Raise the rate of the traffic.', views: TIMELINE, yields: true },
  { action: 'traffic-slower', keys: ['('], hint: null, summary: 'Lower the rate of the traffic.', views: TIMELINE, yields: true },
  {
    action: 'fault-menu',
    keys: ['f'],
    hint: 'fault',
    summary: 'Open the fault menu for the selected nodes, else for the node under the cursor.',
    views: FAULT_VIEWS,
  },
  {
    action: 'cut-link',
    keys: ['space'],
    hint: 'cut/heal',
    summary: 'Cut the link under the cursor in one direction, or heal it.',
    views: ['links'],
    needs: 'link-faults',
  },
  {
    action: 'link-slower',
    keys: ['+'],
    hint: null,
    summary: 'Increase the delay of the link under the cursor by 10 ms (from 100 ms by 50, from 1 s by 500).',
    views: ['links'],
    needs: 'link-faults',
  },
  {
    action: 'link-quicker',
    keys: ['-'],
    hint: null,
    summary: 'Decrease the delay of the link by the same step.',
    views: ['links'],
    needs: 'link-faults',
  },
  {
    action: 'link-loss',
    keys: ['%'],
    hint: null,
    summary: 'Drop 10 % more of the messages on the link under the cursor; after 90 % none.',
    views: ['links'],
    needs: 'link-faults',
  },
  {
    action: 'slow-link',
    keys: ['=', 's'],
    hint: null,
    summary: 'Type exact values for the link under the cursor: opens the command line.',
    views: ['links'],
    needs: 'link-faults',
  },
  {
    action: 'link-reset',
    keys: ['0'],
    hint: null,
    summary: 'Remove all faults from the link under the cursor.',
    views: ['links'],
    needs: 'link-faults',
  },
  { action: 'heal-one', keys: ['enter', 'x'], hint: 'heal', summary: 'End the fault under the cursor.', views: ['faults'] },
  {
    action: 'mark',
    keys: ['space'],
    hint: 'select',
    summary: 'Select or deselect the node under the cursor.',
    views: NODE_VIEWS,
  },
  {
    action: 'open',
    keys: ['enter'],
    hint: 'open',
    summary: 'Show all details of the node, key, event or message under the cursor, or of the checks.',
    views: ['overview', 'log', 'keys', 'events', 'checks', 'messages'],
  },
  {
    action: 'filter',
    keys: ['/'],
    hint: 'filter',
    summary: 'Filter the list: keys by prefix, all others by words. !word excludes.',
    views: ['overview', 'log', 'links', 'keys', 'events', 'faults', 'checks', 'messages'],
  },
  {
    action: 'search-keys',
    keys: ['s'],
    hint: 'search',
    summary: 'Search within the names of the keys below the prefix, by words. !word excludes.',
    views: ['keys'],
    yields: true,
  },
  { action: 'new-key', keys: ['n'], hint: 'new', summary: 'Add a key: opens the command line with put.', views: ['keys'] },
  {
    action: 'edit-key',
    keys: ['e'],
    hint: 'edit',
    summary: 'Edit the value under the cursor. It is saved only if no other client has changed the key.',
    views: ['keys'],
  },
  {
    action: 'edit-in-editor',
    keys: ['E'],
    hint: null,
    summary: 'Edit the value in $VISUAL or $EDITOR.',
    views: ['keys'],
    yields: true,
  },
  {
    action: 'restore-version',
    keys: ['r'],
    hint: null,
    summary: 'In an open key: write the selected old version as a new one.',
    views: ['keys'],
    yields: true,
  },
  {
    action: 'delete-key',
    keys: ['x'],
    hint: 'delete',
    summary: 'Delete the key under the cursor: opens the command line with its del. In the lease list: revoke the lease.',
    views: ['keys'],
  },
  {
    action: 'key-usage',
    keys: ['t'],
    hint: 'tree',
    summary: 'Open the tree of keys below the filter, with the keys, bytes and writers of each prefix.',
    views: ['keys'],
  },
  {
    action: 'leases',
    keys: ['L'],
    hint: 'leases',
    summary: 'Show the leases with the time left, and the locks with their owners and those that wait.',
    views: ['keys'],
  },
  {
    action: 'why',
    keys: ['w'],
    hint: 'why',
    summary: 'Explain the node, entry or event under the cursor: what it waits for and what led to it.',
    views: ['overview', 'log', 'events'],
  },
  {
    action: 'copy',
    keys: ['y'],
    hint: null,
    summary: 'Copy the value, event, entry, command or address under the cursor (OSC 52).',
    views: LISTS.filter((view) => view !== 'messages'),
  },
  { action: 'mark-all', keys: ['a'], hint: null, summary: 'Select all nodes, or none.', views: NODE_VIEWS },
  {
    action: 'undo',
    keys: ['u'],
    hint: 'undo',
    summary: 'End the latest fault; a changed link goes back one step.',
    views: TIMELINE,
  },
  { action: 'heal-all', keys: ['H'], hint: 'heal all', summary: 'End all faults.', views: TIMELINE },
  {
    action: 'restart',
    keys: ['R'],
    hint: 'restart',
    summary: 'Restart the selected nodes; running nodes are stopped first.',
    views: FAULT_VIEWS,
    needs: 'process-faults',
  },
];

const MOVING: readonly KeyBinding[] = [
  { action: 'down', keys: ['j', 'down'], hint: null, summary: 'Move down.', views: LISTS },
  { action: 'up', keys: ['k', 'up'], hint: null, summary: 'Move up.', views: LISTS },
  {
    action: 'left',
    keys: ['h', 'left'],
    hint: null,
    summary: 'Move left: to an older entry, or to another link or lane.',
    views: ['log', 'links', 'messages'],
  },
  {
    action: 'right',
    keys: ['l', 'right'],
    hint: null,
    summary: 'Move right: to a newer entry, or to another link or lane.',
    views: ['log', 'links', 'messages'],
  },
  { action: 'term-before', keys: ['{'], hint: null, summary: 'Go to the previous change of term.', views: ['log'] },
  { action: 'term-after', keys: ['}'], hint: 'term', summary: 'Go to the next change of term.', views: ['log'] },
  { action: 'first', keys: ['g', 'home'], hint: null, summary: 'Go to the beginning; gg does the same.', views: LISTS },
  {
    action: 'last',
    keys: ['G', 'end'],
    hint: null,
    summary: 'Go to the end; log and events then follow new entries.',
    views: LISTS,
  },
  { action: 'page-down', keys: ['page-down', 'ctrl-d'], hint: null, summary: 'One page down.', views: LISTS },
  { action: 'page-up', keys: ['page-up', 'ctrl-u'], hint: null, summary: 'One page up.', views: LISTS },
  {
    action: 'follow',
    keys: ['F'],
    hint: 'follow',
    summary: 'Turn following of new entries on or off.',
    views: ['log', 'events'],
  },
];

const TRAVEL: readonly KeyBinding[] = [
  {
    action: 'freeze',
    keys: ['p'],
    hint: 'pause view',
    summary: 'Pause the display, or return to live. Recording continues.',
    views: TIMELINE,
  },
  { action: 'event-back', keys: [','], hint: null, summary: 'Go to the previous event, in every view.', views: TIMELINE },
  { action: 'event-on', keys: ['.'], hint: null, summary: 'Go to the next event.', views: TIMELINE },
  { action: 'election-back', keys: ['<'], hint: null, summary: 'Go to the previous election of a leader.', views: TIMELINE },
  { action: 'election-on', keys: ['>'], hint: null, summary: 'Go to the next election of a leader.', views: TIMELINE },
  { action: 'time-back', keys: ['['], hint: null, summary: 'Go back by one second.', views: TIMELINE },
  { action: 'time-on', keys: [']'], hint: null, summary: 'Go forward by one second.', views: TIMELINE },
  {
    action: 'save-recording',
    keys: ['ctrl-s'],
    hint: null,
    summary: 'Save the recording to a file in this folder, for replay or a bug report.',
    views: TIMELINE,
  },
];

const GENERAL: readonly KeyBinding[] = [
  {
    action: 'command',
    keys: [':'],
    hint: 'command',
    summary: 'Open the command line: every command of the shell, from every view.',
    views: null,
  },
  { action: 'findings', keys: ['!'], hint: null, summary: 'List the problems; Enter puts a remedy on the prompt.', views: null },
  { action: 'view-next', keys: ['tab'], hint: null, summary: 'Open the next view.', views: null },
  { action: 'view-before', keys: ['shift-tab'], hint: null, summary: 'Open the previous view.', views: null },
  {
    action: 'view-last',
    keys: ['-'],
    hint: null,
    summary: 'Return to the view that was open before.',
    views: CONSOLE_VIEWS.map(({ id }) => id).filter((id) => id !== 'links'),
  },
  { action: 'help', keys: ['?'], hint: 'help', summary: 'Show all keys and commands; Enter runs the chosen one.', views: null },
  {
    action: 'back',
    keys: ['escape'],
    hint: null,
    summary: 'Close what is open, then clear the filter, then the selection, then return to live.',
    views: null,
  },
  {
    action: 'detach',
    keys: ['d'],
    hint: 'detach',
    summary: 'Quit and keep the nodes running.',
    views: null,
    needs: 'detach',
  },
  {
    action: 'theme',
    keys: ['T'],
    hint: null,
    summary: 'Change the theme: auto, dark, light, 16, colour-blind, mono.',
    views: null,
  },
  {
    action: 'palette',
    keys: ['ctrl-p'],
    hint: null,
    summary: 'Find any command or key by a few of its letters; Enter runs it.',
    views: null,
  },
  { action: 'write', keys: ['W'], hint: null, summary: 'Allow changes, or make this console read-only.', views: null },
  { action: 'quit', keys: ['q'], hint: 'quit', summary: 'Quit, as :q does; nodes that this console started stop.', views: null },
  { action: 'interrupt', keys: ['ctrl-c'], hint: null, summary: 'Stop a running command; pressed twice, quit.', views: null },
  {
    action: 'suspend',
    keys: ['ctrl-z'],
    hint: null,
    summary: 'Put the console into the background; the nodes keep running.',
    views: null,
  },
  { action: 'redraw', keys: ['ctrl-l'], hint: null, summary: 'Redraw the screen.', views: null },
];

export const DEFAULT_KEY_BINDINGS: readonly KeyBinding[] = [
  ...VIEW_BINDINGS,
  ...TRACE_BINDINGS,
  ...WORKING,
  ...MOVING,
  ...TRAVEL,
  ...GENERAL,
];

/** All key bindings of the console, with the user's changes applied. */
export type Keymap = readonly KeyBinding[];

/** Actions whose keys cannot be changed, because menus, questions and prompts rely on them. */
export const NON_REBINDABLE_CONSOLE_ACTIONS: readonly ConsoleAction[] = ['interrupt', 'suspend', 'back'];

export function keyBindingsForView(
  keymap: Keymap,
  view: ConsoleViewId,
  capabilities: ReadonlySet<ClusterDriverCapability>,
): readonly KeyBinding[] {
  return keymap.filter(
    ({ views, needs }) => (views === null || views.includes(view)) && (needs === undefined || capabilities.has(needs)),
  );
}

/** Finds the action of a key in a view; null if it has none there. */
export function findConsoleActionForKeyPress(
  keymap: Keymap,
  name: string,
  view: ConsoleViewId,
  capabilities: ReadonlySet<ClusterDriverCapability>,
): ConsoleAction | null {
  return keyBindingsForView(keymap, view, capabilities).find(({ keys }) => keys.includes(name))?.action ?? null;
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

/** Returns the label of an action's first key, for use in sentences. */
export function keyboardKeyLabelForAction(keymap: Keymap, action: ConsoleAction): string {
  const key = keymap.find((binding) => binding.action === action)?.keys[0];
  return key === undefined ? '(no key)' : formatKeyboardKeyLabel(key);
}

/** Formats a key's name from the key map for people: `Ctrl-C`, `Space`, `j`. */
export function formatKeyboardKeyLabel(name: string): string {
  const [, held, letter] = /^(ctrl|alt)-(.)$/.exec(name) ?? [];
  if (letter === undefined) return SHOWN[name] ?? name;
  return `${held === 'ctrl' ? 'Ctrl' : 'Alt'}-${letter.toUpperCase()}`;
}
