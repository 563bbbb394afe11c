import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createSeededRandom } from '../../../../src/base/random.ts';
import { simulatePowerLoss } from '../../../../src/hosting/local/faults/power-loss.ts';
import { clusterFilePaths } from '../../../../src/hosting/local/folder/directory.ts';
import { encodeDiskOperation } from '../../../../src/store/node/faults/operation-records.ts';
import { CrashableMemoryDisk } from '../../../../src/store/storage/memory/memory-disk.ts';

it('lets the event loop run while it decodes and replays a long log', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'raftkv-power-loss-'));
  mkdirSync(clusterFilePaths.data(dir, 'n1'), { recursive: true });
  const log = Array.from({ length: 1_000 }, (_, i) =>
    encodeDiskOperation({ op: 'found', path: 'log', size: 3 }, Buffer.from(`${i}`)),
  );

  writeFileSync(clusterFilePaths.operations(dir, 'n1'), Buffer.concat(log.flat()));
  const steps = [vi.spyOn(JSON, 'parse'), vi.spyOn(CrashableMemoryDisk.prototype, 'run')];
  let total = 0;
  let mostInOneTurn = 0;
  let turn = setImmediate(function count() {
    const done = steps.reduce((sum, { mock }) => sum + mock.calls.length, 0);
    mostInOneTurn = Math.max(mostInOneTurn, done - total);
    total = done;
    turn = setImmediate(count);
  });

  onTestFinished(() => {
    clearImmediate(turn);
    vi.restoreAllMocks();
    rmSync(dir, { recursive: true });
  });

  await simulatePowerLoss(dir, 'n1', createSeededRandom(1));
  expect(total).toBeGreaterThanOrEqual(2_000);
  expect(mostInOneTurn).toBeLessThan(1_000);
  expect(readFileSync(join(clusterFilePaths.data(dir, 'n1'), 'log'), 'utf8')).toBe('999');
});
