import { describe, expect, it } from 'vitest';
import type { NodeId } from '../../src/base/brand.ts';
import type { Claim } from '../../src/explain/election-claim.ts';
import { describeClaim } from '../../src/explain/election-sentences.ts';
import type { VoteRefusalReason } from '../../src/protocol/raft/messages.ts';

const node = (number: number): NodeId => `n${number}` as NodeId;

const textOf = (claim: Claim, ...earlier: readonly Claim[]): string =>
  describeClaim(claim, { quorum: 3, earlier }).text;

const defeat = (...rules: readonly VoteRefusalReason[]): Claim => ({
  kind: 'defeat',
  candidate: node(3),
  term: 3,
  supporters: [],
  cause: { kind: 'refused', voters: [2, 4, 5].map(node), rules },
});

const vote = (voter: number, term = 3): Claim => ({
  kind: 'vote',
  voter: node(voter),
  candidate: node(2),
  term,
  supporters: [node(voter)],
  hasVoterStopped: false,
});

it.each<[readonly VoteRefusalReason[], string]>([
  [['already-voted'], ' Each has already voted.'],
  [['already-voted', 'log-behind'], ' Each has already voted or has a newer log.'],
  [[], ''],
])('says why the voters refuse a loser for the rules %j', (rules, reason) => {
  expect(textOf(defeat(...rules))).toBe(
    `n3 loses: n2, n4 and n5 refuse it, so it cannot get the 3 votes that it needs.${reason}`,
  );
});

describe.each<[string, Claim]>([
  ['a defeat', defeat('already-voted')],
  [
    'a refusal',
    {
      kind: 'refusal',
      voter: node(4),
      candidate: node(3),
      term: 3,
      isPreVote: false,
      rule: 'already-voted',
      votedFor: null,
    },
  ],
])('after %s has said that a node has voted', (_, earlier) => {
  it('reports only the arrival of its vote', () => {
    expect(textOf(vote(4), earlier)).toBe(
      'The vote that n4 has given to n2 arrives, so n2 has 2 of the 3 votes that it needs.',
    );
  });

  it('states the rule for another voter, and in another term', () => {
    expect(textOf(vote(1), earlier, vote(4))).toContain('it has not voted in term 3 yet');
    expect(textOf(vote(4, 4), earlier)).toContain('it has not voted in term 4 yet');
  });
});
