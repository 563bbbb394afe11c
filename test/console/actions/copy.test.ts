import { expect, it } from 'vitest';
import { bytesToText } from '../../../src/base/byte-text.ts';
import { formatClipboardSequence } from '../../../src/console/terminal/console-output.ts';
import { ConsoleBench, has } from '../../support/console-bench.ts';
import { consoleState, press } from '../../support/console-state.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

it('copies a value to the clipboard of the terminal, from the list and from an open key', async () => {
  const driver = new FakeDriver(fakeClusterStatus(3));
  driver.kv.set('greeting', 'grüezi \x1b]0;x\x07');
  const bench = new ConsoleBench(driver, 80, 24);
  await bench.output.until(has('3/3 up'));
  await bench.type('4', has('KEYS 1 of 1'));
  await bench.type('y', has('Copied the value (14 bytes)'));
  expect(bench.output.written).toContain(
    `\x1b]52;c;${Buffer.from('grüezi \x1b]0;x\x07').toString('base64')}\x07`,
  );

  bench.output.written = '';
  await bench.type('\r', has('VERSION '));
  await bench.type('y', () => bench.output.written.includes('\x1b]52;c;'));
  await bench.type('\x1b', has('KEYS 1 of 1'));
  await bench.detach();
});

it('copies bytes as base64, and offers no line to edit them', async () => {
  const driver = new FakeDriver(fakeClusterStatus(3));
  driver.kv.set('logo', bytesToText(Uint8Array.of(0x89, 0xff)));
  const bench = new ConsoleBench(driver, 80, 24);
  await bench.output.until(has('3/3 up'));
  await bench.type('4', has('(binary data, 2 B: 89 ff)'));
  await bench.type('y', has('Copied the value in base64 (4 bytes)'));
  await bench.type('e', has('This value is not text.'));
  expect(bench.output.written).toContain('--cluster');
  await bench.detach();
});

it('copies the address of a node and the command of a fault, and says when there is nothing', () => {
  expect(press(consoleState(), ['j', 'y']).effects).toEqual([
    { type: 'copy', text: 'ws://127.0.0.1:7002' },
  ]);
  expect(press(consoleState(), ['7', 'y']).effects).toEqual([{ type: 'copy', text: 'kill n4' }]);
  expect(press(consoleState(undefined, fakeClusterStatus(3)), ['7', 'y']).state.flash?.text).toBe(
    'Nothing to copy here.',
  );
});

it('has no control character in its sequence, whatever the text has', () => {
  expect(formatClipboardSequence('\x07\x1b\\')).toBe('\x1b]52;c;Bxtc\x07');
});
