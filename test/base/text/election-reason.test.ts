import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { ELECTION_REASONS, formatElectionReason } from '../../../src/base/text/election-reason.ts';

it.each([
  ['encouraged by n2, n3', 'pre-votes: n2, n3'],
  ['no word from n1 for 700 ms', 'no heartbeat from n1 for 700 ms'],
  ['n1 seems to be gone', 'connection to leader n1 lost'],
  ['n4 seems to be gone', 'it stepped down as leader'],
  ['n5 is in term 2', 'it learned of term 2 from n5'],
  ['a reason of a later release', 'a reason of a later release'],
])('shows "%s" of n4', (reported, shown) => {
  expect(formatElectionReason(reported, 'n4')).toBe(shown);
});

it('has the reasons as the Raft core reports them', () => {
  const core = globSync(`${import.meta.dirname}/../../../src/store/raft/**/*.ts`).map((path) => readFileSync(path, 'utf8'));
  const literals = core
    .join()
    .replace(/\$\{[^}]*\}/g, '*')
    .replaceAll('`', "'");
  expect(Object.keys(ELECTION_REASONS).filter((reason) => !literals.includes(`'${reason}'`))).toEqual([]);
});
