/** The `doctor` command: lists the problems of a cluster, the worst first, each with its remedy. */
import type { ClusterDriver, ClusterEvent } from '../../cluster/driver.ts';
import { listFindings } from '../../explain/findings.ts';
import { defineCommand } from '../command.ts';
import { formatRemedy } from '../remedy.ts';

const REFRESH_MS = 1_000;
/** Exit code of `doctor` if the cluster has no quorum, the same as for `status`. */
const EXIT_NO_QUORUM = 4;

export const DOCTOR_COMMAND = defineCommand({
  name: 'doctor',
  group: 'clusters',
  summary: 'List the problems of the cluster, the most serious first, each with the command that repairs it.',
  examples: ['doctor'],
  effect: 'reads',
  watches: true,
  run: async ({ driver, wall }) => {
    await driver.refresh(REFRESH_MS);
    const troubles = listFindings({
      status: driver.status(),
      events: readRecordedEvents(driver),
      wall: wall ?? Date.now(),
      now: performance.now(),
      failure: null,
    }).map(({ kind, severity, nodes, text, evidence, remedy }) => ({
      id: kind,
      severity,
      nodes,
      text,
      fix: formatRemedy(remedy),
      evidence,
    }));
    const lines = troubles.flatMap(({ fix, severity, text }) => [
      `${severity === 'error' ? '!!' : ' !'} ${text}`,
      `   -> ${fix}`,
    ]);
    const exit = troubles.some(({ id }) => id === 'quorum') ? EXIT_NO_QUORUM : 0;
    return { lines: lines.length === 0 ? ['No trouble found.'] : lines, json: { troubles }, exit };
  },
});

/** Returns the cluster events recorded so far. `onEvent` passes them to a new listener at once. */
function readRecordedEvents(driver: ClusterDriver): readonly ClusterEvent[] {
  const events: ClusterEvent[] = [];
  driver.onEvent((event) => events.push(event))();
  return events;
}
