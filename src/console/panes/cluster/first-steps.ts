/**
 * The experiment that the Keys panel suggests for an empty store. Its first step writes a key, so the others stay below
 * that key until the user has finished them or has gone on to something else.
 */

import { ownActionOf } from '../../actions/keys.ts';
import { dim, type Row, span } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyFor } from '../../input/keymap.ts';
import { findPlayKey } from '../../state/playback.ts';
import { countKeys } from '../../state/recent-keys.ts';
import { slot } from '../../state/slot.ts';
import { readOnlyReason, type State } from '../../state/state.ts';

interface Step {
  readonly text: string;
  readonly keys: string;
  readonly isDone?: boolean;
}

const experiment = slot<{ readonly phase: 'none' | 'begun' | 'killed'; readonly hasWatched: boolean }>({
  phase: 'none',
  hasWatched: false,
});

/** A user with more keys than this needs no guidance. */
const MAX_KEYS = 3;
const TEXT_CELLS = 19;

const MEANINGS: readonly Row[] = [
  [span(' term    ', 'bold'), dim('goes up with each election')],
  [span(' commit  ', 'bold'), dim('last entry that cannot be lost')],
];

export function trackFirstSteps(state: State): State {
  const isWatching = state.moment?.election !== undefined && experiment.get(state).phase === 'killed';
  if (state.moment !== null) return isWatching ? experiment.set(state, { hasWatched: true }) : state;
  const [{ phase }, count, { faults }] = [experiment.get(state), countKeys(state), state.status];
  if (phase === 'none' && count !== 0) return state;
  const hasLeft = (count ?? 0) > MAX_KEYS || faults.length > 1 || faults.some(({ action }) => action.type !== 'kill');
  const isFinished = phase === 'killed' && faults.length === 0 && count !== 0;
  const reached = faults.length === 0 ? 'begun' : 'killed';
  const next = hasLeft || isFinished ? 'none' : reached;
  return next === phase ? state : experiment.reset(state, { phase: next });
}

function listSteps(state: State): readonly Step[] {
  const { keymap, capabilities, status } = state;
  const [{ phase, hasWatched }, isEmpty] = [experiment.get(state), countKeys(state) === 0];
  const isGuided =
    state.lesson !== null || state.narration !== null || state.torture !== null || capabilities.has('virtual-time');
  if (phase === 'none' || isGuided || state.replay || state.moment !== null || state.traffic.isRunning) return [];
  const key = (action: string): string => keyFor(keymap, action);
  const hasArrows = ['left', 'right'].every((name) => keymap.some(({ action, keys }) => action === name && keys.includes(name)));
  const write = { text: 'Write a key', keys: `${key('command')}put hello world`, isDone: !isEmpty };
  const choose = {
    text: 'Choose the leader',
    keys: hasArrows ? 'arrow keys' : `${key('left')} or ${key('right')}`,
    isDone: phase === 'killed' || (!isEmpty && state.nodeCursor === status.leader),
  };
  const canWrite = readOnlyReason(state) === null;
  if (canWrite && capabilities.has('process-faults')) {
    const keys = `${key('fault-menu')}, then ${ownActionOf(state, 'k') === undefined ? 'k' : 'Enter'}`;
    const kill = { text: 'Kill it', keys, isDone: phase === 'killed' };
    // The cursor is still on the dead node, so the key for why would not explain the election.
    const hasAsked = state.transcript.some(({ line }) => ['why leader', `why ${status.leader}`].includes(line.trim()));
    const ask = { text: 'Ask who won', keys: `${key('command')}why leader`, isDone: hasAsked };
    const playKey = findPlayKey(state);
    const play = playKey === null ? [] : [{ text: 'Play the election', keys: playKey, isDone: hasWatched }];
    const canElect = kill.isDone && status.nodes.length > 2;
    return [write, choose, kill, ...(canElect ? [...play, ask] : []), { text: 'Bring it back', keys: key('undo') }];
  }
  if (!isEmpty) return [];
  const looks = [
    { ...choose, isDone: false },
    { text: 'Explain its role', keys: key('why') },
  ];
  if (canWrite) return [...looks, write];
  return state.pinned === null ? [...looks, { text: 'Allow changes', keys: key('write') }] : looks;
}

/** With too few rows, the meanings are left out first, and then the steps that are done. */
export function drawFirstSteps(state: State, height: number, glyphs: Glyphs): readonly Row[] {
  const steps = listSteps(state);
  if (steps.length === 0 || height <= 0) return [];
  const rows = steps.map(({ text, keys, isDone }, i): Row => {
    const name = ` ${i + 1}. ${text.padEnd(TEXT_CELLS)}`;
    return isDone ? [dim(name), span(glyphs.holds, 'good')] : [span(name), span(keys, 'key')];
  });
  if (height < rows.length) return rows.slice(steps.findLastIndex(({ isDone }) => isDone) + 1).slice(0, height);
  const spare = height - rows.length - MEANINGS.length;
  const gap = (from: number): readonly Row[] => (spare >= from ? [[]] : []);
  return spare < 0 ? rows : [...gap(2), ...rows, ...gap(1), ...MEANINGS];
}
