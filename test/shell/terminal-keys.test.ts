import { PassThrough } from 'node:stream';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { LineEditorInputEvent } from '../../src/shell/line-editor.ts';
import { listenForTerminalKeys } from '../../src/shell/terminal-keys.ts';

const read = (...chunks: string[]): LineEditorInputEvent[] => {
  const input = new PassThrough();
  const keys: LineEditorInputEvent[] = [];
  const stop = listenForTerminalKeys(input, (key) => keys.push(key));
  for (const chunk of chunks) input.emit('data', Buffer.from(chunk));
  stop();
  return keys;
};
const key = (name: string): LineEditorInputEvent => ({ type: 'key', name });
const text = (characters: string): LineEditorInputEvent[] =>
  [...characters].map((character) => ({ type: 'text', text: character }));

describe('the keys of a terminal', () => {
  it.each([
    ['aB 漢😀', text('aB 漢😀')],
    ['get a\r', [...text('get a'), key('enter')]],
    ['\x1b[A\x1b[B', [key('up'), key('down')]],
    ['\x1bOH\x1b[4~', [key('home'), key('end')]],
    ['\x1b[1;5C', [key('ctrl-right')]],
    ['\x1b[3~', [key('delete')]],
    ['\x1bb\x1b\x7f', [key('alt-b'), key('alt-backspace')]],
    [
      '\x01\x0b\x12\x7f\t\n',
      [key('ctrl-a'), key('ctrl-k'), key('ctrl-r'), key('backspace'), key('tab'), key('ctrl-j')],
    ],
    ['\x1b[200~a\r\nb\x1b[201~c', [{ type: 'paste', text: 'a\r\nb' }, ...text('c')]],
  ] as const)('%j', (input, expected) => {
    expect(read(input)).toEqual(expected);
  });

  it('come together from pieces', () => {
    expect(read('\x1b', '[', 'A')).toEqual([key('up')]);
    expect(read('\x1b[200~ab', 'cd\x1b[20', '1~x')).toEqual([
      { type: 'paste', text: 'abcd' },
      ...text('x'),
    ]);
  });

  it('give the same paste however the input is cut', async () => {
    await fc.assert(
      fc.property(fc.string(), fc.array(fc.nat(40), { maxLength: 5 }), (pasted, cuts) => {
        fc.pre(!pasted.includes('\x1b'));
        const whole = `\x1b[200~${pasted}\x1b[201~`;
        const at = [
          0,
          ...cuts.filter((cut) => cut < whole.length).sort((a, b) => a - b),
          whole.length,
        ];
        const chunks = at.slice(1).map((end, i) => whole.slice(at[i], end));
        expect(read(...chunks)).toEqual([{ type: 'paste', text: pasted }]);
      }),
    );
  });
});
