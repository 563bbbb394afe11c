import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { toStoredFault } from '../../../src/cluster/faults/active-fault.ts';
import { createBriefFault } from '../../../src/cluster/faults/ended-faults.ts';
import { EMPTY_LEDGER, removeNodesFromLedger } from '../../../src/cluster/faults/ledger.ts';
import { ClusterRecording } from '../../../src/cluster/recording/recording.ts';
import {
  clearLedger,
  readEndedFaults,
  recordEndedFaults,
  writeLedger,
} from '../../../src/hosting/local/folder/ledger-file.ts';
import { NO_ACTIVE_FAULT_RULES } from '../../../src/protocol/fault/plan.ts';
import { fakeClusterStatus, fakeEvent, fakeFault, fakeIds } from '../../support/fake-picture.ts';

it('keeps the latest ended faults for other processes, and adds nothing to the ledger that older releases read', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'raftkv-ended-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const ledger = {
    ...EMPTY_LEDGER,
    faults: [{ ...toStoredFault(fakeFault(1, 'kill n1,n2')), ...NO_ACTIVE_FAULT_RULES }],
  };

  const left = removeNodesFromLedger(ledger, fakeIds(1), ['kill']);
  writeFileSync(join(dir, 'ended-faults.json'), '{"faults": [', { mode: 0o600 });
  for (const each of [ledger, left]) await writeLedger(dir, each);
  expect(await readEndedFaults(dir)).toMatchObject([{ id: 1, nodes: ['n1'] }]);
  expect(JSON.parse(readFileSync(join(dir, 'faults.json'), 'utf8'))).toEqual(left);
  const stalls = Array.from({ length: 100 }, (_, since) =>
    createBriefFault('stall', fakeIds(1), since, 2_000),
  );

  await recordEndedFaults(dir, stalls);
  expect(await readEndedFaults(dir)).toEqual(stalls.slice(-64));
  await clearLedger(dir);
  expect(await readEndedFaults(dir)).toEqual([]);
});

it('finds the ended faults of a recording in its frames, also beyond a key frame', () => {
  const written = new ClusterRecording();
  const read = new ClusterRecording();
  const status = fakeClusterStatus(3);
  written.append({ ...status, faults: [fakeFault(1, 'pause n2')] }, [], 0, 0);
  written.append(status, [fakeEvent(1, 'stall n1 2000ms', { kind: 'fault', time: 1 })], 1, 1);
  for (let time = 2; time < 100; time += 1) {
    written.append(status, [fakeEvent(time, 'a note')], time, time);
  }

  for (const line of written.lines()) read.read(line);
  expect(read.statusAt(99).endedFaults).toMatchObject([
    { label: 'pause n2', until: 1 },
    { label: 'stall n1 2s', until: 2_001 },
  ]);

  expect(read.statusAt(0).endedFaults).toBeUndefined();
});
