/** Keys whose bytes come one by one, long after each other. */
import { expect, it } from 'vitest';
import { ConsoleBench, has } from '../support/console-bench.ts';
import { sceneDriver } from '../support/fake-scene.ts';

it.each([
  ['Home heals no fault', '[', 'H'],
  ['F3 restarts no node', 'O', 'R'],
])('%s', async (_, introducer, final) => {
  const driver = sceneDriver();
  const bench = new ConsoleBench(driver, 80, 24);
  await bench.output.until(has('4/5 up', 'fault'));
  await bench.type('?', has('HELP'));

  // The Escape is taken for the key, which closes the help, before the rest comes.
  await bench.type('\x1b', (text) => !text.includes('HELP'));
  bench.input.write(introducer);
  await new Promise((done) => setImmediate(done));
  bench.input.write(final);
  await bench.type('3', has('FROM'));
  expect(driver.acted).toEqual([]);
  expect(bench.output.text).not.toContain('y/N');
  await bench.detach();
  await bench.output.until(() => !bench.output.alternate);
  await bench.ended;
});
