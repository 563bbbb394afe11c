import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatTsvRow, unescapeTsvCell } from '../../../src/base/text/tsv.ts';

describe('tab-separated text', () => {
  it('reads back what it wrote', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.string({ unit: fc.constantFrom('\t', '\n', '\r', '\\', 'n', 't', 'x') }), {
          minLength: 1,
        }),
        (fields) => {
          expect(formatTsvRow(fields)).not.toMatch(/[\n\r]/);
          expect(formatTsvRow(fields).split('\t').map(unescapeTsvCell)).toEqual(fields);
        },
      ),
    );
  });
});
