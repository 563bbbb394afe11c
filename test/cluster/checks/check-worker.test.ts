import { afterAll, expect, it } from 'vitest';
import type { RecordedOperation } from '../../../src/check/history.ts';
import { CheckWorker } from '../../../src/cluster/checks/check-worker.ts';

const get = {
  process: 'c1',
  outcome: 'ok',
  stale: false,
  op: 'get',
  key: 'k',
  revision: 3,
} as const;
const one: RecordedOperation = { ...get, call: 0, return: 1, result: { value: 'a' } };
const other: RecordedOperation = { ...get, call: 2, return: 3, result: { value: 'b' } };
const worker = new CheckWorker();
afterAll(() => worker.close());

it('gives each of several open checks its own verdict', async () => {
  const checks = [
    worker.checkWindows([one]),
    worker.check('epoch 7', [one, other]),
    worker.checkWindows([one, other]),
  ];
  expect(await Promise.all(checks)).toMatchObject([
    { linearizable: 1, culprit: null },
    { verdict: 'not-linearizable', page: expect.stringContaining('epoch 7') },
    { culprit: { verdict: 'not-linearizable' } },
  ]);
});

it('rejects when its thread fails, and starts another', async () => {
  await expect(worker.checkWindows([null as never])).rejects.toThrow();
  expect(await worker.checkWindows([one])).toMatchObject({ linearizable: 1 });
});
