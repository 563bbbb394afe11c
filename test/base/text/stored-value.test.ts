import { describe, expect, it } from 'vitest';
import { bytesToText } from '../../../src/base/byte-text.ts';
import { formatStoredValue } from '../../../src/base/text/stored-value.ts';

const shown = (...bytes: readonly number[]): string =>
  formatStoredValue(bytesToText(Uint8Array.from(bytes)));
const latin = (text: string): readonly number[] => [...Buffer.from(text, 'latin1')];

describe('values for people', () => {
  it.each([
    ['PNG image, 9 B', latin('\x89PNG\r\n\x1a\n\0')],
    ['JPEG image, 4 B', [0xff, 0xd8, 0xff, 0xe0]],
    ['gzip data, 1.0 KiB', [0x1f, 0x8b, ...Array.from({ length: 1_022 }, () => 0xff)]],
    ['PDF document, 9 B', latin('%PDF-1.7\xe2')],
    ['WebP image, 13 B', latin('RIFF\xff\0\0\0WEBPV')],
    ['MP4 media, 10 B', latin('\0\0\0\x20ftyp\xff\0')],
    ['binary data, 3 B: ff 00 0a', [0xff, 0, 0x0a]],
    ['binary data, 17 B', Array.from({ length: 17 }, () => 0x80)],
  ])('describes a value that is not UTF-8: %s', (text, bytes) => {
    expect(shown(...bytes)).toBe(`(${text})`);
  });

  it('shows every text as text, whatever it begins with', () => {
    expect(shown(...latin('%PDF-1.7'))).toBe('"%PDF-1.7"');
    expect(formatStoredValue('(PNG image, 9 B)')).toBe('"(PNG image, 9 B)"');
    expect(formatStoredValue('')).toBe('""');
  });
});
