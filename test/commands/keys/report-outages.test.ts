import { expect, it } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { reportOutages } from '../../../src/commands/keys/report-outages.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

it.each([
  ['a limit', new RpcError('OVERLOADED', { detail: 'n1 refuses', reason: 'client-limit' })],
  ['a lasting refusal', new RpcError('FORBIDDEN', { detail: 'n1 refuses' })],
])(
  'announces a retry after %s only for a watch that has started, since a new one fails',
  (_, refusal) => {
    const notices: unknown[] = [];
    const { onStart, onTrouble } = reportOutages({
      driver: new FakeDriver(fakeClusterStatus(3)),
      marked: [],
      cursor: null,
      signal: new AbortController().signal,
      emit: ({ notice }) => void notices.push(notice),
    });

    onTrouble?.(refusal, 4);
    expect(notices).toEqual([]);
    onStart?.('n2', 4);
    onTrouble?.(refusal, 4);
    expect(notices).toEqual(['n1 refuses; retrying from rev 5']);
  },
);
