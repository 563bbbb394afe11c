import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId } from '../../../../src/base/brand.ts';
import { describeNodeUnreadiness } from '../../../../src/protocol/status/readiness.ts';
import { createNodeHttpStatusPages } from '../../../../src/store/node/report/status-pages.ts';
import { fakeStatus } from '../../../support/fake-status.ts';

const leader = asNodeId('n2');
const ready = fakeStatus(asNodeId('n1'), { leader });

describe('whether a node is ready', () => {
  it('is ready as a follower that has applied what is committed', () => {
    expect(describeNodeUnreadiness(ready)).toBeNull();
  });

  it.each([
    ['knows no leader', { leader: null }, /no leader/],
    ['lost log entries', { repairing: true }, /lost log entries/],
    ['has an empty disk', { waitsFor: 'n1 waits for n3' }, /waits for n3/],
    [
      'differs from the others',
      { divergence: { index: asLogIndex(4), from: [leader], stopped: true } },
      /differ/,
    ],
    [
      'is far behind',
      { commitIndex: asLogIndex(9_000), appliedIndex: asLogIndex(1_000) },
      /8000 committed entries/,
    ],
  ])('is not when it %s', (_, change, reason) => {
    expect(describeNodeUnreadiness({ ...ready, ...change })).toMatch(reason);
  });
});

describe('the pages of a node', () => {
  const metrics = async () => ({ contentType: 'text/plain', text: async () => 'up 1\n' }) as never;
  const pages = (changes = {}, openMetrics = false) =>
    createNodeHttpStatusPages({
      version: '1.2.3',
      status: () => ({ ...ready, ...changes }),
      metrics,
      openMetrics,
    });

  it('answer etcd’s health check', async () => {
    expect(await pages()('/health', null)).toMatchObject({
      status: 200,
      body: '{"health":"true","reason":""}\n',
    });
    const sick = await pages({ leader: null })('/health', null);
    expect(sick).toMatchObject({ status: 503, body: expect.stringContaining('"health":"false"') });
  });

  it('tell a load balancer to leave out a node that is not ready, and a supervisor to let it live', async () => {
    expect(await pages({ leader: null })('/readyz', null)).toMatchObject({ status: 503 });
    expect(await pages({ leader: null })('/livez', null)).toMatchObject({ status: 200 });
  });

  it('show metrics with a token, or to all where the configuration says so', async () => {
    expect(await pages()('/metrics', null)).toMatchObject({ status: 401 });
    expect(await pages()('/metrics', 'client')).toMatchObject({ status: 200, body: 'up 1\n' });
    expect(await pages({}, true)('/metrics', null)).toMatchObject({ status: 200 });
  });

  it('are no others', async () => {
    expect(await pages()('/toString', 'admin')).toBeNull();
  });
});
