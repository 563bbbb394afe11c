import { expect, it } from 'vitest';
import { createSeededRandom } from '../../../../src/base/random.ts';
import type { ScheduledSimFault } from '../../../../src/lab/sim/faults/faults.ts';
import {
  canOutrunSnapshots,
  drawLargeStoreFaults,
} from '../../../../src/lab/sim/faults/large-store.ts';
import { generateSimOptions, type SimOptions } from '../../../../src/lab/sim/options.ts';
import { simulateCluster } from '../../../../src/lab/sim/run.ts';

/** Busy clients, and none of the troubles that a seed may draw. */
const calm = (seed: number): SimOptions => ({
  ...generateSimOptions(seed, {
    nodes: 3,
    seconds: 3,
    aged: false,
    bursts: false,
    distant: false,
    folders: false,
    hardship: null,
    programs: null,
  }),
  aimsFaults: true,
  ailment: null,
  latencyMs: [0.2, 1],
  thinkMs: [3, 25],
});

it('stops a leader while a voter replays its log', async () => {
  const schedule: readonly ScheduledSimFault[] = [
    { kind: 'slow-replay', entryMs: 50, downMs: 20, atMs: 2_000 },
    { kind: 'stop', node: 'trigger', killMs: 2_000, downMs: 20, when: 'replaying-voter', atMs: 0 },
  ];

  const options = { ...calm(1), snapshotEntries: 10_000 };
  const { failure, figures } = await simulateCluster({ options, schedule });
  expect(failure).toBeNull();
  expect(figures.windows['replaying-voter'].hit).toBe(1);
}, 60_000);

it('crashes a leader whose log outruns its snapshot', async () => {
  const options: SimOptions = {
    ...calm(1),
    snapshotEntries: 10,
    syncMs: [2, 20],
    valueUnits: 3_000,
  };
  expect(canOutrunSnapshots(options)).toBe(true);
  const schedule = drawLargeStoreFaults(options, 3_000, createSeededRandom(1));
  const { failure, figures } = await simulateCluster({ options, schedule });
  expect(failure).toBeNull();
  expect(figures.windows['outrun-snapshot'].hit).toBe(1);
}, 60_000);
