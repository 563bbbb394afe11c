/** The playing of an election: `frame/effect-runner.ts` goes to its next step every two seconds. */

import { doesClusterReportLogEntries } from '../../ops/explain/log-cells.ts';
import { keyFor } from '../input/keymap.ts';
import type { Moment } from './recording-navigator.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

/** The time to read one sentence. */
export const PLAY_STEP_MS = 2_000;

export const NO_VOTES = 'The members of this cluster do not report their votes, so no election can be played.';

export const playback = slot<{ readonly isPlaying: boolean }>({ isPlaying: false });

export const hasNextStep = (moment: Moment | null): boolean =>
  moment?.election !== undefined && moment.election.steps.length < moment.election.of;

/** The members of etcd report no votes, and the debugger has its own steps. */
export const canPlayElections = ({ capabilities, status }: State): boolean =>
  !capabilities.has('virtual-time') && doesClusterReportLogEntries(status);

/** Null if elections cannot be played, or if the user has given the key to another action. */
export function findPlayKey(state: State): string | null {
  const hasKey = state.keymap.some(({ action, keys }) => action === 'play-election' && keys.length > 0);
  return hasKey && canPlayElections(state) ? keyFor(state.keymap, 'play-election') : null;
}
