import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LIMITS } from '../../../src/base/limits.ts';
import { PEER_FRAME_LIMITS, parseRpcFrame } from '../../../src/protocol/calls/guard.ts';
import { RPC_METHODS } from '../../../src/protocol/calls/methods.ts';
import { RAFT_METHOD_SPECS } from '../../../src/protocol/calls/raft-methods.ts';
import { decodeRaftMessage, encodeRaftMessage } from '../../../src/protocol/raft/raft-codec.ts';
import { FROM, messages, TO } from '../../support/arbitrary-messages.ts';

describe('a message between peers', () => {
  it('comes out as it went in, through a frame', async () => {
    await fc.assert(
      fc.property(messages, (message) => {
        const text = JSON.stringify({ jsonrpc: '2.0', ...encodeRaftMessage(message) });
        const guarded = parseRpcFrame(text, PEER_FRAME_LIMITS);
        expect(guarded).toMatchObject({ type: 'calls' });
        const call = guarded.type === 'calls' ? guarded.calls[0] : undefined;
        expect(decodeRaftMessage(call?.method ?? '', call?.params, FROM, TO)).toEqual({
          ok: true,
          message,
        });
      }),
      { numRuns: 500 },
    );
  });

  it('has the form that the method table describes', async () => {
    await fc.assert(
      fc.property(messages, (message) => {
        const { method, params } = encodeRaftMessage(message);
        expect(RPC_METHODS[method].params.safeParse(params).error).toBeUndefined();
      }),
    );
  });

  it('is refused when it comes from or is meant for another', async () => {
    await fc.assert(
      fc.property(messages, (message) => {
        const { method, params } = encodeRaftMessage(message);
        expect(decodeRaftMessage(method, params, TO, FROM)).toMatchObject({ ok: false });
      }),
    );
  });

  // The bug: the check of a message accepted text that was not whole base64. Only the snapshot's
  // own checksums refused it.
  it('never passes with a piece of a snapshot that is no base64', async () => {
    await fc.assert(
      fc.property(
        messages,
        fc.constantFrom('', '1', 'AA', 'AAA', 'AA=', 'A===', '=', 'AAAA=', 'AA==AA==', 'AA-_'),
        (message, data) => {
          fc.pre(message.type === 'install-snapshot');
          const { method, params } = encodeRaftMessage(message);
          expect(decodeRaftMessage(method, { ...params, data }, FROM, TO).ok).toBe(false);
        },
      ),
      { numRuns: 100 },
    );
  });

  it('never passes with a member spoilt, missing or added, and never throws', async () => {
    const junk = fc.oneof(
      fc.constantFrom<unknown>(
        -1,
        0.5,
        2 ** 53,
        Number.POSITIVE_INFINITY,
        Number.NaN,
        undefined,
        '',
        '1',
        {},
        [[]],
        [null],
        [{}],
      ),
      fc.constant('__proto__'),
    );

    await fc.assert(
      fc.property(messages, fc.nat(), junk, (message, pick, value) => {
        const { method, params } = encodeRaftMessage(message);
        const names = Object.keys(params);
        const name = names[pick % names.length] ?? '';
        const without = Object.fromEntries(
          Object.entries(params).filter(([other]) => other !== name),
        );

        expect(decodeRaftMessage(method, { ...params, [name]: value }, FROM, TO).ok).toBe(false);
        expect(decodeRaftMessage(method, without, FROM, TO).ok).toBe(false);

        // A hello may grow; all others are fixed for good.
        expect(decodeRaftMessage(method, { ...params, added: value }, FROM, TO).ok).toBe(
          method === 'raft.hello',
        );
      }),
      { numRuns: 500 },
    );
  });

  it('never throws on anything at all', async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(...Object.keys(RAFT_METHOD_SPECS), 'constructor'),
        fc.anything(),
        (method, params) => {
          expect(decodeRaftMessage(method, params, FROM, TO).ok).toBe(false);
        },
      ),
    );
  });

  it('may hold as many entries as an append may, within the bounds of a frame', () => {
    const entry = [1, 1_700_000_000_000, '', 'config'];
    const params = {
      from: FROM,
      to: TO,
      term: 1,
      prevLogIndex: 0,
      prevLogTerm: 0,
      entries: Array.from({ length: LIMITS.appendEntries }, () => entry),
      leaderCommit: 0,
      readRound: 0,
    };

    const text = JSON.stringify({ jsonrpc: '2.0', method: 'raft.appendEntries', params });
    expect(parseRpcFrame(text, PEER_FRAME_LIMITS).type).toBe('calls');
    expect(decodeRaftMessage('raft.appendEntries', params, FROM, TO)).toMatchObject({ ok: true });
  });

  it('fits its frame whatever the text: six bytes of JSON for each unit of a whole append', () => {
    const worst = '\u0001'.repeat(LIMITS.appendBytes);
    expect(JSON.stringify(worst).length).toBeLessThan(PEER_FRAME_LIMITS.bytes - 100_000);
  });

  it('turns a negative zero into a plain one', () => {
    const decoded = decodeRaftMessage(
      'raft.timeoutNow',
      { from: FROM, to: TO, term: -0 },
      FROM,
      TO,
    );
    expect(decoded.ok && Object.is(decoded.message.term, 0)).toBe(true);
  });
});
