import { expect, it } from 'vitest';
import { createUrlSchema } from '../../src/base/field-schemas.ts';
import { ConnectionConfig } from '../../src/hosting/deploy/operator-folder.ts';

it.each(['wss://kv1:7000/', 'wss://kv1:7000\\', 'wss:\\\\kv1:7000', 'WSS://kv1', 'wss:kv1:7000'])(
  'opens the stored address %s',
  (url) => {
    expect(ConnectionConfig.shape.members.parse([{ id: 'n1', url }])).toEqual([{ id: 'n1', url }]);
  },
);

it('drops the spaces around an address, and refuses another scheme', () => {
  const schema = createUrlSchema('ws', 'wss');
  expect(schema.parse(' ws://kv1:7000\r\n')).toBe('ws://kv1:7000');
  for (const url of ['http://kv1', 'kv1:7000', 'ws://', '']) {
    expect(schema.safeParse(url).error?.message).toContain('begins with ws:// or wss://');
  }
});
