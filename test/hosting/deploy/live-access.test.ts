import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { explainNoLeader } from '../../../src/hosting/deploy/live-access.ts';
import { fakeStatus } from '../../support/fake-picture.ts';

it.each([
  [null, 'There is no leader'],
  [asNodeId('n1'), 'The leader n1 does not answer at wss://host5:7000/'],
])('says why no leader answers when a follower names %s', (leader, words) => {
  const members = [{ id: 'n1', url: 'wss://host5:7000/' }];
  expect(explainNoLeader([{ members, status: fakeStatus('n2', { leader }) }])).toContain(words);
});
