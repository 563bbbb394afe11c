import fc from 'fast-check';
import { expect, it } from 'vitest';
import { asLogIndex, asTerm } from '../../../../src/base/brand.ts';
import { matchLog } from '../../../../src/ops/explain/diagnosis/log-match.ts';
import type { MemberStatus } from '../../../../src/store/replica/status.ts';
import { fakeLog } from '../../../support/fake-picture.ts';

const choice = fc.record({ leader: fc.nat(), length: fc.nat(), count: fc.nat(4) });
type Choice = { leader: number; length: number; count: number };

function pickPrefix(logs: number[][], { leader, length }: Choice) {
  const log = logs[leader % logs.length] ?? [];
  return log.slice(0, 1 + (length % log.length));
}

/** The leader of each term extends a prefix of an earlier leader's log. */
function listLeaderLogs(elections: Choice[]) {
  const logs = [[1, 1, 1]];
  for (const election of elections) logs.push([...pickPrefix(logs, election), ...Array(election.count).fill(logs.length + 1)]);
  return logs;
}

function report(terms: number[], tailLength: number) {
  const kept = terms.slice(Math.max(0, terms.length - tailLength));
  return {
    ...fakeLog(terms, 0),
    tail: { first: asLogIndex(terms.length - kept.length + 1), terms: kept.map(asTerm) },
  } as MemberStatus;
}

it('is never wrong about two logs, and always decides if their tails are whole', () => {
  const property = fc.property(fc.array(choice, { maxLength: 5 }), choice, choice, fc.nat(), (elections, first, second, at) => {
    const logs = listLeaderLogs(elections);
    const [log, other] = [pickPrefix(logs, first), pickPrefix(logs, second)];
    const index = asLogIndex(1 + (at % other.length));
    const truth = other.slice(0, index).every((term, i) => log[i] === term) ? 'contains' : 'lacks';
    expect(matchLog(report(log, log.length), report(other, other.length), index)).toBe(truth);
    expect([truth, 'unknown']).toContain(matchLog(report(log, first.count), report(other, second.count), index));
  });
  fc.assert(property, { numRuns: 3_000 });
});
