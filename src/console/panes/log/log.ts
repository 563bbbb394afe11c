/** The Log view: the entries of every node. */

import { findLoadedEntry, newestVisibleLogIndex } from '../../../explain/log-cells.ts';
import {
  askWhy,
  bind,
  COPY,
  FAULT_MENU,
  FILTER,
  followKey,
  HEAL_KEYS,
  LAST_VIEW,
  MARK,
  MARK_ALL,
  OPEN,
  openNode,
  RESTART,
  WHY,
} from '../../actions/keys.ts';
import { jumps, sideways, UP_DOWN_NODES } from '../../actions/list.ts';
import { TRAFFIC_KEYS } from '../../actions/traffic.ts';
import { TRAVEL_KEYS } from '../../actions/travel.ts';
import { keyFor } from '../../input/keymap.ts';
import { NODE_FILTER, nodeList } from '../../state/filter.ts';
import { loadLogs, logsOf } from '../../state/logs.ts';
import type { List, View } from '../../state/pane.ts';
import { isRewound, type State } from '../../state/state.ts';
import { cursorIndex, logCursor, moveToEntry, moveToTerm, windowRanges } from './cursor.ts';
import { selectedEntry } from './entry.ts';
import { renderLogView } from './view.ts';

const entryList = (state: State): List => ({
  cursor: cursorIndex(state) - 1,
  count: newestVisibleLogIndex(state.status),
  select: (index) => moveToEntry(state, index + 1),
});

const isFollowing = (state: State): boolean => logCursor.get(state).index === null;

export const logView: View = {
  id: 'log',
  title: 'Log',
  key: '2',
  about: 'each entry, and the nodes that have it',
  isMain: true,
  keys: [
    ...TRAFFIC_KEYS,
    FAULT_MENU,
    MARK,
    OPEN,
    FILTER,
    { ...WHY, run: (state) => askWhy(state, logCursor.get(state).index?.toString()) },
    COPY,
    MARK_ALL,
    ...HEAL_KEYS,
    RESTART,
    ...UP_DOWN_NODES,
    ...sideways(entryList, 'older entry', 'newer entry'),
    bind('term-before', '{', 'previous term', 'Go to the previous change of term.', (state) =>
      moveToTerm(state, -1),
    ),
    bind('term-after', '}', 'next term', 'Go to the next change of term.', (state) =>
      moveToTerm(state, 1),
    ),
    ...jumps(entryList),
    followKey((state) =>
      logCursor.set(state, { index: isFollowing(state) ? cursorIndex(state) : null }),
    ),
    ...TRAVEL_KEYS,
    LAST_VIEW,
  ],
  filters: [NODE_FILTER],
  list: nodeList,
  open: openNode,
  copy: (state) => ({
    name: 'entry',
    text: findLoadedEntry(logsOf(state), selectedEntry(state, cursorIndex(state)))?.text,
  }),
  click: (state, target) => (target.type === 'row' ? moveToEntry(state, target.index) : null),
  render: renderLogView,
  load: (state) => loadLogs(state, windowRanges(state)),
  hints: ({ keymap }, usual) => [
    ...usual.filter(([, text]) => text === 'move'),
    [`${keyFor(keymap, 'term-before')} ${keyFor(keymap, 'term-after')}`, 'term'],
    ...usual.filter(([, text]) => text === 'why'),
    ...usual.filter(([, text]) => text !== 'move' && text !== 'why'),
  ],
  update: (state, _, before) => {
    const isGone =
      state.moment !== before.moment &&
      (state.moment === null || cursorIndex(state) > newestVisibleLogIndex(state.status));
    return isGone || isRewound(state, before) ? logCursor.reset(state) : state;
  },
};
