import { expect, it } from 'vitest';
import {
  asLogIndex,
  asMillis,
  asNodeId,
  asTerm,
  asWallClockTime,
} from '../../../../src/base/brand.ts';
import type {
  AppendReply,
  AppendRequest,
  RaftMessage,
} from '../../../../src/protocol/raft/messages.ts';
import {
  HeartbeatRepeater,
  type HeartbeatRepeaterOptions,
} from '../../../../src/store/net/peers/heartbeat-repeater.ts';

type Status = ReturnType<HeartbeatRepeaterOptions['status']>;

const from = asNodeId('n1');
const to = asNodeId('n2');
const term = asTerm(2);
const previous = { index: asLogIndex(7), term };
const entries = [
  { index: asLogIndex(8), term, time: asWallClockTime(0), kind: 'command', data: 'o' },
] as const;
const REQUEST: AppendRequest = {
  type: 'append-request',
  from,
  to,
  term,
  previous,
  entries,
  commit: asLogIndex(7),
  readRound: 3,
};
const REPLY: AppendReply = {
  type: 'append-reply',
  from,
  to,
  term,
  matched: previous.index,
  hint: previous,
  readRound: 3,
};
const LEADER: Status = { role: 'leader', term, leader: from };
const FOLLOWER: Status = { role: 'follower', term, leader: to };

/**
 * Sends `message` at time 0. Returns a function that tells what is repeated at `time`, in a turn
 * that has lasted `busyMs`.
 */
function afterSending(
  message: RaftMessage,
  status: Status,
): (time: number, busyMs?: number) => readonly RaftMessage[] {
  const queued: RaftMessage[] = [];
  const flushed: RaftMessage[] = [];
  let now = 0;
  const repeater = new HeartbeatRepeater(
    { send: (each) => queued.push(each), flush: () => flushed.push(...queued.splice(0)) },
    { clock: { now: () => asMillis(now) }, heartbeatMs: 50, electionMs: 500, status: () => status },
  );

  repeater.send(message);
  expect(queued.splice(0)).toEqual([message]);
  return (time, busyMs = time) => {
    now = time;
    repeater.repeatIfLate(busyMs);
    return flushed.splice(0);
  };
}

it.each([
  ['a leader repeats its request without entries', REQUEST, LEADER, { ...REQUEST, entries: [] }],
  ['a follower repeats its reply', REPLY, FOLLOWER, REPLY],
])('%s, once in each heartbeat interval of a long turn', (_, message, status, repeated) => {
  const at = afterSending(message, status);
  expect([at(49), at(50), at(99), at(100), at(400, 10)]).toEqual([
    [],
    [repeated],
    [],
    [repeated],
    [],
  ]);
});

it.each<[string, RaftMessage, Status]>([
  ['has stepped down', REQUEST, { role: 'follower', term, leader: null }],
  ['leads a later term', REQUEST, { role: 'leader', term: asTerm(3), leader: from }],
  ['has lost its leader', REPLY, { role: 'pre-candidate', term, leader: null }],
  ['has left the cluster', REQUEST, null],
  ['has sent another kind of message', { type: 'timeout-now', from, to, term }, LEADER],
])('a node that %s repeats nothing', (_, message, status) => {
  expect(afterSending(message, status)(100)).toEqual([]);
});

it('stops after twenty election timeouts without a new message', () => {
  const at = afterSending(REQUEST, LEADER);
  expect([at(10_000).length, at(10_050).length]).toEqual([1, 0]);
});
