/** The checks that no bug of the museum reaches, because another check catches it first. */
import { expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import { isExcusable } from '../../../src/lab/sim/excusable-invariants.ts';
import { SimInvariantMonitor } from '../../../src/lab/sim/invariant-monitor.ts';
import { checkSynced } from '../../../src/lab/sim/machine/synced-files.ts';
import { MembershipMonitor } from '../../../src/lab/sim/membership-monitor.ts';
import { MessageMonitor } from '../../../src/lab/sim/message-monitor.ts';
import type { AppendReply } from '../../../src/protocol/raft/messages.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { BEFORE_FIRST_LOG_ENTRY } from '../../../src/store/raft/log/log.ts';
import { CrashableMemoryDisk } from '../../../src/store/storage/memory/memory-disk.ts';
import { snapshotFileName } from '../../../src/store/storage/snapshots/snapshot-format.ts';
import { SimReplicas } from '../../support/sim-replicas.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');
const term = asTerm(1);
const index = asLogIndex(1);
const REPLY: AppendReply = {
  type: 'append-reply',
  from: n1,
  to: n2,
  term,
  matched: index,
  hint: { index, term },
  readRound: 0,
};

it.each([
  ['a new leader holds everything committed before: {"leader":"n1"}', true],
  ['a read sees all that ended before it began', true],
  ['entries are on the disk before they are acknowledged', false],
  ['a node that knows that its disk is old stays halted', false],
  ['a call ends by its deadline', false],
])('a wrong folder excuses "%s": %s', (invariant, expected) =>
  expect(isExcusable(invariant)).toBe(expected),
);

it.each([
  ['entries are on the disk', REPLY],
  [
    'a vote is on disk',
    { type: 'vote-reply', from: n1, to: n2, term, preVote: false, granted: true, refusal: null },
  ],
] as const)('a restart checks again that %s', (invariant, message) => {
  const referee = new SimInvariantMonitor(() => 0);
  referee.sent(message);
  const log = {
    snapshot: null,
    offset: BEFORE_FIRST_LOG_ENTRY,
    entries: [],
    commitHint: asLogIndex(0),
    tornBytes: 0,
    damage: null,
  };

  expect(() =>
    referee.restarted(n1, { ...log, hardState: { term, votedFor: null, repairFrom: null } }),
  ).toThrow(invariant);
});

it('a snapshot may replace the log only when its name is synced', () => {
  const memory = new CrashableMemoryDisk();
  const configuration = { voters: [n1], outgoing: [], learners: [] };
  const reset = {
    last: { index, term },
    time: asWallClockTime(0),
    configuration,
    sizeBytes: 0,
    hash: '',
  };

  const check = (): void =>
    checkSynced(memory, { hardState: null, reset, entries: [], commit: index }, false);
  memory.create(`/data/snap/${snapshotFileName(index, term)}`, () => {});
  memory.run();
  expect(check).toThrow('a snapshot is synced');
  memory.syncDir('/data/snap', () => {});
  memory.run();
  expect(check).not.toThrow();
});

async function startAlone(): Promise<SimReplicas> {
  const replicas = new SimReplicas(1);
  await replicas.elect();
  await replicas.run(100);
  return replicas;
}

it('a node may not acknowledge a stored entry that its leader lacks', async () => {
  const longer = await startAlone();
  const shorter = await startAlone();
  longer.propose(n1, encodeKvCommand({ type: 'open-session' }));
  await longer.run(100);
  const monitor = new MessageMonitor(() => shorter.member(n1));
  monitor.sent(longer.member(n1), REPLY);
  expect(() => monitor.sent(longer.member(n1), { ...REPLY, matched: asLogIndex(3) })).toThrow(
    "only its leader's entries",
  );
});

it('a leader may not commit by counting the copies of an older entry', async () => {
  const replica = (await startAlone()).replica(n1);
  const monitor = new MembershipMonitor((entry) => entry.term === term);
  const status = { ...replica.coreStatus(), term: asTerm(2) };
  monitor.observe({ ...status, commitIndex: asLogIndex(0) }, replica);
  expect(() => monitor.observe(status, replica)).toThrow('only with an entry of its own term');
});
