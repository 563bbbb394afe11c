import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { listProcesses, listProcessesWithPs } from '../../../../src/ops/cluster/processes/process-table.ts';

it.skipIf(spawnSync('ps').error !== undefined)('lists a process with its parent and start, also without /proc', async () => {
  for (const all of [await listProcesses(), await listProcessesWithPs()]) {
    const self = all.find(({ pid }) => pid === process.pid);
    expect(self?.parent).toBe(process.ppid);
    expect(self?.started).toBeGreaterThan(0);
  }
});
