import { expect, it } from 'vitest';
import { explore } from '../../../src/cli/testing/testing-library.ts';

// Users keep replay texts in their tests. This one fails only if ann wins the race for the lock.
it.each([1, 2, 3, 4, 5, 6])(
  'repeats the failure of the published replay text with the seed %i',
  async (seed) => {
    const search = explore(
      async (world) => {
        const pay = (name: string) =>
          world.spawn(name, async (client) => {
            const lock = await client.lock('order/7', { ttlMs: 2_000 });
            const { count } = await client.range({ prefix: 'paid/' });
            if (count === 0) await client.put(`paid/${name}`, '10');
            await lock.release();
          });
        await Promise.all(['ann', 'bob'].map(pay));
        await world.heal();

        const { count } = await world.client().range({ prefix: 'paid/' });
        if (count > 1) throw new RangeError('paid twice');
      },
      { seed, file: false, log: () => {}, replay: 'pause-after at ann#2' },
    );

    await expect(search).rejects.toMatchObject({ cause: { message: 'paid twice' } });
  },
);
