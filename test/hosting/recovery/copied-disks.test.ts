import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { chooseCopies } from '../../../src/hosting/recovery/copied-disks.ts';
import { planLive } from '../../../src/hosting/recovery/live-plan.ts';
import { parseRpcResult } from '../../../src/protocol/calls/check.ts';
import type { RecoveryState } from '../../../src/protocol/calls/recovery-methods.ts';
import { logRecordByteLength } from '../../../src/store/storage/wal/record.ts';
import { LOG_SEGMENT_HEADER_BYTES } from '../../../src/store/storage/wal/segment.ts';
import { CLUSTER_ID, entriesOf, writeNode } from '../../store/offline/recovery/written-node.ts';

const TERMS = [1, 1, 1, 1, 1];

function stateOf(id: string, lastIndex: number, own: object = {}): RecoveryState {
  const voters = ['n1', 'n2', 'n3'];
  return parseRpcResult('recovery.state', {
    id,
    clusterName: 'test',
    configuredId: CLUSTER_ID,
    disk: 'damaged',
    leader: null,
    term: 1,
    last: { index: lastIndex, term: 1 },
    lastTime: null,
    commitIndex: 1,
    terms: [{ index: 1, term: 1 }],
    lineage: [],
    keys: 1,
    revision: 1,
    hasUnappliedWrites: true,
    quotaBytes: null,
    configuration: { voters, outgoing: [], learners: [], joining: [], removed: [] },
    members: [],
    ...own,
  });
}

/** Damages the record after `lastIndex`, and returns the answer of the running member. */
async function copyDamaged(copies: string, id: string, lastIndex: number): Promise<RecoveryState> {
  await writeNode(join(copies, id), id, TERMS);

  const file = join(copies, id, 'wal', '00000001.log');
  const at = entriesOf(TERMS)
    .slice(0, lastIndex)
    .reduce((sum, entry) => sum + logRecordByteLength(entry), LOG_SEGMENT_HEADER_BYTES);
  writeFileSync(file, readFileSync(file).fill(1, at, at + 1));

  return stateOf(id, lastIndex);
}

it.each([
  [4, { isJoined: true, best: { last: { index: TERMS.length } } }],
  [5, null],
  [6, null],
])('uses joined copies only if they beat a memory of %i entries', async (inMemory, plan) => {
  const copies = mkdtempSync(join(tmpdir(), 'raftkv-copies-'));
  onTestFinished(() => rmSync(copies, { recursive: true }));
  const states = [
    await copyDamaged(copies, 'n1', 1),
    await copyDamaged(copies, 'n2', 3),
    stateOf('n3', inMemory, { halt: 'files-removed' }),
  ];

  const choice = await chooseCopies(copies, planLive({ states, failures: new Map() }));
  expect(choice).toMatchObject({ plan, copied: ['n1', 'n2'] });
});
