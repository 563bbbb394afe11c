import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { RPC_METHODS } from '../../../src/protocol/calls/methods.ts';
import { encodeRaftMessage } from '../../../src/protocol/raft/raft-codec.ts';
import {
  decodeRaftFrame,
  encodeRaftFrame,
  type RaftFrameDecodeResult,
} from '../../../src/protocol/raft/raft-frames.ts';
import { FROM, messages, TO } from '../../support/arbitrary-messages.ts';

const decode = (text: string): RaftFrameDecodeResult => decodeRaftFrame(text, FROM, TO);
const heartbeat = {
  from: FROM,
  to: TO,
  term: 2,
  prevLogIndex: 7,
  prevLogTerm: 1,
  leaderCommit: 7,
  readRound: 3,
  entries: [] as unknown[],
};

describe('a frame between peers', () => {
  it('decodes to what was encoded', async () => {
    await fc.assert(
      fc.property(messages, (message) => {
        expect(decode(encodeRaftFrame(message))).toEqual({ ok: true, messages: [message] });
      }),
      { numRuns: 500 },
    );
  });

  it('is JSON-RPC 2.0 as the method table describes it', async () => {
    await fc.assert(
      fc.property(messages, (message) => {
        const { jsonrpc, method, params, ...rest } = JSON.parse(encodeRaftFrame(message)) as Record<
          string,
          unknown
        >;
        expect({ jsonrpc, rest }).toEqual({ jsonrpc: '2.0', rest: {} });
        expect({ method, params }).toEqual(encodeRaftMessage(message));
        expect(
          RPC_METHODS[method as 'raft.timeoutNow'].params.safeParse(params).error,
        ).toBeUndefined();
      }),
    );
  });

  it('means the same in any order of members and with any blanks', async () => {
    await fc.assert(
      fc.property(messages, fc.constantFrom(0, 1), (message, indent) => {
        const { method, params } = encodeRaftMessage(message);
        const turned = Object.fromEntries(Object.entries(params).reverse());
        const text = JSON.stringify({ params: turned, method, jsonrpc: '2.0' }, null, indent);
        expect(decode(text)).toEqual({ ok: true, messages: [message] });
      }),
    );
  });

  it('holds the same entries for each follower', async () => {
    await fc.assert(
      fc.property(messages, (message) => {
        const other = { ...message, to: asNodeId('n3') };
        expect(decodeRaftFrame(encodeRaftFrame(message), FROM, TO)).toEqual({
          ok: true,
          messages: [message],
        });
        expect(decodeRaftFrame(encodeRaftFrame(other), FROM, asNodeId('n3'))).toEqual({
          ok: true,
          messages: [other],
        });
      }),
    );
  });

  it('is refused with another sender or receiver', async () => {
    await fc.assert(
      fc.property(messages, (message) => {
        expect(decodeRaftFrame(encodeRaftFrame(message), TO, FROM).ok).toBe(false);
      }),
    );
  });

  it('never throws on any text', async () => {
    await fc.assert(fc.property(fc.string(), (text) => void decode(text)));
  });

  it.each([
    ['a number with a leading zero', '"term":2', '"term":02'],
    ['a number beyond the safe ones', '"leaderCommit":7', '"leaderCommit":9007199254740993'],
    ['a number of twenty digits', '"leaderCommit":7', '"leaderCommit":10000000000000000000'],
    ['no number', '"leaderCommit":7', '"leaderCommit":'],
    ['a log ahead of the term', '"prevLogTerm":1', '"prevLogTerm":3'],
    ['an entry ahead of the term', '"entries":[]', '"entries":[[3,5,"x"]]'],
    ['entries that nest', '"entries":[]', `"entries":${'['.repeat(50_000)}${']'.repeat(50_000)}`],
    [
      'too many entries',
      '"entries":[]',
      `"entries":[${'[2,5],'.repeat(LIMITS.appendEntries)}[2,5]]`,
    ],
    ['something after its end', '"entries":[]}}', '"entries":[]}}}}'],
    ['a member more', '"entries":[]', '"entries":[],"x":[]'],
  ])('is refused with %s', (_, from, to) => {
    const text = JSON.stringify({
      jsonrpc: '2.0',
      method: 'raft.appendEntries',
      params: heartbeat,
    });
    expect(decode(text).ok).toBe(true);
    expect(text.split(from)).toHaveLength(2);
    expect(decode(text.replace(from, to)).ok).toBe(false);
  });

  it('may be a batch, and is refused whole with one bad call', () => {
    const call = { jsonrpc: '2.0', method: 'raft.appendEntries', params: heartbeat };
    expect(decode(JSON.stringify([call, call]))).toMatchObject({
      ok: true,
      messages: [{ commit: 7 }, { commit: 7 }],
    });
    expect(decode(JSON.stringify([call, { ...call, params: { ...heartbeat, term: 0 } }])).ok).toBe(
      false,
    );
  });

  it('asks nothing', () => {
    expect(
      decode(
        JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'raft.appendEntries', params: heartbeat }),
      ).ok,
    ).toBe(false);
    expect(decode('{"jsonrpc":"2.0","id":1,"result":{}}').ok).toBe(false);
  });
});
