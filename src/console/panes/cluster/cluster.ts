/** The first view: the nodes, their logs, and the newest keys and events. */

import { newestVisibleLogIndex } from '../../../ops/explain/log-cells.ts';
import {
  COPY,
  copiedAddress,
  FAULT_MENU,
  FILTER,
  HEAL_KEYS,
  LAST_VIEW,
  MARK,
  MARK_ALL,
  OPEN,
  openNode,
  RESTART,
  WHY,
} from '../../actions/keys.ts';
import { MOVE_KEYS, sideways } from '../../actions/list.ts';
import { TRAFFIC_KEYS } from '../../actions/traffic.ts';
import { TRAVEL_KEYS } from '../../actions/travel.ts';
import { NODE_FILTER, nodeList, visibleNodes } from '../../state/filter.ts';
import { type LogRange, loadLogs, rangesOf } from '../../state/logs.ts';
import type { List, View } from '../../state/pane.ts';
import { isUnderSteadyLoad } from '../../state/rate.ts';
import type { State } from '../../state/state.ts';
import { groupNodes } from '../../widgets/node-groups.ts';
import { renderClusterOverview } from './overview.ts';
import { recentKeysDueInMs, requestRecentKeys } from './recent-keys.ts';

/** More single entries never fit in the log panel. */
const NEWEST_ENTRIES = 24;

/** The cursor moves in the order of the cards. */
function cardList(state: State): List {
  const shown = visibleNodes(state);
  return nodeList(
    state,
    groupNodes(state.status).flatMap(({ nodes }) => nodes.filter((node) => shown.includes(node))),
  );
}

/** Under load the log panel shows no commands. */
function newestRanges(state: State): readonly LogRange[] {
  const newest = newestVisibleLogIndex(state.status);
  const isBusy = isUnderSteadyLoad(state) && state.status.leader !== null;
  return isBusy ? [] : rangesOf(state, Math.max(1, newest - NEWEST_ENTRIES + 1), newest);
}

export const clusterView: View = {
  id: 'overview',
  title: 'Cluster',
  key: '1',
  isMain: true,
  keys: [
    ...TRAFFIC_KEYS,
    FAULT_MENU,
    MARK,
    OPEN,
    FILTER,
    WHY,
    COPY,
    MARK_ALL,
    ...HEAL_KEYS,
    RESTART,
    ...MOVE_KEYS,
    ...sideways(cardList),
    ...TRAVEL_KEYS,
    LAST_VIEW,
  ],
  hasFrames: true,
  filters: [NODE_FILTER],
  list: cardList,
  open: openNode,
  copy: copiedAddress,
  render: renderClusterOverview,
  // The keys and entries follow the cluster, not each key press.
  load: (state, hasNewData) => (hasNewData ? loadLogs(requestRecentKeys(state), newestRanges(state)) : state),
  dueInMs: (state) => (isUnderSteadyLoad(state) ? null : recentKeysDueInMs(state)),
};
