import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeStream, decodeText } from '../../../src/base/text/decoding.ts';

const SAVED: readonly ((text: string) => Buffer)[] = [
  (text) => Buffer.from(`\ufeff${text}`),
  (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
];

const inChunks = (bytes: Buffer, size: number): Buffer[] =>
  Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) =>
    bytes.subarray(i * size, (i + 1) * size),
  );

it('follows the byte-order mark before a named encoding, wherever the chunks end', async () => {
  const texts = fc.string({ unit: fc.constantFrom(...'a\0\r\n\ufeffé上😀') });
  const sizes = fc.integer({ min: 1, max: 9 });
  await fc.assert(
    fc.asyncProperty(texts, fc.constantFrom(...SAVED), sizes, async (text, save, size) => {
      const pieces = decodeStream(inChunks(save(text), size), {
        encoding: 'windows-1252',
        Decoder: TextDecoder,
      });
      expect((await Array.fromAsync(pieces)).join('')).toBe(text);
    }),
    { seed: 1 },
  );
});

it.each([1, 2, 100])('yields the lines before an invalid byte, in chunks of %i', async (size) => {
  let text = '';
  const read = async (): Promise<void> => {
    const chunks = inChunks(Buffer.from('a\r\nb\r\xfcc\nd', 'latin1'), size);
    for await (const piece of decodeStream(chunks)) text += piece;
  };

  await expect(read()).rejects.toThrow('line 3 is not UTF-8');
  expect(text).toBe('a\r\nb\r');
});

it('refuses a file that ends inside a character', () => {
  expect(() => decodeText(Buffer.from('a\n中').subarray(0, -1))).toThrow('line 2 is not UTF-8');
});

it('reads UTF-16 without a mark only if it is named', async () => {
  const bytes = Buffer.from('put a 1', 'utf16le');
  expect(() => decodeText(bytes)).toThrow('UTF-16 without a byte-order mark');
  const pieces = decodeStream([bytes], { encoding: 'utf-16le', Decoder: TextDecoder });
  expect(await Array.fromAsync(pieces)).toEqual(['put a 1']);
});
