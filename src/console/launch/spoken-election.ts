/**
 * For screen readers: the steps of the last election, which the screen plays one after the other.
 */

import type { ClusterDriver, ClusterEvent } from '../../cluster/driver.ts';
import { sortByCause } from '../../explain/causal-order.ts';
import { listVoters } from '../../explain/connectivity.ts';
import { listLastElectionSteps } from '../../explain/election-steps.ts';
import { doesClusterReportLogEntries } from '../../explain/log-cells.ts';
import { findCommittedTerm } from '../../explain/status-at-step.ts';
import { NO_VOTES } from '../state/playback.ts';

export const ELECTION_OFFER = 'To hear the election step by step, type P and press Enter.';

export function describeLastElection(driver: ClusterDriver): readonly string[] {
  const status = driver.status();
  if (!doesClusterReportLogEntries(status)) return [NO_VOTES];

  const events: ClusterEvent[] = [];
  driver.onEvent((event) => events.push(event))();
  const steps = listLastElectionSteps(
    sortByCause(events),
    listVoters(status).length,
    findCommittedTerm(status),
  );
  if (steps.length === 0) return ['No election is recorded.'];

  return [
    'The last election:',
    ...steps.map(({ text }, i) => `Step ${i + 1} of ${steps.length}. ${text}`),
  ];
}
