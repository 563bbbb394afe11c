import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { formatElectionReason, parseElectionReason } from '../../../src/base/text/election-reason.ts';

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

it.each([
  ['no word from n1 for 700 ms', { kind: 'leader-silent', leader: 'n1', silenceMs: 700 }],
  ['refused by n2, db-3.example', { kind: 'refused', voters: ['n2', 'db-3.example'] }],
  ['n5 campaigns in term 12', { kind: 'newer-candidate', peer: 'n5', term: 12 }],
  ['constructor', { kind: 'unknown' }],
])('parses "%s"', (sentence, reason) => {
  expect(parseElectionReason(sentence)).toEqual(reason);
});

/** The calls that take a reason, and the code that computes one for them. */
const REASON_SOURCES = [
  /(?:become\.|this\.#)(?:follow|campaign|lead)\([^;]*;/g,
  /\.emitRole\([^;]*;/g,
  /const reason = [^;]*;/g,
  /^function (?:describeMissingLeader|explainGivingUp)\(.*?^}/gms,
  /^ {2}get reason\(\).*?^ {2}}/gms,
];

/** Reads the sentences from the source of the core. Each name and number in them becomes 7. */
function listCoreReasons(): readonly string[] {
  const source = globSync(`${import.meta.dirname}/../../../src/store/raft/**/*.ts`)
    .map((path) => readFileSync(path, 'utf8'))
    .join('\n')
    .replace(/\$\{[^}]*\}/g, '7')
    .replaceAll('`', "'")
    .replace(/' \+\s+'/g, '');
  const code = REASON_SOURCES.flatMap((pattern) => source.match(pattern) ?? []);
  const literals = code.flatMap((each) => each.match(/'[^']*'/g) ?? []);
  return literals.map((literal) => literal.slice(1, -1)).filter((text) => text.includes(' '));
}

it('has a type for every reason that the Raft core can give', () => {
  const sentences = listCoreReasons();
  expect(sentences.filter((sentence) => parseElectionReason(sentence).kind === 'unknown')).toEqual([]);
  // All kinds occur, so the search has not missed a part of the core.
  expect(new Set(sentences.map((sentence) => parseElectionReason(sentence).kind)).size).toBe(28);
});
