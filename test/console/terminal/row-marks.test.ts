import { expect, it } from 'vitest';
import { RowMarks, removeMarks } from '../../../src/console/terminal/row-marks.ts';
import { ConsoleBench, has } from '../../support/console-bench.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

it('changes the start of a row only if its first half has changed', () => {
  const marks = new RowMarks();
  const lines = ['| commit 1', '| commit 2', '| n1 leads', '| n1 leadS', '| commit 3'];
  const drawn = lines.map((line) => marks.add([line])[0] ?? '');
  expect(drawn.map((row) => row.startsWith('|'))).toEqual([true, true, false, false, true]);
  expect(drawn.map(removeMarks)).toEqual(lines);
});

it('sends no mark to the terminal', async () => {
  const bench = new ConsoleBench(new FakeDriver(fakeClusterStatus(3)), 120, 40);
  await bench.output.until(has('3/3 up'));
  await bench.type('4', (text) => !text.includes('EVENTS'));
  await bench.type('1', has('EVENTS'));
  expect(bench.output.written).not.toMatch(/\[2?8m/);
  bench.input.write('d');
  await bench.ended;
});
