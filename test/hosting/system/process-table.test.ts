import { expect, it } from 'vitest';
import { listProcesses, listProcessesWithPs } from '../../../src/hosting/system/process-table.ts';
import { needs } from '../../support/programs.ts';

it('lists a process with its parent and start, also without /proc', needs('ps'), async () => {
  for (const all of [await listProcesses(), await listProcessesWithPs()]) {
    const self = all.find(({ pid }) => pid === process.pid);
    expect(self?.parent).toBe(process.ppid);
    expect(self?.started).toBeGreaterThan(0);
  }
});
