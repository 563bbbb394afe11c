import { expect, it } from 'vitest';
import { isPlainCall } from '../../../../src/protocol/connection/rpc/plain-refusals.ts';

const withId = (id: string) => Buffer.from(`{"jsonrpc":"2.0","id":${id},"method":"kv.put"}`);

it('takes a call for plain only if its id can be copied into valid JSON', () => {
  const ids = [
    '0',
    '10',
    '9'.repeat(15),
    '9'.repeat(16),
    '',
    '01',
    '-1',
    '1.5',
    '1e3',
    '"1"',
    'null',
  ];

  expect(ids.filter((id) => isPlainCall(withId(id)))).toEqual(ids.slice(0, 3));
  expect(
    ['', '{"jsonrpc":"2.0","id":1', '{"jsonrpc":"2.0","id":1,"result":1}'].filter((text) =>
      isPlainCall(Buffer.from(text)),
    ),
  ).toEqual([]);
});
