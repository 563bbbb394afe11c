import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import {
  MembershipHistory,
  parseMembershipConfiguration,
  serializeMembershipConfiguration,
} from '../../../../src/store/raft/log/membership.ts';
import type { LogEntry, MembershipConfiguration } from '../../../../src/store/raft/stored-state.ts';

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
      entry(3, serializeMembershipConfiguration(configuration('a', 'b'))),
    ]);
    membership.append(entry(5, serializeMembershipConfiguration(configuration('a', 'b', 'c'))));
    expect(membership.members).toEqual(['a', 'b', 'c']);
    membership.truncate(asLogIndex(4));
    expect(membership.members).toEqual(['a', 'b']);
    membership.truncate(asLogIndex(1));
    expect(membership.current).toEqual(configuration('a'));
  });

  it('reads back what it writes', () => {
    const joint = { voters: [asNodeId('a')], outgoing: [asNodeId('b')], learners: [asNodeId('c')] };
    expect(parseMembershipConfiguration(serializeMembershipConfiguration(joint))).toEqual(joint);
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

  it('never throws on what a log may hold', () => {
    fc.assert(fc.property(fc.oneof(fc.string(), fc.json()), (text) => void parseMembershipConfiguration(text)));
  });
});
