import { expect, it } from 'vitest';
import { asLogIndex, asRevision, asTerm } from '../../../../src/base/brand.ts';
import { type Ack, AckedWrites } from '../../../../src/lab/torture/operator/acked-writes.ts';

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
    revisions
      .map(asRevision)
      .map((at) => ({ key: `k${at}`, value: '', createRevision: at, modRevision: at, version: 1 }));

it('reports lost writes, except those whose loss was announced', async () => {
  const ackedWrites = new AckedWrites();
  for (const each of [ack(1, 'old'), ack(2, 'old'), ack(3, 'new')]) ackedWrites.add(null, each);
  expect(await ackedWrites.check(stored(1, 3))).toEqual([
    'acknowledged writes are lost: 1, first k2',
  ]);
  ackedWrites.giveUp('old', ({ revision }) => revision <= 1);
  expect(await ackedWrites.check(stored(1, 3))).toEqual([]);
  expect(await ackedWrites.check(stored())).toEqual(['acknowledged writes are lost: 2, first k1']);
});

it('reports a client that two clusters have acknowledged, and an id that is used twice', async () => {
  const ackedWrites = new AckedWrites();
  for (const each of [ack(1, 'old'), ack(2, 'new')]) ackedWrites.add('a', each);
  for (const id of [7, 7]) ackedWrites.noteGrowing('lease id', id);
  expect(await ackedWrites.check(stored(1, 2))).toEqual([
    'two clusters have acknowledged writes of a',
    'lease id 7 was given out after 7',
  ]);
});
