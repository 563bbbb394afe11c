import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import type { ScheduledSimFault } from '../../../../src/lab/sim/faults/faults.ts';
import { SIM_IMMEDIATE_FIRST_START } from '../../../../src/lab/sim/faults/first-start.ts';
import { generateSimOptions, type SimOptions } from '../../../../src/lab/sim/options.ts';
import { simulateCluster } from '../../../../src/lab/sim/run.ts';

const node = asNodeId('n3');
const COPY: ScheduledSimFault = { kind: 'copy-folder', node, atMs: 1_500 };

/** A quiet cluster, in which only the given faults happen. */
const OPTIONS: SimOptions = {
  ...generateSimOptions(1, {
    nodes: 3,
    seconds: 6,
    transactions: false,
    distant: false,
    folders: false,
    hardship: null,
  }),
  clients: 2,
  clientsPerSession: 1,
  thinkMs: [50, 200],
  latencyMs: [0.2, 1],
  syncMs: [0.2, 1],
  differences: { timeouts: 'none', wrongList: null },
  firstStart: SIM_IMMEDIATE_FIRST_START,
  lostDisks: 'none',
  quotaBytes: null,
  ailment: null,
  lastCrash: false,
};

const REFILLED = 'n3 logs: the disk was outdated';

describe('a simulated cluster keeps its invariants, and notices it', () => {
  it.each<[string, readonly ScheduledSimFault[], string]>([
    [
      'a folder is restored',
      [COPY, { kind: 'restore-folder', node, age: 0, downMs: 50, keepsFlag: false, atMs: 3_000 }],
      REFILLED,
    ],
    [
      'a folder is restored to its first start',
      [
        { ...COPY, atMs: 100 },
        { kind: 'restore-folder', node, age: 0, downMs: 50, keepsFlag: true, atMs: 3_000 },
      ],
      REFILLED,
    ],
    [
      'a volume returns after its node was refilled',
      [{ kind: 'unmount', node, downMs: 50, forMs: 1_500, atMs: 1_500 }],
      REFILLED,
    ],
    [
      'two folders are swapped',
      [{ kind: 'swap-folders', node, other: asNodeId('n1'), forMs: 500, atMs: 1_500 }],
      'n3 down: does not start: foreign',
    ],
    [
      'a folder disappears under its node',
      [{ kind: 'unmount-in-use', node, atMs: 1_500 }],
      'was removed while it ran',
    ],
    [
      'a folder comes from a rehearsal',
      [{ kind: 'rehearsal-folder', node, forMs: 1_500, atMs: 1_500 }],
      'holds another history',
    ],
    [
      'all machines boot without their volumes',
      [{ kind: 'unmount-all', elections: 3, gapMs: 500, atMs: 1_500 }],
      'hold different stores',
    ],
  ])('when %s', async (_, schedule, expected) => {
    const lines: string[] = [];
    const { failure } = await simulateCluster({
      options: OPTIONS,
      schedule,
      onTrace: ({ who, what }) => lines.push(`${who} ${what}`),
    });
    expect(failure).toBeNull();
    expect(lines.filter((line) => line.includes(expected))).not.toEqual([]);
  });
});

it.each([
  [
    'is excused if no witness has reached it',
    2_990,
    'n2 could not know that the folder of n3 is wrong',
  ],
  ['does not happen if the witness stops after its verdict', 3_400, undefined],
])('a loss through an old disk %s', async (_, atMs, excuse) => {
  const schedule: readonly ScheduledSimFault[] = [
    { kind: 'crash', node: asNodeId('n2'), downMs: 2_200, atMs: 1_300 },
    COPY,
    { kind: 'restore-folder', node, age: 0, keepsFlag: false, downMs: 50, atMs: 3_000 },
    { kind: 'crash', node: asNodeId('n1'), downMs: 8_000, atMs },
  ];
  const { failure, figures } = await simulateCluster({
    options: { ...OPTIONS, seconds: 12 },
    schedule,
  });
  expect([failure, figures.excuse]).toEqual([null, excuse]);
});
