/** The first view: the nodes, their logs, and the newest keys and events. */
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
import { MOVE_KEYS } from '../../actions/list.ts';
import { TRAFFIC_KEYS } from '../../actions/traffic.ts';
import { TRAVEL_KEYS } from '../../actions/travel.ts';
import { NODE_FILTER, nodeList } from '../../state/filter.ts';
import { loadLogs } from '../../state/logs.ts';
import type { View } from '../../state/pane.ts';
import { isUnderSteadyLoad } from '../../state/rate.ts';
import { renderClusterOverview } from './overview.ts';
import { recentKeysDueInMs, requestRecentKeys } from './recent-keys.ts';

export const clusterView: View = {
  id: 'overview',
  title: 'Overview',
  shortTitle: 'Over',
  key: '1',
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
    ...TRAVEL_KEYS,
    LAST_VIEW,
  ],
  filters: [NODE_FILTER],
  list: nodeList,
  open: openNode,
  copy: copiedAddress,
  render: renderClusterOverview,
  // The recent keys follow the cluster, not each key press.
  load: (state, isNews) => loadLogs(isNews ? requestRecentKeys(state) : state),
  dueInMs: (state) => (isUnderSteadyLoad(state) ? null : recentKeysDueInMs(state)),
};
