/** The groups of the cheat sheet, and the few words that it has for each action. Three columns of them fit into 80 cells. */

import { tabOf, tabsOf } from '../../state/pane.ts';
import type { State } from '../../state/state.ts';

type Labels = Readonly<Record<string, string>>;

const GROUPS: Readonly<Record<string, Labels>> = {
  'in this view': {
    traffic: 'toggle traffic',
    'traffic-faster': 'more traffic',
    'traffic-slower': 'less traffic',
    mark: 'select several',
    'mark-all': 'select all',
    open: 'show details',
    filter: 'filter the list',
    copy: 'copy text',
    'term-before': 'previous term',
    'term-after': 'next term',
    follow: 'follow the end',
    'cut-link': 'cut or heal',
    'link-slower': 'more delay',
    'link-quicker': 'less delay',
    'link-loss': 'more loss',
    'slow-link': 'exact values',
    'link-reset': 'heal the link',
    'search-keys': 'search keys',
    'mark-key': 'mark key',
    'mark-all-keys': 'mark all',
    'new-key': 'add a key',
    'edit-key': 'edit value',
    'edit-in-editor': 'use $EDITOR',
    'restore-version': 'restore version',
    'delete-key': 'delete keys',
    'copy-keys': 'copy keys',
    'rename-keys': 'rename keys',
    'export-keys': 'export keys',
    'undo-key-change': 'undo key change',
    'order-keys': 'change order',
    'key-usage': 'folder sizes',
    leases: 'list leases',
    'heal-one': 'heal this fault',
    nominate: 'run an election',
    propose: 'write a value',
    replicate: 'replicate log',
    'kill-or-restart': 'kill or restart',
    'time-out': 'time out now',
    'next-change': 'next change',
    'take-back': 'take back',
    hint: 'show a hint',
    drop: 'drop message',
    deliver: 'deliver message',
    hold: 'hold message',
    duplicate: 'duplicate it',
    until: 'run until',
    slower: 'run slower',
    faster: 'run faster',
    heartbeats: 'show heartbeats',
  },
  faults: { 'fault-menu': 'inject a fault', undo: 'undo last fault', 'heal-all': 'heal all faults', restart: 'restart node' },
  choose: {
    down: 'move down',
    up: 'move up',
    left: 'move left',
    right: 'move right',
    'open-folder': 'open folder',
    'close-folder': 'close folder',
  },
  basics: {
    why: 'explain why',
    command: 'type a command',
    findings: 'list problems',
    help: 'this help',
    back: 'go back',
    detach: 'quit, keep nodes',
    write: 'toggle read-only',
    quit: 'quit the console',
  },
  time: {
    freeze: 'pause the view',
    'event-back': 'previous event',
    'event-on': 'next event',
    'play-election': 'play election',
    'election-back': 'earlier election',
    'election-on': 'later election',
    'time-back': 'a second back',
    'time-on': 'a second forward',
    'save-recording': 'save recording',
  },
  jump: { first: 'to the start', last: 'to the end', 'page-down': 'page down', 'page-up': 'page up' },
  views: { 'view-last': 'switch back', views: 'all views', 'view-next': 'next view', 'view-before': 'previous view' },
  console: {
    palette: 'find a command',
    theme: 'next theme',
    interrupt: 'stop a command',
    suspend: 'suspend console',
    redraw: 'redraw screen',
  },
};

const IN_VIEW: Readonly<Record<string, Labels>> = {
  overview: { down: 'next node', up: 'previous node', left: 'previous node', right: 'next node' },
  log: { down: 'next node', up: 'previous node', left: 'older entry', right: 'newer entry' },
};

const IN_VIRTUAL_TIME: Labels = {
  traffic: 'not available',
  'traffic-faster': 'not available',
  'traffic-slower': 'not available',
  freeze: 'run or pause',
  'event-back': 'step back',
  'event-on': 'step forward',
  'election-back': 'skip back',
  'election-on': 'skip forward',
  'save-recording': 'save scenario',
};

export const GROUP_NAMES: readonly string[] = Object.keys(GROUPS);

export function labelAction(state: State, action: string): { readonly group: string; readonly label: string } {
  const view = tabsOf(state).find(({ id }) => action === `view-${id}`);
  if (view !== undefined) return { group: 'views', label: `open ${view.title}` };
  const group = GROUP_NAMES.find((name) => GROUPS[name]?.[action] !== undefined) ?? 'console';
  const virtual = state.capabilities.has('virtual-time') ? IN_VIRTUAL_TIME[action] : undefined;
  return { group, label: virtual ?? IN_VIEW[tabOf(state).id]?.[action] ?? GROUPS[group]?.[action] ?? action };
}
