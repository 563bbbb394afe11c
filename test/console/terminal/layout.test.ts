import { expect, it } from 'vitest';
import { ConsoleBench, has } from '../../support/console-bench.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

it('changes the view without erasing the screen or writing the header again', async () => {
  const bench = new ConsoleBench(new FakeDriver(fakeClusterStatus(3)), 120, 40);
  await bench.output.until(has('3/3 up'));
  const start = bench.output.written.length;
  await bench.type('4', (text) => !text.includes('EVENTS'));
  const lines = (await bench.type('1', has('EVENTS'))).split('\n');
  expect(lines[0]).toContain('3/3 up');
  expect(lines[39]).toContain('help');
  expect(bench.output.written.slice(start)).not.toMatch(/\[[0-3]?J|\[2K|3\/3 up/);
  await bench.detach();
});
