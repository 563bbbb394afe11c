import { expect, it } from 'vitest';
import { ConsoleBench, has } from '../../support/console-bench.ts';
import { FakeDriver } from '../../support/fake-driver.ts';

it('asks before it restarts a node that could not be saved, and restarts it only after a yes', async () => {
  const saveLastCopies = async () => ({
    saved: [],
    notes: [],
    failures: ['n3 could not be saved'],
    finish: async () => [],
  });

  const driver = Object.assign(new FakeDriver(), { saveLastCopies, isOwner: false });
  const bench = new ConsoleBench(driver, 120, 40);
  await bench.output.until(has('5/5 up'));
  const ask = async () => {
    await bench.type(':restart n3', has('restart n3'), 2_000);
    await bench.type('\r', has('last copy', 'y/N'), 500);
  };

  await ask();
  await bench.type('n', has('Cancelled'), 2_000);
  expect(driver.acted).toEqual([]);
  await ask();
  await bench.type(
    'y',
    (text) => !text.includes('y/N') && text.includes('n3 could not be saved'),
    2_000,
  );
  expect(driver.acted).toEqual([{ type: 'restart', nodes: ['n3'] }]);
  await bench.type('q', () => !bench.output.alternate, 2_000);
  await bench.ended;
});
