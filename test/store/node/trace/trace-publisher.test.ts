import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import { parseNotificationParams, parseRpcResult } from '../../../../src/protocol/calls/check.ts';
import type { RaftMessage } from '../../../../src/protocol/raft/messages.ts';
import type { TraceRecord } from '../../../../src/protocol/status/trace.ts';
import { TracePublisher } from '../../../../src/store/node/trace/trace-publisher.ts';

const route = { from: asNodeId('n1'), to: asNodeId('n2') };
const last = { index: asLogIndex(0), term: asTerm(0) };
const vote = (term: number, preVote = false): RaftMessage => ({
  type: 'vote-request',
  ...route,
  term: asTerm(term),
  last,
  preVote,
  transfer: false,
});
const append = (term: number): RaftMessage => ({
  type: 'append-request',
  ...route,
  term: asTerm(term),
  previous: last,
  entries: [
    {
      index: asLogIndex(1),
      term: asTerm(term),
      time: asWallClockTime(0),
      kind: 'command',
      data: 'secret',
    },
  ],
  commit: asLogIndex(0),
  readRound: 0,
});
const piece: RaftMessage = {
  type: 'install-snapshot',
  ...route,
  term: asTerm(1),
  snapshot: { last, sizeBytes: 6, hash: 'secret' },
  offset: 0,
  data: Buffer.from('secret'),
};
const kinds = (records: readonly TraceRecord[]): readonly string[] =>
  records.map((each) => (each.type === 'role' ? each.role : each.message.kind));

function setUp() {
  const clock = { time: 1_000, due: null as (() => void) | null };
  const publisher = new TracePublisher(route.from, {
    now: () => clock.time,
    after: (_, run) => {
      clock.due = run;
      return () => {
        clock.due = null;
      };
    },
  });

  const subscribe = (isDetailed: boolean, after = 0) => {
    const got = {
      records: [] as TraceRecord[],
      omitted: 0,
      complete: [] as unknown[],
      close: () => {},
      bufferedBytes: 0,
      isTerminated: false,
    };

    const connection = {
      get bufferedBytes() {
        return got.bufferedBytes;
      },
      notify: (_: string, params: unknown) => {
        const { records, omitted, isComplete } = parseNotificationParams('trace.records', params);
        got.records.push(...records);
        got.complete.push(isComplete);
        got.omitted += omitted;
        return true;
      },
      whenClosed: (run: () => void) => Object.assign(got, { close: run }),
      terminate: () => Object.assign(got, { isTerminated: true }),
    };

    return Object.assign(got, {
      kept: parseRpcResult('trace.subscribe', {
        records: publisher.subscribe(connection, isDetailed, after),
      }).records,
    });
  };

  const send = (message: RaftMessage, times = 1): void => {
    for (let i = 0; i < times; i += 1) publisher.tracer.sent(message);
  };

  return { clock, publisher, subscribe, send, flush: () => clock.due?.() };
}

describe('the trace of a real node', () => {
  it('holds no values', () => {
    const { subscribe, send, flush } = setUp();
    const got = subscribe(true);
    send(append(1));
    send(piece);
    flush();
    expect(kinds(got.records)).toEqual(['append', 'snapshot']);
    expect(JSON.stringify(got.records)).not.toContain('secret');
  });

  it('samples load, counts what it leaves out, and never an election', () => {
    const { subscribe, send, flush } = setUp();
    const got = subscribe(true);
    send(append(1), 10_000);
    send(vote(2), 1_000);
    flush();
    const appends = kinds(got.records).filter((kind) => kind === 'append').length;
    expect(appends).toBe(32 + 1_024);
    expect(appends + got.omitted).toBe(10_000);
    expect(got.records).toHaveLength(appends + 1_000);
  });

  it('sends the opening burst apart from the first gap, and reports a gap of received messages too', () => {
    const { publisher, subscribe, send, flush } = setUp();
    const got = subscribe(true);
    send(append(1), 32 + 1_024);
    expect(publisher.wants(route.to, false)).toBe(false);
    flush();
    expect(got).toMatchObject({ omitted: 0, complete: [true, true, true, false] });
  });

  it('keeps the last election for a later subscriber, through load and endless pre-votes', () => {
    const { clock, subscribe, send } = setUp();
    for (let term = 1; term < 1_000; term += 1) send(vote(term));
    clock.time += 1;
    for (const message of [vote(1_000, true), vote(1_000), append(1_000)]) send(message);
    send(append(1_000), 10_000);
    send(vote(1_001, true), 10_000);
    expect(clock.due).toBeNull();
    expect(kinds(subscribe(false, 1_000).kept).slice(0, 3)).toEqual(['pre-vote', 'vote', 'append']);
    expect(subscribe(false).kept).toHaveLength(512);
  });

  it('traces other messages only while a subscriber wants them', () => {
    const { publisher, subscribe } = setUp();
    subscribe(false);
    expect(publisher.wants(route.to, true)).toBe(false);
    const open = subscribe(true);
    expect(publisher.wants(route.to, true)).toBe(true);
    open.close();
    expect(publisher.wants(route.to, true)).toBe(false);
  });

  it('gives a slow subscriber only elections, and disconnects a stuck one', () => {
    const { subscribe, send, flush } = setUp();
    const slow = subscribe(true);
    const stuck = subscribe(true);
    slow.bufferedBytes = 1e6;
    stuck.bufferedBytes = 1e7;
    send(piece);
    send(vote(2));
    flush();
    expect([kinds(slow.records), slow.omitted, stuck.isTerminated]).toEqual([['vote'], 1, true]);
  });
});
