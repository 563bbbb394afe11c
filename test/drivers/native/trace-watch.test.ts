import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import { TraceWatch } from '../../../src/drivers/native/trace-watch.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

it('does not end a tap because an earlier request could not connect in time', async () => {
  const rejections: ((error: RpcError) => void)[] = [];
  const admin = { trace: () => new Promise<never>((_, reject) => rejections.push(reject)) };
  const watch = new TraceWatch(
    admin,
    { status: () => fakeClusterStatus(1), onStatus: () => () => {} },
    () => {},
  );

  const failures: string[] = [];
  watch.tap(asNodeId('n1'), {
    onRecords: () => {},
    onFailure: (failure) => failures.push(failure),
  });

  rejections[0]?.(new RpcError('NO_QUORUM'));
  rejections[1]?.(new RpcError('FORBIDDEN'));
  await setImmediate();
  expect(failures).toEqual(['no-admin-token']);
});
