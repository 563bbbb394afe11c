import { expect, it } from 'vitest';
import { asLogIndex, asNodeId } from '../../../../src/base/brand.ts';
import { isOutgrown, judgePeer } from '../../../../src/store/raft/members/admission.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');
const n3 = asNodeId('n3');
const list = (since: number, voters = [n1, n2]) => ({ since: asLogIndex(since), voters });

it('admits an unknown node only if it knows a newer configuration and can be answered', () => {
  const own = { self: n1, members: [n1, n2], list: list(5), decidesAlone: false };
  const claim = { peer: n3, list: list(6), hasAddress: true };
  expect(judgePeer(own, claim)).toBeNull();
  for (const other of [
    { list: list(5) },
    { list: list(4) },
    { list: null },
    { hasAddress: false },
  ]) {
    expect(judgePeer(own, { ...claim, ...other })?.hint).toMatch(/^n3 is not a member/);
  }

  expect(judgePeer({ ...own, decidesAlone: true }, claim)).not.toBeNull();
});

it('refuses a member whose list contradicts its own, but not one that sends none', () => {
  const own = { self: n1, members: [n1, n2], list: list(0), decidesAlone: false };
  const claim = { peer: n2, hasAddress: false };
  expect(judgePeer(own, { ...claim, list: list(0, [n2, n3]) })?.hint).toMatch(
    /^n2 counts n2, n3 as voters, n1 counts n1, n2/,
  );
  for (const other of [list(0), list(4, [n2, n3]), null]) {
    expect(judgePeer(own, { ...claim, list: other })).toBeNull();
  }
});

it('refuses a voter of a newer configuration while it decides alone', () => {
  const own = { self: n1, members: [n1, n2], list: list(0, [n1]), decidesAlone: true };
  expect(judgePeer(own, { peer: n2, list: list(4), hasAddress: true })?.hint).toMatch(
    /^n1 runs from an outdated folder/,
  );
  expect(
    judgePeer({ ...own, decidesAlone: false }, { peer: n2, list: list(4), hasAddress: true }),
  ).toBeNull();
});

it('takes the only voter for outgrown unless its own log explains the peer', () => {
  const alone = (since: number, removed = [n3]) => ({
    since: asLogIndex(since),
    current: { voters: [n1], outgoing: [], learners: [], removed },
  });
  expect(isOutgrown(alone(0), n2, list(4, [n1]))).toBe(true);
  expect(isOutgrown(alone(9), n2, list(4))).toBe(true);
  expect(isOutgrown(alone(9, [n2]), n2, list(4))).toBe(false);
  expect(isOutgrown(alone(4), n2, list(4, [n1]))).toBe(false);
  expect(isOutgrown(alone(0), n2, list(0, [n1]))).toBe(false);
});

it('blames no node.json when two nodes with the same members wait to join', () => {
  const own = { self: n1, members: [n1, n2, n3], list: list(0, [n2, n3]), decidesAlone: false };
  expect(judgePeer(own, { peer: n2, hasAddress: true, list: list(0, [n1, n3]) })?.hint).toContain(
    'waits to join',
  );
  expect(judgePeer(own, { peer: n2, hasAddress: true, list: list(0, [n1]) })?.hint).toContain(
    'node.json',
  );
});
