import * as fc from 'fast-check';
import {
  asLogIndex,
  asMillis,
  asNodeId,
  asTerm,
  asWallClockTime,
  type LogIndex,
  type NodeId,
  type Term,
  type WallClockTime,
} from '../../src/base/brand.ts';
import type { LogEntry } from '../../src/protocol/raft/log-entry.ts';
import {
  RAFT_DISK_DATA_STATES,
  type RaftMessage,
  VOTE_REFUSAL_REASONS,
} from '../../src/protocol/raft/messages.ts';
import { anyCodePoint } from './code-points.ts';

export const FROM: NodeId = asNodeId('n1');
export const TO: NodeId = asNodeId('n2');

const safeInteger = fc.oneof(fc.nat(), fc.maxSafeNat());
const terms = safeInteger.map(asTerm);
const indexes = safeInteger.map(asLogIndex);
const wellFormed = fc.string({ unit: anyCodePoint, maxLength: 40 });
const refusals = fc.constantFrom(null, ...VOTE_REFUSAL_REASONS);

type Body = Pick<LogEntry, 'kind' | 'data' | 'time'> & { readonly step: number };

const bodies: fc.Arbitrary<Body> = fc
  .record({
    kind: fc.constantFrom('noop', 'command', 'config' as const),
    data: wellFormed,
    time: safeInteger.map(asWallClockTime) as fc.Arbitrary<WallClockTime>,
    step: fc.nat({ max: 2 }),
  })
  .map((body) => (body.kind === 'noop' ? { ...body, data: '' } : body));

/** Entries after `previous`, with terms that never go back; the last one's term comes with them. */
function entriesAfter(
  previous: { index: LogIndex; term: Term },
  parts: readonly Body[],
): readonly LogEntry[] {
  let newest: number = Math.max(1, previous.term);
  return parts.map(({ kind, data, time, step }, i) => {
    newest += step;
    return { index: asLogIndex(previous.index + 1 + i), term: asTerm(newest), time, kind, data };
  });
}

const appends = fc
  .record({
    index: fc.nat(),
    term: fc.nat(),
    bodies: fc.array(bodies, { maxLength: 12 }),
    ahead: fc.nat({ max: 3 }),
    commit: indexes,
    readRound: safeInteger,
  })
  .map(({ index, term: previousTerm, bodies: parts, ahead, commit, readRound }): RaftMessage => {
    const previous = { index: asLogIndex(index), term: asTerm(previousTerm) };
    const entries = entriesAfter(previous, parts);
    const newest = entries.at(-1)?.term ?? previous.term;
    return {
      type: 'append-request',
      from: FROM,
      to: TO,
      term: asTerm(newest + ahead),
      previous,
      entries,
      commit,
      readRound,
    };
  });

const configurations = fc
  .record({
    names: fc.uniqueArray(fc.constantFrom('n1', 'n2', 'n3', 'n4', 'n5').map(asNodeId), {
      minLength: 2,
    }),
    // fc.webUrl builds the large map that code-points.ts avoids.
    url: fc
      .tuple(fc.domain(), fc.string())
      .map(([host, path]) => `wss://${host}/${encodeURI(path)}`),
  })
  .map(({ names: [learner = FROM, ...voters], url }) => ({
    voters,
    outgoing: voters.slice(1),
    learners: [learner],
    joining: [learner],
    addresses: { [learner]: url },
    removed: [asNodeId('n6')],
  }));

/** Any message that a correct node may send. */
export const messages: fc.Arbitrary<RaftMessage> = fc.oneof(
  fc
    .record({
      term: terms,
      incarnation: safeInteger,
      round: safeInteger,
      answers: fc.option(fc.record({ incarnation: safeInteger, round: safeInteger })),
      asks: fc.boolean(),
      electionMs: fc.nat().map(asMillis),
      disk: fc.constantFrom(...RAFT_DISK_DATA_STATES),
      lastIndex: indexes,
      lastTerm: terms,
      leads: fc.boolean(),
      features: fc.array(fc.string()),
      version: fc.constantFrom('0.1.0', '10.20.30-rc.1'),
      members: fc.option(
        fc.record({ since: fc.integer({ min: 1 }).map(asLogIndex), configuration: configurations }),
      ),
      isFirstStart: fc.boolean(),
    })
    .map((rest): RaftMessage => ({ type: 'hello', from: FROM, to: TO, ...rest })),
  fc
    .record({ a: terms, b: terms, index: indexes, preVote: fc.boolean(), transfer: fc.boolean() })
    .map(({ a, b, index, preVote, transfer }): RaftMessage => {
      const [older, newer] = a < b ? [a, b] : [b, a];
      return {
        type: 'vote-request',
        from: FROM,
        to: TO,
        term: newer,
        last: { index, term: older },
        preVote,
        transfer,
      };
    }),
  fc
    .record({ term: terms, preVote: fc.boolean(), granted: fc.boolean(), refusal: refusals })
    .map((rest): RaftMessage => ({ type: 'vote-reply', from: FROM, to: TO, ...rest })),
  appends,
  fc
    .record({
      term: terms,
      matched: fc.option(indexes),
      hint: fc.record({ index: indexes, term: terms }),
      readRound: safeInteger,
    })
    .map((rest): RaftMessage => ({ type: 'append-reply', from: FROM, to: TO, ...rest })),
  fc
    .record({
      a: terms,
      b: terms,
      index: indexes,
      offset: fc.nat(),
      rest: fc.integer({ min: 1, max: 1_000 }),
      bytes: fc.uint8Array({ minLength: 1, maxLength: 300 }),
    })
    .map(({ a, b, index, offset, rest, bytes }): RaftMessage => {
      const [older, newer] = a < b ? [a, b] : [b, a];
      const snapshot = {
        last: { index, term: older },
        sizeBytes: offset + rest,
        hash: 'ab'.repeat(32),
      };

      return {
        type: 'install-snapshot',
        from: FROM,
        to: TO,
        term: newer,
        snapshot,
        offset,
        data: Buffer.from(bytes),
      };
    }),
  fc
    .record({ term: terms, last: fc.record({ index: indexes, term: terms }), next: safeInteger })
    .map((rest): RaftMessage => ({ type: 'install-snapshot-reply', from: FROM, to: TO, ...rest })),
  fc
    .record({ term: terms, index: indexes, hash: safeInteger, asks: fc.boolean() })
    .map((rest): RaftMessage => ({ type: 'state-hash', from: FROM, to: TO, ...rest })),
  fc
    .record({ term: terms, readRound: safeInteger, boundMs: fc.nat().map(asMillis) })
    .map((rest): RaftMessage => ({ type: 'lease-promise', from: FROM, to: TO, ...rest })),
  fc
    .record({ term: terms, read: safeInteger })
    .map((rest): RaftMessage => ({ type: 'read-index-request', from: FROM, to: TO, ...rest })),
  fc
    .record({ term: terms, read: safeInteger, index: fc.option(indexes) })
    .map((rest): RaftMessage => ({ type: 'read-index-reply', from: FROM, to: TO, ...rest })),
  terms.map((at): RaftMessage => ({ type: 'timeout-now', from: FROM, to: TO, term: at })),
);
