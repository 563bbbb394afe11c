/** The playing of an election: `frame/effect-runner.ts` goes to its next step every two seconds. */

import { sortByCause } from '../../explain/causal-order.ts';
import { listElections } from '../../explain/elections.ts';
import { doesClusterReportLogEntries } from '../../explain/log-cells.ts';
import { keyFor } from '../input/keymap.ts';
import { memoize } from './memoize.ts';
import type { Moment } from './recording-navigator.ts';
import { isPlayable, type RecordingStart } from './recording-start.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

/** The time to read one sentence. */
export const PLAY_STEP_MS = 2_000;

export const NO_VOTES =
  'The members of this cluster do not report their votes, so no election can be played.';

export const playback = slot<{ readonly isPlaying: boolean }>({ isPlaying: false });

export const hasNextStep = (moment: Moment | null): boolean =>
  moment?.election !== undefined && moment.election.steps.length < moment.election.of;

/** The members of etcd report no votes, and the debugger has its own steps. */
export const canPlayElections = ({ capabilities, status }: State): boolean =>
  !capabilities.has('virtual-time') && doesClusterReportLogEntries(status);

export const recordingStart = slot<{ readonly start: RecordingStart | null }>({ start: null });

const findLastElection = memoize(['events', 'moment'], ({ events, moment }) =>
  // The events of a moment are in order already.
  listElections(moment === null ? sortByCause(events.items) : events.items).at(-1),
);

/** Whether the recording reaches back to the last election among the events that are shown. */
export function canPlayLastElection(state: State): boolean {
  const { start } = recordingStart.get(state);
  if (start === null) return true;
  const election = findLastElection(state);
  return election !== undefined && isPlayable(election, start);
}

/** Null if there is no election to play, or if the user has given the key to another action. */
export function findPlayKey(state: State): string | null {
  const hasKey = state.keymap.some(
    ({ action, keys }) => action === 'play-election' && keys.length > 0,
  );
  if (!hasKey || !canPlayElections(state)) return null;
  const hasElection = state.moment?.canPlay ?? canPlayLastElection(state);
  return hasElection ? keyFor(state.keymap, 'play-election') : null;
}
