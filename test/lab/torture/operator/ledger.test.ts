import { expect, it } from 'vitest';
import { asLogIndex, asRevision, asTerm } from '../../../../src/base/brand.ts';
import { type Ack, Ledger } from '../../../../src/lab/torture/operator/ledger.ts';

const ack = (revision: number, cluster: string): Ack => ({
  key: `k${revision}`,
  revision,
  cluster,
  index: asLogIndex(1),
  term: asTerm(1),
});
const stored =
  (...revisions: number[]) =>
  async () =>
    revisions.map(asRevision).map((at) => ({ key: `k${at}`, value: '', createRevision: at, modRevision: at, version: 1 }));

it('excuses only the loss that was announced', async () => {
  const ledger = new Ledger();
  for (const each of [ack(1, 'old'), ack(2, 'old'), ack(3, 'new')]) ledger.add(null, each);
  expect(await ledger.check(stored(1, 3))).toEqual(['acknowledged writes are lost: 1, first k2']);
  ledger.giveUp('old', ({ revision }) => revision <= 1);
  expect(await ledger.check(stored(1, 3))).toEqual([]);
  expect(await ledger.check(stored())).toEqual(['acknowledged writes are lost: 2, first k1']);
});

it('finds a client of two clusters, and an id that is used again', async () => {
  const ledger = new Ledger();
  for (const each of [ack(1, 'old'), ack(2, 'new')]) ledger.add('a', each);
  for (const id of [7, 7]) ledger.noteGrowing('lease id', id);
  expect(await ledger.check(stored(1, 2))).toEqual([
    'two clusters have acknowledged writes of a',
    'lease id 7 was given out after 7',
  ]);
});
