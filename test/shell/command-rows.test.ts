import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { escapeForTerminal } from '../../src/base/safe.ts';
import { measureTextWidth } from '../../src/base/text/cell-width.ts';
import { layOutEditedCommand, layOutEnteredCommand } from '../../src/shell/command-rows.ts';

const texts = fc.string({
  unit: fc.constantFrom('a', 'b', ' ', '漢', 'é', '\t', '😀', '\n', '\x1b'),
  maxLength: 200,
  size: 'max',
});
const widths = fc.integer({ min: 20, max: 40 });

it('fits its rows and the cursor into the screen', async () => {
  const heights = fc.integer({ min: 1, max: 8 });
  await fc.assert(
    fc.property(texts, fc.nat(200), widths, heights, (text, at, width, height) => {
      const before = [...text].slice(0, at).join('');
      const layout = layOutEditedCommand({ prompt: '> ', text, width }, before.length, height);
      const { rows, cursorRow, beforeCursor } = layout;

      expect(rows.length).toBeLessThanOrEqual(height);
      const cells = rows.map((row) => measureTextWidth(row.lead + row.text));
      expect(Math.max(...cells)).toBeLessThanOrEqual(width);
      expect(measureTextWidth(rows[cursorRow]?.lead + beforeCursor)).toBeLessThan(width);
      expect(rows[cursorRow]?.text.startsWith(beforeCursor)).toBe(true);
      expect(escapeForTerminal(before).endsWith(beforeCursor)).toBe(true);
    }),
  );
});

it('shows every character of an entered command', async () => {
  await fc.assert(
    fc.property(texts, widths, (text, width) => {
      const rows = layOutEnteredCommand({ prompt: '> ', text, width });
      expect(rows.map((row) => row.lead + row.text).join('')).toBe(
        `> ${text.split('\n').map(escapeForTerminal).join('...> ')}`,
      );
    }),
  );
});

it.each(['line\n', 'word '])('keeps the verb and the key above 1 MiB of %j', (piece) => {
  const wrapping = { prompt: '> ', text: `put k "${piece.repeat(200_000)}END`, width: 40 };
  const { rows } = layOutEditedCommand(wrapping, wrapping.text.length, 5);
  expect(rows).toHaveLength(5);
  expect(rows[0]?.text).toMatch(/^put k "/);
  expect(rows[1]?.lead).toBe('...');
  expect(rows.at(-1)?.text).toMatch(/END$/);
  expect(layOutEnteredCommand(wrapping).slice(100)).toEqual([{ lead: '...', text: '' }]);
});
