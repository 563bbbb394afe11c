import { expect, it } from 'vitest';
import { ReusableMemory } from '../../../../src/store/node/process/reusable-memory.ts';

it.each([
  ['counts freed buffers until new ones take their place', [500, 400, 500, 100, 500, 300, 520, 420], [0, 300, 100, 0]],
  ['does not count what went back to the system', [500, 400, 300, 100, 300, 200], [0, 100, 0]],
  ['does not take later growth of another kind for free memory', [500, 400, 200, 100, 500, 100], [0, 0, 0]],
  ['does not lose free memory to a heap that grows and shrinks', [500, 400, 500, 100, 550, 100, 500, 100], [0, 300, 300, 300]],
])('%s', (_, usedAndBuffers, expected) => {
  const memory = new ReusableMemory();
  const free = expected.map((__, at) => memory.measure(usedAndBuffers[2 * at] ?? 0, usedAndBuffers[2 * at + 1] ?? 0));
  expect(free).toEqual(expected);
});
