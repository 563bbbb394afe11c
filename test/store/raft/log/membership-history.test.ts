import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import type { LogEntry, MembershipConfiguration } from '../../../../src/protocol/raft/log-entry.ts';
import {
  decodeConfiguration,
  encodeConfiguration,
  MembershipHistory,
} from '../../../../src/store/raft/log/membership-history.ts';

const configuration = (...voters: string[]): MembershipConfiguration => ({
  voters: voters.map(asNodeId),
  outgoing: [],
  learners: [],
});
const entry = (index: number, data: string): LogEntry => ({
  index: asLogIndex(index),
  term: asTerm(1),
  time: asWallClockTime(0),
  kind: 'config',
  data,
});

describe('membership', () => {
  it('is the newest configuration in the log, and the one before when that is truncated (Raft §6)', () => {
    const membership = new MembershipHistory(configuration('a'), [
      entry(3, encodeConfiguration(configuration('a', 'b'))),
    ]);
    membership.append(entry(5, encodeConfiguration(configuration('a', 'b', 'c'))));
    expect(membership.members).toEqual(['a', 'b', 'c']);
    membership.truncate(asLogIndex(4));
    expect(membership.members).toEqual(['a', 'b']);
    membership.truncate(asLogIndex(1));
    expect(membership.current).toEqual(configuration('a'));
  });

  it('reads back what it writes', () => {
    const joint = { voters: [asNodeId('a')], outgoing: [asNodeId('b')], learners: [asNodeId('c')] };
    expect(decodeConfiguration(encodeConfiguration(joint))).toEqual(joint);
  });

  it.each([
    'nonsense',
    'null',
    '[]',
    '{}',
    '{"voters":[],"outgoing":[],"learners":[]}',
    '{"voters":["a","a"],"outgoing":[],"learners":[]}',
    '{"voters":["a"],"outgoing":[],"learners":["a"]}',
    '{"voters":["a",1],"outgoing":[],"learners":[]}',
    '{"voters":["a",""],"outgoing":[],"learners":[]}',
    '{"voters":["a"],"outgoing":[]}',
    '{"voters":"abc","outgoing":[],"learners":[]}',
    '{"voters":["a","b","c","d","e","f","g","h","i","j"],"outgoing":[],"learners":[]}',
  ])('ignores an unusable configuration: %s', (text) => {
    const membership = new MembershipHistory(configuration('a'), [entry(1, text)]);
    expect(membership.current).toEqual(configuration('a'));
  });

  it('never throws on what a log may hold', async () => {
    await fc.assert(
      fc.property(fc.oneof(fc.string(), fc.json()), (text) => void decodeConfiguration(text)),
    );
  });
});

describe('the history of configurations', () => {
  const A = asNodeId('a');
  const B = asNodeId('b');
  const entries = [
    entry(3, JSON.stringify(configuration('a', 'b'))),
    entry(5, JSON.stringify(configuration('b'))),
  ];
  const history = (): MembershipHistory => new MembershipHistory(configuration('a'), entries);

  it('gives a snapshot the one in force at its index, also after a compaction', () => {
    const membership = history();
    expect(membership.at(asLogIndex(2))).toStrictEqual({ configuration: configuration('a') });
    membership.compact(asLogIndex(4));
    expect([3, 4, 5].map((index) => membership.at(asLogIndex(index)).configuredAt)).toEqual([
      3, 3, 5,
    ]);
  });

  it('reports the founders until the first change is known to be committed, whatever the node was started with', () => {
    for (const first of [
      { ...configuration('a', 'b'), learners: ['c'] },
      { ...configuration('a'), outgoing: ['a', 'b'] },
    ]) {
      const membership = new MembershipHistory(configuration('a', 'b', 'c'), [
        entry(3, JSON.stringify(first)),
      ]);
      expect(membership.committedList(asLogIndex(2))).toEqual({ since: 0, voters: ['a', 'b'] });
    }
  });

  it('counts a removed voter until its removal is committed', () => {
    expect([0, 4, 5].map((commit) => history().wasVoterSince(asLogIndex(commit), A))).toEqual([
      true,
      true,
      false,
    ]);
  });

  it('trusts the initial one only in a voter that has a leader, and only if the log shows no other founders', () => {
    const unchanged = new MembershipHistory(configuration('a'), []);
    expect([A, B, null].map((led) => unchanged.isProven(asLogIndex(2), led))).toEqual([
      true,
      false,
      false,
    ]);
    expect([history().isProven(asLogIndex(2), A), history().isProven(asLogIndex(3), null)]).toEqual(
      [false, true],
    );
  });

  it.each([
    ['adds a learner', { ...configuration('b', 'a'), learners: ['c'] }],
    ['removes a voter', { ...configuration('a'), outgoing: ['a', 'b'] }],
  ])('trusts the initial one before a first change that %s, if that starts from it', (_, first) => {
    const isProven = (started: MembershipConfiguration, led = A as typeof A | null): boolean =>
      new MembershipHistory(started, [entry(3, JSON.stringify(first))]).isProven(
        asLogIndex(2),
        led,
      );

    expect(isProven(configuration('a', 'b'))).toBe(true);
    expect(isProven(configuration('a', 'b'), null)).toBe(false);
    for (const voters of ['a', 'ac', 'abc']) expect(isProven(configuration(...voters))).toBe(false);
  });

  it('begins at a snapshot, whatever the log has before it or loses after it', () => {
    const membership = new MembershipHistory(configuration('c'), entries, asLogIndex(5));
    expect(membership.members).toEqual(['c']);
    membership.restore({
      configuration: configuration('d'),
      last: entry(9, ''),
      time: asWallClockTime(0),
    });
    expect(membership.members).toEqual(['d']);
    membership.truncate(asLogIndex(1));
    expect(membership.members).toEqual(['d']);
  });

  it('takes nine voters, but neither a voter twice nor a command that looks like a configuration', () => {
    const membership = history();
    membership.append(entry(6, JSON.stringify(configuration(...'abcdefghi'))));
    membership.append(entry(7, JSON.stringify(configuration('a', 'a'))));
    membership.append({ ...entry(8, JSON.stringify(configuration('z'))), kind: 'command' });
    expect(membership.since).toBe(6);
  });
});
