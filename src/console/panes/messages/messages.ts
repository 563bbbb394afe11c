/** The Messages view: a sequence diagram of Raft's messages, and in virtual time the keys that decide their fate. */

import { DEBUG_SPEEDS, type DebuggerRequest } from '../../../ops/cluster/trace/debugger.ts';
import { openCommandLine, runLine } from '../../actions/commands.ts';
import { bind, FAULT_MENU, FILTER, HEAL_KEYS, LAST_VIEW, OPEN, RESTART, WHY } from '../../actions/keys.ts';
import { jumps, sideways, UP_DOWN } from '../../actions/list.ts';
import { RATE_KEYS } from '../../actions/traffic.ts';
import { askDebugger, TRAVEL_KEYS } from '../../actions/travel.ts';
import { bodyRows } from '../../drawing/layout.ts';
import { nodeList, wordFilter } from '../../state/filter.ts';
import { type Binding, type HelpEntry, show, type View } from '../../state/pane.ts';
import { notify, readOnlyReason, type State } from '../../state/state.ts';
import { startTraceFeed } from './feed.ts';
import { chosenLine, cursorOf, listTraceLines, traceView } from './lines.ts';
import { describeLine } from './text.ts';
import { longNarrationOf, renderTraceView } from './view.ts';

const virtual = (action: string, key: string, hint: string | null, summary: string, run: Binding['run']): Binding => ({
  action,
  keys: [key],
  hint,
  summary,
  needs: 'virtual-time',
  run,
});

function change(state: State, request: DebuggerRequest | null, missing: string): State {
  const refusal = readOnlyReason(state);
  return request === null || refusal !== null ? notify(state, refusal ?? missing) : askDebugger(state, request);
}

const onFlight =
  (verb: 'deliver' | 'drop' | 'duplicate' | 'hold') =>
  (state: State): State => {
    const line = chosenLine(state);
    return change(
      state,
      line?.type === 'flight' ? { type: 'flight', verb, id: line.flight.id } : null,
      'No message in flight is under the cursor.',
    );
  };

const timeOut = (state: State): State =>
  change(state, state.nodeCursor === null ? null : { type: 'timeout', node: state.nodeCursor }, 'No node is chosen.');

function changeSpeed(state: State, isFaster: boolean): State {
  const now = state.debug?.speed ?? 1;
  const speed = isFaster ? DEBUG_SPEEDS.find((each) => each > now) : DEBUG_SPEEDS.findLast((each) => each < now);
  return askDebugger(state, { type: 'speed', speed: speed ?? now });
}

const toggleHeartbeats = (state: State): State =>
  traceView.set(state, { showsHeartbeats: !traceView.get(state).showsHeartbeats });

const STEPS = [
  'time-out',
  'drop',
  'deliver',
  'hold',
  'duplicate',
  'slower',
  'faster',
  'last',
  ...TRAVEL_KEYS.map(({ action }) => action),
];

export const messagesView: View = {
  id: 'messages',
  title: 'Messages',
  shortTitle: 'Msgs',
  key: 'm',
  note: 'raftkv-tui debug steps through them',
  keys: [
    virtual('time-out', 't', 'timeout', 'Let the election timeout of the chosen node pass now.', timeOut),
    virtual('drop', 'x', 'drop', 'Drop the message in flight under the cursor.', onFlight('drop')),
    virtual('deliver', 'D', 'deliver', 'Deliver the message in flight under the cursor now.', onFlight('deliver')),
    virtual(
      'hold',
      'o',
      'hold',
      'Hold the message in flight under the cursor until it is delivered or dropped.',
      onFlight('hold'),
    ),
    virtual('duplicate', 'c', 'copy', 'Duplicate the message in flight under the cursor.', onFlight('duplicate')),
    virtual('until', 'U', 'until', 'Run until a condition holds: opens the command line.', (state) =>
      openCommandLine(state, 'until '),
    ),
    virtual('slower', 's', null, 'Run more slowly.', (state) => changeSpeed(state, false)),
    virtual('faster', 'S', null, 'Run faster.', (state) => changeSpeed(state, true)),
    { ...bind('heartbeats', 'b', 'Unfold or fold the heartbeats.', toggleHeartbeats), hint: 'heartbeats' },
    ...RATE_KEYS,
    FAULT_MENU,
    OPEN,
    { ...WHY, isOffered: () => false },
    FILTER,
    ...HEAL_KEYS,
    RESTART,
    ...UP_DOWN,
    ...sideways((state) => nodeList(state, state.status.nodes)),
    ...jumps(),
    ...TRAVEL_KEYS,
    LAST_VIEW,
  ],
  filters: [wordFilter('messages')],
  isLong: true,
  isStart: ({ capabilities }) => capabilities.has('virtual-time'),
  list: (state) => {
    const lines = listTraceLines(state);
    const select = (to: number, isPastEnd: boolean): State =>
      traceView.set(state, { cursor: isPastEnd && state.debug === null ? null : (lines[to]?.key ?? null) });
    return { cursor: cursorOf(state, lines), count: lines.length, page: bodyRows(state.size) - 6, select };
  },
  open: (state) => {
    const line = chosenLine(state);
    if (line === null) return notify(state, 'No message under the cursor.');
    if (line.type === 'fold') return traceView.set(state, { showsHeartbeats: true, cursor: line.key });
    return show(state, 'output', { ...describeLine(state, line), prose: true });
  },
  // After a step in virtual time, the cursor returns to the next message in flight.
  intercept: (state, action, run) =>
    state.debug !== null && STEPS.includes(action) ? traceView.set(run(state), { cursor: null }) : run(state),
  shows: (state) => (longNarrationOf(state) === null ? null : 'narration'),
  render: renderTraceView,
  feed: startTraceFeed,
  update: (state, message) => (message.type === 'trace' ? traceView.set(state, { trace: message.trace }) : state),
  help: ({ debug, view }) => {
    const entry: HelpEntry = {
      group: 'in another terminal',
      left: 'raftkv-tui debug',
      right: 'Step through the messages of a virtual cluster, drop or hold them, and step back.',
      run: (state) => runLine(state, 'debug', 'key'),
    };
    return debug !== null ? [] : [view === messagesView.id ? { ...entry, place: 'first' } : entry];
  },
};
