import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import type { AppendRequest } from '../../../src/protocol/raft/messages.ts';
import { decodeRaftFrame, encodeRaftFrame } from '../../../src/protocol/raft/raft-frames.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { type Proposal, toProposal } from '../../../src/store/replica/proposal.ts';

const put = (value: string, sequence = 1): Proposal =>
  toProposal({ type: 'put', key: 'k', value, request: { session: 1, sequence, acknowledged: 0 } });
const LARGEST = LIMITS.recordBytes - put('').data.length;

/** Checks that the entry reaches a peer unchanged, and returns its frame. */
function replicate({ data }: Proposal): string {
  const from = asNodeId('n1');
  const to = asNodeId('n2');
  const term = asTerm(1);
  const index = asLogIndex(2 ** 52);
  const entries = [
    {
      index: asLogIndex(index + 1),
      term,
      time: asWallClockTime(1),
      kind: 'command',
      data,
    } as const,
  ];

  const message: AppendRequest = {
    type: 'append-request',
    from,
    to,
    term,
    previous: { index, term },
    entries,
    commit: index,
    readRound: 0,
  };

  const frame = encodeRaftFrame(message);
  expect(Buffer.byteLength(frame)).toBeLessThanOrEqual(LIMITS.peerFrameBytes);
  expect(decodeRaftFrame(frame, from, to)).toEqual({ ok: true, messages: [message] });
  return frame;
}

describe('a proposal', () => {
  it.each(['x', '\n', '"', '\0'])(
    'of the largest size, filled with %j, fits into a peer frame',
    (character) => {
      const proposal = put(character.repeat(LARGEST));
      expect(replicate(proposal).includes('base64')).toBe(character === '\0');
      expect(() => put(character.repeat(LARGEST + 1))).toThrow(
        expect.objectContaining({ kind: 'TOO_LARGE' }),
      );
    },
  );

  it('travels as base64 only if its JSON would not fit into a frame', () => {
    const zeros = '\0'.repeat(690_000);
    const full = zeros + 'x'.repeat(LIMITS.peerFrameBytes - replicate(put(zeros)).length);
    expect([full, `${full}x`].map((value) => replicate(put(value)).includes('base64'))).toEqual([
      false,
      true,
    ]);
  });
});

it('distinguishes writes that grow the store from those that a full store accepts', () => {
  const write = { type: 'put', key: 'k', value: 'v', lease: null } as const;
  const remove = { type: 'delete', key: 'k', start: 'k', end: null } as const;
  const grows = (command: object): boolean =>
    toProposal({ ...command, request: null } as KvCommand).growsStore;
  const transaction = (...failure: object[]) => ({
    type: 'transaction',
    compares: [],
    success: [],
    failure,
  });

  const growing = [
    { type: 'cas', key: 'k', expect: null, value: 'v' },
    { type: 'put', key: 'k', value: 'v' },
    { type: 'grant-lease', ttlMs: 1_000 },
    transaction(remove, write),
  ];

  expect(growing.map(grows)).toEqual([true, true, true, true]);
  expect([remove, { type: 'revoke-lease', lease: 1 }, transaction(remove)].map(grows)).toEqual([
    false,
    false,
    false,
  ]);
});
