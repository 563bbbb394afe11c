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
import { jumps, sideways, UP_DOWN_NODES } from '../../actions/list.ts';
import { TRAFFIC_KEYS } from '../../actions/traffic.ts';
import { TRAVEL_KEYS } from '../../actions/travel.ts';
import { NODE_FILTER, nodeList, visibleNodes } from '../../state/filter.ts';
import { loadLogs, newestRanges } from '../../state/logs.ts';
import { groupNodes } from '../../state/node-groups.ts';
import type { List, View } from '../../state/pane.ts';
import { isUnderSteadyLoad } from '../../state/rate.ts';
import { markKeys, recentKeysDueInMs, requestRecentKeys } from '../../state/recent-keys.ts';
import type { State } from '../../state/state.ts';
import { findLogFold } from '../../widgets/log-fold.ts';
import { electionTrace } from './election-view.ts';
import { trackFirstSteps, trackJourney, trackWatching } from './first-steps.ts';
import { renderClusterOverview } from './overview.ts';

/** The cursor moves in the order of the cards. */
function cardList(state: State): List {
  const shown = visibleNodes(state);
  return nodeList(
    state,
    groupNodes(state.status).flatMap(({ nodes }) => nodes.filter((node) => shown.includes(node))),
  );
}

/** Under load only the folded log shows commands. */
function loadPanels(state: State): State {
  const showsCommands =
    !isUnderSteadyLoad(state) || state.status.leader === null || findLogFold(state) !== null;
  return loadLogs(requestRecentKeys(state), showsCommands ? newestRanges(state) : [], true);
}

export const clusterView: View = {
  id: 'overview',
  title: 'Cluster',
  key: '1',
  about: 'the leader, the logs and what is broken',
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
    ...UP_DOWN_NODES,
    ...jumps(),
    ...sideways(cardList, 'previous node', 'next node'),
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
  load: (state, hasNewData) => (hasNewData ? loadPanels(state) : state),
  update: (state, message) => {
    if (message.type === 'trace') {
      return electionTrace.set(state, { rows: message.trace?.rows ?? [] });
    }
    if (message.type === 'data' || message.type === 'task-done' || message.type === 'moment') {
      return trackFirstSteps(state);
    }
    if (message.type === 'typing-pause') return trackWatching(state);
    if (message.type === 'key') return trackJourney(state);

    const written = message.type === 'finished' ? (message.result.written ?? []) : [];
    return markKeys(
      state,
      written.flatMap(({ keys }) => keys.map(({ key }) => key)),
    );
  },
  dueInMs: (state) => (isUnderSteadyLoad(state) ? null : recentKeysDueInMs(state)),
};
