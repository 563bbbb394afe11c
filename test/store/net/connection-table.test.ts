import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, describe, expect, it } from 'vitest';
import { realClock } from '../../../src/base/clock.ts';
import { ClientLimit } from '../../../src/store/net/client-limit.ts';
import { ConnectionTable } from '../../../src/store/net/connection-table.ts';

const sockets: PassThrough[] = [];
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  await nextTurn();
});

function createTable(limit: number, pendingPlaces: number) {
  const lines: string[] = [];
  const log = (_: string, message: string): void => void lines.push(message);
  const table = new ConnectionTable(
    new ClientLimit('connections', { limit, source: 'setting' }, realClock, log),
    pendingPlaces,
    log,
  );

  const accept = (): PassThrough => {
    const socket = new PassThrough();
    sockets.push(socket);
    table.add(socket, 60_000);
    return socket;
  };

  return { table, accept, lines };
}

describe('the table of connections', () => {
  it('refuses clients at the limit, admins 32 later, and members never', () => {
    const { table, accept, lines } = createTable(2, 8);
    const admitted = (role: 'client' | 'admin' | 'peer'): number =>
      Array.from({ length: 40 }, () => table.admit(accept(), role)).filter(
        (refusal) => refusal === null,
      ).length;

    expect([admitted('client'), admitted('admin'), admitted('peer')]).toEqual([2, 32, 40]);
    expect(table.limit.status()).toEqual({
      used: 34,
      limit: 2,
      source: 'setting',
      refused: 46,
      hasRefusedLately: true,
    });

    expect(lines[0]).toBe(
      'the node has reached its limit of 2 connections (maxConnections in node.json): new connections are refused',
    );
  });

  it('gives the place of a closed connection to one that was refused', async () => {
    const { table, accept } = createTable(1, 8);
    const first = accept();
    const second = accept();
    expect([table.admit(first, 'client'), table.admit(second, 'client')?.kind]).toEqual([
      null,
      'OVERLOADED',
    ]);
    first.destroy();
    await nextTurn();
    expect([table.admit(second, 'client'), table.limit.used]).toEqual([null, 1]);
  });

  it('lends free places to sockets without a login, and takes them back from the oldest', () => {
    const { table, accept, lines } = createTable(10, 2);
    const idle = Array.from({ length: 12 }, accept);
    const countOpen = (): number => idle.filter(({ destroyed }) => !destroyed).length;
    expect(countOpen()).toBe(12);
    for (let i = 0; i < 10; i += 1) expect(table.admit(accept(), 'client')).toBeNull();
    expect([countOpen(), idle.at(-1)?.destroyed]).toEqual([2, false]);
    expect(lines[0]).toContain('have not logged in');
  });
});
