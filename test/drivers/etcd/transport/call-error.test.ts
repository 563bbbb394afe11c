import { describe, expect, it } from 'vitest';
import {
  classifyEtcdFailure,
  EtcdCallError,
  lacksLeader,
} from '../../../../src/drivers/etcd/transport/call-error.ts';

const sent = (grpcCode: number | undefined, message: string): EtcdCallError =>
  new EtcdCallError(message, { wasSent: true, ...(grpcCode === undefined ? {} : { grpcCode }) });

describe('a failed write', () => {
  it.each([
    [14, 'etcdserver: request timed out'],
    [14, 'etcdserver: request timed out, possibly due to previous leader failure'],
    [14, 'etcdserver: leader changed'],
    [14, 'etcdserver: server stopped'],
    [4, 'context deadline exceeded'],
    [13, 'anything'],
    [undefined, 'socket hang up'],
  ])('has an unknown outcome and is never sent again: %s %s', (code, message) => {
    const { error, mayRetry } = classifyEtcdFailure(sent(code, message), true);
    expect([error.outcome, mayRetry]).toEqual(['unknown', false]);
  });

  it.each([
    [14, 'etcdserver: no leader', 'NO_QUORUM', true],
    [14, 'etcdserver: unhealthy cluster', 'MEMBERSHIP_REFUSED', false],
    [5, 'etcdserver: requested lease not found', 'LEASE_NOT_FOUND', false],
    [2, 'auth: permission denied', 'FORBIDDEN', false],
    [8, 'etcdserver: too many requests', 'OVERLOADED', true],
    [8, 'etcdserver: mvcc: database space exceeded', 'STORAGE_FULL', false],
    [3, 'etcdserver: request is too large', 'TOO_LARGE', false],
    [3, 'etcdserver: user name is empty', 'UNAUTHENTICATED', false],
    [7, 'etcdserver: permission denied', 'FORBIDDEN', false],
    [16, 'etcdserver: invalid auth token', 'UNAUTHENTICATED', false],
    [11, 'etcdserver: mvcc: required revision has been compacted', 'COMPACTED', false],
  ])('did not happen: %s %s', (code, message, kind, mayRetry) => {
    const failure = classifyEtcdFailure(sent(code, message), true);
    expect([failure.error.kind, failure.error.outcome, failure.mayRetry]).toEqual([
      kind,
      'definite',
      mayRetry,
    ]);
  });

  it('that no member can have received goes to the next one', () => {
    const refused = new EtcdCallError('nothing listens there', { wasSent: false });
    expect(classifyEtcdFailure(refused, true)).toMatchObject({
      error: { kind: 'NO_QUORUM', outcome: 'definite' },
      mayRetry: true,
    });
  });
});

it('a read that failed may always be tried again, and changed nothing', () => {
  const { error, mayRetry } = classifyEtcdFailure(sent(14, 'etcdserver: request timed out'), false);
  expect([error.outcome, mayRetry]).toEqual(['definite', true]);
});

it('keeps the kind of an error that is reworded', () => {
  expect(lacksLeader(new EtcdCallError('reworded', sent(14, 'etcdserver: no leader')))).toBe(true);
});
