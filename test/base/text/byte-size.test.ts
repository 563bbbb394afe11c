import { describe, expect, it } from 'vitest';
import { parseByteSize } from '../../../src/base/text/byte-size.ts';

describe('a size that a person types', () => {
  it.each([
    ['1', 1],
    ['512MiB', 512 * 1_024 ** 2],
    ['512M', 512 * 1_024 ** 2],
    ['1.5 GB', 1.5 * 1_024 ** 3],
    ['10k', 10_240],
  ])('%s', (text, bytes) => expect(parseByteSize(text)).toBe(bytes));

  it.each(['', '0', '-1', 'MiB', '5 apples', '1e3', '99999999T'])('refuses "%s"', (text) => {
    expect(() => parseByteSize(text)).toThrow(/is not a size/);
  });
});
