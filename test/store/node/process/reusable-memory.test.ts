import { expect, it } from 'vitest';
import { ReusableMemory } from '../../../../src/store/node/process/reusable-memory.ts';

it.each([
  [
    'counts freed buffers until new ones take their place',
    [500, 400, 500, 100, 500, 300, 520, 420],
    [0, 300, 100, 0],
  ],
  ['does not count what went back to the system', [500, 400, 300, 100, 300, 200], [0, 100, 0]],
  [
    'does not take later growth of another kind for free memory',
    [500, 400, 200, 100, 500, 100],
    [0, 0, 0],
  ],
  [
    'does not lose free memory to a heap that grows and shrinks',
    [500, 400, 500, 100, 550, 100, 500, 100],
    [0, 300, 300, 300],
  ],
])('%s', (_, usedAndBuffers, expected) => {
  const memory = new ReusableMemory();
  const free = expected.map((__, at) =>
    memory.measure(usedAndBuffers[2 * at] ?? 0, usedAndBuffers[2 * at + 1] ?? 0),
  );
  expect(free).toEqual(expected);
});

it.each([
  [160, 192, 50],
  [170, 192, 0],
  [3_700, 4_000, 50],
  [3_850, 4_000, 0],
])(
  'counts freed buffers only while a process of %d MiB keeps a margin below %d MiB',
  (used, limit, free) => {
    const memory = new ReusableMemory();
    const mib = 2 ** 20;
    memory.measure(used * mib, 100 * mib, limit * mib);
    expect(memory.measure(used * mib, 50 * mib, limit * mib)).toBe(free * mib);
  },
);
