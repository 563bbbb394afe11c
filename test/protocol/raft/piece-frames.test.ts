import { expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import type { InstallSnapshot } from '../../../src/protocol/raft/messages.ts';
import {
  decodePieceFrame,
  encodePieceFrame,
  encodeRaftFrame,
} from '../../../src/protocol/raft/raft-frames.ts';

const from = asNodeId('n1');
const to = asNodeId('n2');
const pieceOf = (data: Buffer): InstallSnapshot => ({
  type: 'install-snapshot',
  from,
  to,
  term: asTerm(2),
  snapshot: {
    last: { index: asLogIndex(9), term: asTerm(1) },
    sizeBytes: 1e6,
    hash: 'a'.repeat(64),
  },
  offset: 70,
  data,
});

it('carries the bytes of a piece as they are, line feeds included', () => {
  const piece = pieceOf(Buffer.alloc(LIMITS.snapshotPieceBytes, Buffer.from([0x0a, 0xff, 0])));
  const frame = encodePieceFrame(piece);
  expect(frame.length).toBeLessThan(piece.data.length + 300);
  expect(decodePieceFrame(frame, from, to)).toEqual({ ok: true, messages: [piece] });
});

it.each([
  ['no bytes', encodePieceFrame(pieceOf(Buffer.alloc(0)))],
  ['too many bytes', encodePieceFrame(pieceOf(Buffer.alloc(LIMITS.snapshotPieceBytes + 1)))],
  ['no line feed', Buffer.from(encodeRaftFrame(pieceOf(Buffer.alloc(3))))],
  ['no JSON', Buffer.from('piece\nbytes')],
  ['another sender', encodePieceFrame({ ...pieceOf(Buffer.alloc(3)), from: asNodeId('n3') })],
  ['another message', Buffer.from('{"jsonrpc":"2.0","method":"raft.timeoutNow","params":{}}\nx')],
])('refuses a binary frame with %s', (_, frame) => {
  expect(decodePieceFrame(frame, from, to).ok).toBe(false);
});
