/** Whatever a terminal makes of a value, the rest of the screen stands. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { placeUncertainText } from '../../../src/console/terminal/console-output.ts';
import { ConsoleBench, has } from '../../support/console-bench.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';
import { NARROW, PlainTerminal, WIDE } from '../../support/plain-terminal.ts';

const VALUES = ['नमस्ते दुनिया, क्षेत्र', 'สวัสดีชาวโลก ที่นี่', '👍🏽👩🏿‍🚀🏳️‍🌈 ok', '漢字 한국어', 'plain'];

/** Where Latin letters, digits and the glyphs of frames stand. */
const steadyText = (cells: readonly (readonly string[])[]): readonly string[] =>
  cells.map((row) => row.map((cell) => (/^[!-~│─●]$/u.test(cell) ? cell : ' ')).join(''));

describe.each([
  [80, 24],
  [120, 40],
] as const)('at %d x %d', (columns, rows) => {
  it('keeps every row and column, however wide a terminal draws Hindi, Thai and emoji', async () => {
    const driver = new FakeDriver(fakeClusterStatus(3));
    for (const [i, value] of VALUES.entries()) {
      driver.kv.set(
        `key${i} ${value.slice(0, 12).toWellFormed()}`,
        `${value} ${value} ${value} ${value} ${value}`,
      );
    }

    const bench = new ConsoleBench(driver, columns, rows);
    await bench.output.until(has('3/3 up'));
    await bench.type('4', (text) => has('KEYS 1 of 5', 'key4')(text) && !text.includes('asking'));
    await bench.type('j', has('KEYS 2 of 5'));
    await bench.type('j', has('KEYS 3 of 5'));
    const narrow = new PlainTerminal(columns, rows, NARROW).write(bench.output.written);
    const wide = new PlainTerminal(columns, rows, WIDE).write(bench.output.written);
    const expected = steadyText(bench.output.cells);
    expect(expected.filter((row) => /key\d/.test(row)).length).toBeGreaterThanOrEqual(
      VALUES.length,
    );

    expect(steadyText(narrow.cells)).toEqual(expected);
    expect(steadyText(wide.cells)).toEqual(expected);
    await bench.detach();
  });

  it('gives back the automatic wrap and the wheel', async () => {
    const driver = new FakeDriver(fakeClusterStatus(3));
    const bench = new ConsoleBench(driver, columns, rows);
    await bench.output.until(has('3/3 up'));
    expect(bench.output.written).toMatch(/\[\?1049h.*\[\?7l.*\[\?1000h/);
    await bench.detach();
    for (const mode of ['7h', '1000l', '1006l']) {
      expect(bench.output.written.split('[?1049h')[1]).toContain(`[?${mode}`);
    }
  });
});

describe('placing by column', () => {
  it('leaves alone what every terminal measures in the same way', () => {
    const frame = '\x1b[3A\x1b[5G\x1b[K\x1b[1;32mn1 ● leads\x1b[0m │ 12\r\n── ▲\x1b[E';
    expect(placeUncertainText(frame)).toBe(frame);
  });

  it('blanks the cells of other text, and goes on behind them', () => {
    expect(placeUncertainText('\x1b[4Gab漢c')).toBe('\x1b[4Gab  \x1b[6G漢\x1b[8Gc');
  });

  it('puts the last column of any row where it belongs', async () => {
    await fc.assert(
      fc.property(
        fc.string({ unit: 'grapheme', maxLength: 12 }),
        fc.constantFrom(NARROW, WIDE),
        (text, widthOf) => {
          const harmless = text.replace(/\p{C}/gu, '');
          const terminal = new PlainTerminal(40, 2, widthOf).write(
            `\x1b[?7l${placeUncertainText(`${harmless}\x1b[39G|x`)}`,
          );
          expect(terminal.cells[0]?.slice(38)).toEqual(['|', 'x']);
        },
      ),
      { seed: 23, numRuns: 200 },
    );
  });
});
