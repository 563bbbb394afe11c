import { expect, it } from 'vitest';
import {
  assertEmpty,
  assertOnlyCluster,
  chooseReceiver,
  type LivePlan,
  planLive,
} from '../../../src/hosting/recovery/live-plan.ts';
import { parseRpcResult } from '../../../src/protocol/calls/check.ts';

const EMPTY = { disk: 'empty' };
const WHOLE = {
  clusterName: 'test',
  configuredId: 'a'.repeat(32),
  disk: 'whole',
  leader: null,
  term: 1,
  last: { index: 5, term: 1 },
  lastTime: null,
  commitIndex: 1,
  terms: [{ index: 1, term: 1 }],
  lineage: [],
  keys: 0,
  revision: 0,
  hasUnappliedWrites: false,
  quotaBytes: null,
  members: [],
};

/**
 * Each letter is a member. `members` has the voters, the outgoing voters and the learners,
 * separated by slashes.
 */
function planOf(members: string, answers: Readonly<Record<string, object>>): LivePlan {
  const [voters, outgoing = [], learners = []] = members.split('/').map((letters) => [...letters]);
  const configuration = { voters, outgoing, learners, joining: [], removed: [] };
  const states = Object.entries(answers).map(([id, own]) =>
    parseRpcResult('recovery.state', { ...WHOLE, id, configuration, ...own }),
  );
  return planLive({ states, failures: new Map() });
}

it.each([
  ['half of the voters', 'abcd', { a: {}, b: {} }],
  ['a majority with an empty disk', 'abc', { a: {}, b: EMPTY }],
  ['a majority of only the new voters', 'abc/cde', { a: {}, b: {} }],
  ['a majority with learners', 'abc//de', { a: {}, d: {}, e: {} }],
])('needs the name of every silent member beside %s', (_, members, answers) => {
  const plan = planOf(members, answers);
  const silent = [...plan.silent.keys()];
  expect(() => assertOnlyCluster(plan, silent.slice(1), [])).toThrow(`no answer from ${silent[0]}`);
  expect(() => assertOnlyCluster(plan, silent, [])).not.toThrow();
});

it('needs no names beside an intact majority, unless one of those has left before', () => {
  const plan = planOf('abc', { a: {}, b: {} });
  expect(() => assertOnlyCluster(plan, [], [])).not.toThrow();
  expect(() => assertOnlyCluster(plan, [], [chooseReceiver(plan).id])).toThrow('no answer from c');
});

it('prefers a life with keys to a longer log without any, and does not choose between two with keys', () => {
  const a = { life: '1'.repeat(16), last: { index: 9, term: 4 } };
  const b = { life: '2'.repeat(16), keys: 1 };
  expect(planOf('ab', { a, b }).best?.id).toBe('b');
  expect(() => planOf('ab', { a: { ...a, keys: 1 }, b })).toThrow('different stores (a | b)');
});

it('does not take a log that waits for a leader for an empty store', () => {
  expect(() =>
    assertEmpty(planOf('ab', { a: EMPTY, b: { hasUnappliedWrites: true } }).members, ''),
  ).toThrow('b has writes in its log');
});

it.each([
  ['in the same term', { lineage: [[1, 1, 5, 8]] }],
  ['in a later term', { lineage: [[2, 3, 5, null]] }],
  ['and has halted', { lineage: [[1, 1, 5, 8]], disk: 'damaged', halt: 'log-conflict' }],
])('chooses no log if one member has committed other entries %s', (_, a) => {
  const b = { lineage: [[1, 1, 4, 7]], keys: 3 };
  expect(() => planOf('abc', { a, b, c: EMPTY })).toThrow(
    'a and b have committed different entries',
  );
  expect(planOf('abc', { a: EMPTY, b, c: { lineage: [[1, 1, 2, 7]] } }).best?.id).toBe('b');
});
