import { expect, it } from 'vitest';
import { asLogIndex, asMillis, asNodeId, asTerm } from '../../../../src/base/brand.ts';
import { Progress } from '../../../../src/store/raft/roles/progress.ts';

const PATIENCE_MS = 500;
const PIECE_BYTES = 100;

it('resumes a snapshot at the offset that the peer wants, even if a late reply has acknowledged more', () => {
  const last = { index: asLogIndex(8), term: asTerm(1) };
  const peer = new Progress(asNodeId('n2'), asLogIndex(1), asMillis(0));
  const next = (now: number) =>
    peer.nextPiece(asMillis(now), PIECE_BYTES, 1, PATIENCE_MS)?.offset ?? null;
  const answer = (from: number, now: number): void =>
    peer.onPieceAnswered(last, from, asMillis(now), PATIENCE_MS);
  peer.becomeSnapshot({ last, sizeBytes: 1_000, hash: 'h' }, asMillis(0));
  expect(next(0)).toBe(0);
  answer(100, 10);
  expect(next(10)).toBe(100);

  // The peer has lost all, and then an answer from before arrives.
  answer(0, 20);
  expect(next(20)).toBe(0);
  answer(300, 30);
  expect(next(30)).toBe(300);
  answer(100, 40);
  peer.readRound = 1;
  expect(next(50)).toBeNull();
  expect(next(30 + PATIENCE_MS)).toBe(100);
});
