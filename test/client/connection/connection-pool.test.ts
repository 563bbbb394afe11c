import { expect, it } from 'vitest';
import { ConnectionPool } from '../../../src/client/connection/connection-pool.ts';

it('reports a late close once, before the successor opens, and keeps the successor', async () => {
  const events: string[] = [];
  const closes: (() => void)[] = [];
  const notifications: ((method: string, params: unknown) => void)[] = [];
  const pool = new ConnectionPool({
    dial: async ({ onClose, onNotification }) => {
      closes.push(onClose);
      notifications.push(onNotification);
      const connection = {
        open: true,
        request: async () => null,
        close: () => void Object.assign(connection, { open: false }),
      };
      return connection;
    },
    token: '',
    ca: null,
    dialTimeoutMs: 1,
    onNotification: (_, method) => events.push(method),
    onOpen: () => events.push('open'),
    onClose: () => events.push('close'),
  });

  const endpoint = { url: 'ws://n1', id: 'n1' };
  (await pool.connect(endpoint)).close();
  const successor = await pool.connect(endpoint);
  notifications[0]?.('late', {});
  closes[0]?.();
  expect(pool.current(endpoint)).toBe(successor);
  expect(events).toEqual(['open', 'close', 'open']);
  pool.close();
  closes[1]?.();
  expect([successor.open, events.at(-1)]).toEqual([false, 'close']);
});
