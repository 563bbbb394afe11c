import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { ConsoleBench, has } from '../../support/console-bench.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

it('keeps an alarm in sight, and puts the remedy of the chosen finding on the prompt', async () => {
  const full = withNode(fakeClusterStatus(5), 'n1', {}, { fullDisk: { dir: '/data' } });
  const driver = new FakeDriver(withNode(full, 'n4', { state: 'down' }));
  driver.isOwner = false;
  const bench = new ConsoleBench(driver, 80, 24);
  await bench.output.until(has('PROBLEMS 2', 'Writes are refused: the disk of n1 is full'));
  await bench.type('!', has('Reads and deletes continue.', 'use this fix'));
  await bench.type(
    '\r',
    has(
      'Do this outside the console: free space',
      'WRITES STOPPED: the disk of the leader n1 is full',
    ),
  );

  await bench.type('j', has('▸ ! n4 is down'));
  await bench.type('\r', has('> restart n4', 'WRITES STOPPED: the disk of the leader n1 is full'));
  await bench.type('\x03', has('q quit'));
  bench.input.write('q');
  await bench.ended;
});

it.each([
  ['a problem', { fullDisk: { dir: '/a long name'.repeat(20) } }, /a long name.*…│/],
  [
    'a remedy',
    { halted: { cause: 'older-disk', peer: asNodeId('n1'), detail: '' } },
    /│ +→ .*(\n.*)?…│/,
  ],
] as const)('marks %s that is too long for the panel as cut', async (_, problem, shown) => {
  const driver = new FakeDriver(withNode(fakeClusterStatus(3), 'n2', {}, problem));
  driver.isOwner = false;
  const bench = new ConsoleBench(driver, 80, 24);
  const screen = await bench.output.until(has('PROBLEMS'));
  bench.input.write('q');
  await bench.ended;
  expect(screen).toMatch(shown);
});
