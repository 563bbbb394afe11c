import { expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import type { AppendReply } from '../../../src/protocol/raft/messages.ts';
import type { RaftPersistBatch } from '../../../src/store/raft/effects.ts';
import { AcknowledgementGuard } from '../../../src/store/replica/acknowledgement-guard.ts';

const from = asNodeId('n2');
const to = asNodeId('n1');
const term = asTerm(1);
const time = asWallClockTime(1);

function replyFor(index: number): AppendReply {
  const matched = asLogIndex(index);
  return {
    type: 'append-reply',
    from,
    to,
    term,
    matched,
    hint: { index: matched, term },
    readRound: 0,
  };
}

const batchOf = (...indexes: readonly number[]): RaftPersistBatch => ({
  hardState: null,
  entries: indexes.map((index) => ({
    index: asLogIndex(index),
    term,
    time,
    kind: 'noop',
    data: '',
  })),
  commit: asLogIndex(0),
});

function expectLimit(guard: AcknowledgementGuard, index: number): void {
  guard.check([replyFor(index)]);
  expect(() => guard.onReady({ messages: [replyFor(index + 1)], restore: null })).toThrow(
    'entries are on the disk',
  );
}

it.each([
  { indexes: [], lacksRoom: false, limit: 5 },
  { indexes: [6, 7], lacksRoom: false, limit: 7 },
  { indexes: [6, 7], lacksRoom: true, limit: 5 },
  { indexes: [3], lacksRoom: false, limit: 3 },
  { indexes: [3], lacksRoom: true, limit: 2 },
])(
  'allows $limit entries after $indexes were written to a log of five (full: $lacksRoom)',
  ({ indexes, lacksRoom, limit }) => {
    const guard = new AcknowledgementGuard(term, 5);
    guard.onWritten(batchOf(...indexes), lacksRoom);
    expectLimit(guard, limit);
  },
);

it('counts a received snapshot before the log has restarted', () => {
  const guard = new AcknowledgementGuard(term, 5);
  const configuration = { voters: [from, to], outgoing: [], learners: [] };
  guard.onReady({
    messages: [],
    restore: { last: replyFor(20).hint, time, configuration, sizeBytes: 1, hash: '' },
  });
  guard.onWritten(batchOf(6), true);
  expectLimit(guard, 20);
});

it('allows an acknowledgement whose entries a later term has replaced', () => {
  const guard = new AcknowledgementGuard(term, 5);
  guard.onWritten(
    { ...batchOf(3), hardState: { term: asTerm(2), votedFor: null, repairFrom: null } },
    false,
  );
  expect(() => guard.check([replyFor(5)])).not.toThrow();
});
