import { expect, it } from 'vitest';
import { RpcError } from '../../../../src/base/errors.ts';
import { reportOutages } from '../../../../src/ops/commands/keys/report-outages.ts';
import { FakeDriver } from '../../../support/fake-driver.ts';
import { fakeClusterStatus } from '../../../support/fake-picture.ts';

it('announces a retry at a limit only for a watch that has started, since a new one fails', () => {
  const notices: unknown[] = [];
  const { onStart, onTrouble } = reportOutages({
    driver: new FakeDriver(fakeClusterStatus(3)),
    marked: [],
    cursor: null,
    signal: new AbortController().signal,
    emit: ({ notice }) => void notices.push(notice),
  });
  const full = new RpcError('OVERLOADED', { detail: 'n1 is full', reason: 'client-limit' });
  onTrouble?.(full, 4);
  expect(notices).toEqual([]);
  onStart?.('n2', 4);
  onTrouble?.(full, 4);
  expect(notices).toEqual(['n1 is full; retrying from rev 5']);
});
