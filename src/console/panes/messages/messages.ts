/**
 * The Messages view: a sequence diagram of Raft's messages, and in virtual time the keys that
 * decide their fate.
 */

import { DEBUG_SPEEDS, type DebuggerRequest } from '../../../cluster/trace/debugger.ts';
import { openCommandLine, runLine } from '../../actions/commands.ts';
import {
  bind,
  FAULT_MENU,
  FILTER,
  HEAL_KEYS,
  LAST_VIEW,
  OPEN,
  RESTART,
  WHY,
} from '../../actions/keys.ts';
import { jumps, sideways, UP_DOWN } from '../../actions/list.ts';
import { RATE_KEYS } from '../../actions/traffic.ts';
import { sendToDebugger, TRAVEL_KEYS } from '../../actions/travel.ts';
import { bodyRows } from '../../drawing/layout.ts';
import { keyFor } from '../../input/keymap.ts';
import { nodeList, wordFilter } from '../../state/filter.ts';
import { loadLogs, newestRanges } from '../../state/logs.ts';
import {
  type Binding,
  type HelpEntry,
  type Hint,
  type List,
  show,
  type View,
} from '../../state/pane.ts';
import { isUnderSteadyLoad } from '../../state/rate.ts';
import { recentKeysDueInMs, requestRecentKeys } from '../../state/recent-keys.ts';
import { notify, readOnlyReason, type State } from '../../state/state.ts';
import { startTraceFeed } from './feed.ts';
import { cursorOf, hasMessageFocus, listTraceLines, selectedLine, traceView } from './lines.ts';
import { toggleHint } from './narration-dock.ts';
import { describeLine, explainLowerLine } from './text.ts';
import { renderTraceView } from './view.ts';

const virtual = (...args: Parameters<typeof bind>): Binding => ({
  ...bind(...args),
  needs: 'virtual-time',
});

function change(state: State, request: DebuggerRequest | null, missing: string): State {
  const refusal = readOnlyReason(state);
  return request === null || refusal !== null
    ? notify(state, refusal ?? missing)
    : sendToDebugger(state, request);
}

const onFlight =
  (verb: 'deliver' | 'drop' | 'duplicate' | 'hold') =>
  (state: State): State => {
    const line = selectedLine(state);
    return change(
      state,
      line?.type === 'flight' ? { type: 'flight', verb, id: line.flight.id } : null,
      'No message in flight is under the cursor.',
    );
  };

const onNode =
  (type: 'timeout' | 'nominate' | 'replicate' | 'kill-or-restart' | 'propose') =>
  (state: State): State =>
    change(
      state,
      state.nodeCursor === null ? null : { type, node: state.nodeCursor },
      'No node is chosen.',
    );

/** The nodes as a list that continues at its other end. */
function nodeRing(state: State): List {
  const list = nodeList(state, state.status.nodes);
  const wrapToLast = (to: number): number => (to + list.cursor === 0 ? list.count - 1 : to);
  return { ...list, select: (to, isPastEnd) => list.select(isPastEnd ? 0 : wrapToLast(to), false) };
}

function lineList(state: State): List {
  const lines = listTraceLines(state);
  const select = (to: number, isPastEnd: boolean): State =>
    traceView.set(state, {
      hasFocus: true,
      cursor: isPastEnd && state.debug === null ? null : (lines[to]?.key ?? null),
    });

  return {
    cursor: cursorOf(state, lines),
    count: lines.length,
    page: Math.floor(bodyRows(state.size) / 3),
    select,
  };
}

function debugHints(state: State): readonly Hint[] {
  const key = (...actions: readonly string[]): string =>
    actions.map((action) => keyFor(state.keymap, action)).join(' ');
  if (hasMessageFocus(state)) {
    return [
      [key('down', 'up'), 'message'],
      [key('deliver'), 'deliver'],
      [key('drop'), 'drop'],
      [key('hold'), 'hold'],
      ['Esc', 'nodes'],
    ];
  }

  return [
    [key('down', 'up'), 'node'],
    [key('next-change'), 'next'],
    [key('take-back'), 'back'],
    [key('open'), 'messages'],
    [key('event-on'), 'step'],
  ];
}

function changeSpeed(state: State, isFaster: boolean): State {
  const now = state.debug?.speed ?? 1;
  const speed = isFaster
    ? DEBUG_SPEEDS.find((each) => each > now)
    : DEBUG_SPEEDS.findLast((each) => each < now);
  return sendToDebugger(state, { type: 'speed', speed: speed ?? now });
}

const toggleHeartbeats = (state: State): State =>
  traceView.set(state, { showsHeartbeats: !traceView.get(state).showsHeartbeats });

function explainSelectedAnswer(state: State): string | null {
  const line = state.debug === null ? selectedLine(state) : null;
  return line && explainLowerLine(state, line);
}

function explainSelection(state: State): State {
  const text = explainSelectedAnswer(state);
  return text === null
    ? WHY.run(state)
    : show(state, 'output', { title: 'why this index is lower', lines: [text], prose: true });
}

const STEPS =
  /^(?:time-|event-|election-|freeze|drop|deliver|hold|duplicate|last|nominate|replicate|propose|kill|next-change|take-back)/;

export const messagesView: View = {
  id: 'messages',
  title: 'Messages',
  key: 'm',
  about: 'the messages between the nodes',
  isMain: true,
  hasFrames: true,
  note: 'raftkv-tui debug steps through them',
  keys: [
    virtual(
      'nominate',
      'e',
      'run an election',
      'Let the node try to win an election.',
      onNode('nominate'),
    ),
    virtual(
      'propose',
      'w',
      'write a value',
      'Write x=1, x=2 and so on at the leader.',
      onNode('propose'),
    ),
    virtual(
      'replicate',
      'r',
      'replicate log',
      "Replicate the leader's log to the node.",
      onNode('replicate'),
    ),
    virtual(
      'kill-or-restart',
      'K',
      'kill or restart',
      'Kill the chosen node, or restart it.',
      onNode('kill-or-restart'),
    ),
    virtual('time-out', 't', 'time out now', 'Let the node time out now.', onNode('timeout')),
    virtual('next-change', 'n', 'next change', 'Run until role, term or commit changes.', (state) =>
      sendToDebugger(state, { type: 'next-change' }),
    ),
    virtual('take-back', 'z', 'take back', 'Undo the last key or command.', (state) =>
      sendToDebugger(state, { type: 'undo' }),
    ),
    virtual('hint', 'i', 'show a hint', 'Show or hide the hint of an exercise.', toggleHint),
    virtual('drop', 'x', 'drop message', 'Drop the marked message in flight.', onFlight('drop')),
    virtual(
      'deliver',
      'D',
      'deliver message',
      'Deliver the marked message now.',
      onFlight('deliver'),
    ),
    virtual('hold', 'o', 'hold message', 'Hold the marked message back.', onFlight('hold')),
    virtual(
      'duplicate',
      'c',
      'duplicate it',
      'Duplicate the marked message.',
      onFlight('duplicate'),
    ),
    virtual('until', 'U', 'run until', 'Run until a condition holds: opens the prompt.', (state) =>
      openCommandLine(state, 'until '),
    ),
    virtual('slower', 's', 'run slower', 'Run more slowly.', (state) => changeSpeed(state, false)),
    virtual('faster', 'S', 'run faster', 'Run faster.', (state) => changeSpeed(state, true)),
    {
      ...bind(
        'heartbeats',
        'b',
        'show heartbeats',
        'Unfold or fold heartbeats, and messages that are not in the paper.',
        toggleHeartbeats,
      ),
      hint: 'heartbeats',
    },
    ...RATE_KEYS,
    FAULT_MENU,
    OPEN,
    {
      ...WHY,
      run: explainSelection,
      isOffered: (state) =>
        traceView.get(state).cursor !== null && explainSelectedAnswer(state) !== null,
    },
    FILTER,
    ...HEAL_KEYS,
    RESTART,
    ...UP_DOWN,
    ...sideways(nodeRing),
    ...jumps(lineList),
    ...TRAVEL_KEYS,
    LAST_VIEW,
  ],
  filters: [wordFilter('messages')],
  isLong: true,
  isStart: ({ capabilities }) => capabilities.has('virtual-time'),
  list: (state) => (hasMessageFocus(state) ? lineList(state) : nodeRing(state)),
  click: (state, target) =>
    target.type === 'row' ? lineList(state).select(target.index, false) : null,
  hints: (state, usual) => (state.debug === null ? usual : debugHints(state)),
  open: (state) => {
    if (!hasMessageFocus(state)) return traceView.set(state, { hasFocus: true });
    const line = selectedLine(state);
    if (line === null) return notify(state, 'No message under the cursor.');
    if (line.type === 'fold') {
      return traceView.set(state, { showsHeartbeats: true, cursor: line.key });
    }
    return show(state, 'output', { ...describeLine(state, line), prose: true });
  },
  intercept: (state, action, run) => {
    if (state.debug === null) return run(state);
    if (action === 'back' && hasMessageFocus(state)) {
      return traceView.set(state, { hasFocus: false, cursor: null });
    }
    // After a step, the cursor returns to the next message in flight.
    return STEPS.test(action) ? traceView.set(run(state), { cursor: null }) : run(state);
  },
  render: renderTraceView,
  shows: () => 'logs',
  // The debugger supplies all entries, and under load the logs show no commands.
  load: (state, hasNewData) => {
    if (!hasNewData || state.debug !== null) return state;
    const withKeys = state.lesson?.shown.showsKeys ? requestRecentKeys(state) : state;
    return loadLogs(withKeys, isUnderSteadyLoad(state) ? [] : newestRanges(state), true);
  },
  dueInMs: (state) => (state.lesson?.shown.showsKeys ? recentKeysDueInMs(state) : null),
  feed: startTraceFeed,
  update: (state, message) =>
    message.type === 'trace' ? traceView.set(state, { trace: message.trace }) : state,
  help: ({ debug, view }) => {
    const entry: HelpEntry = {
      group: 'in another terminal',
      left: 'raftkv-tui debug',
      right: 'Step through the messages of a virtual cluster, drop or hold them, and step back.',
      run: (state) => runLine(state, 'debug', 'key'),
    };

    return debug !== null
      ? []
      : [
          view === messagesView.id
            ? { ...entry, place: 'first', short: { keys: entry.left, label: '' } }
            : entry,
        ];
  },
};
