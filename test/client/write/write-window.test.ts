import { expect, it } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { WriteWindow } from '../../../src/client/write/write-window.ts';
import { startStore } from '../../support/start-store.ts';

it('starts writes in order as room is freed, and skips one that has stopped waiting', async () => {
  const window = new WriteWindow();
  const large = LIMITS.inflightPerConnectionBytes;
  const places = [large, large, 1, large, 1].map((units) => window.enter(units));
  const started: number[] = [];
  for (const [at, { turn }] of places.entries()) {
    void Promise.resolve(turn).then(() => started.push(at));
  }

  const leave = async (at: number): Promise<number[]> => {
    await Promise.resolve(places[at]?.leave());
    return started.splice(0);
  };

  expect([await leave(1), await leave(0), await leave(2), await leave(3)]).toEqual([
    [0],
    [2, 3],
    [],
    [4],
  ]);
});

it('lets a delete pass large puts that wait for room in the store', async () => {
  const { connect, service } = await startStore();
  const propose = service.propose.bind(service);
  let isFull = true;
  service.propose = async (command) => {
    if (command.type === 'delete') isFull = false;
    if (command.type === 'put' && isFull) throw new RpcError('STORAGE_FULL');
    return propose(command);
  };

  const kv = connect();
  const puts = Array.from({ length: 6 }, (_, i) =>
    kv.put(`k${i}`, 'x'.repeat(LIMITS.valueBytes), { deadlineMs: 30_000 }),
  );

  await expect(
    Promise.all([...puts, kv.delete('old', { deadlineMs: 20_000 })]),
  ).resolves.toHaveLength(7);
});
