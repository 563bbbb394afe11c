/** Colours can be read on the background that they are made for, and told apart by most eyes. */
import * as fc from 'fast-check';
import stringWidth from 'string-width';
import { describe, expect, it } from 'vitest';
import { highlight, rowWidth, type Style, span } from '../../../src/console/drawing/rows.ts';
import {
  ASCII_GLYPHS,
  selectTheme,
  type Theme,
  toAnsi,
  UTF8_GLYPHS,
} from '../../../src/console/drawing/theme.ts';

type Colour = readonly [number, number, number];

const CUBE = [0, 95, 135, 175, 215, 255] as const;

/** A colour of the palette of 256 from number 16 on, in linear light. */
function colour(number: number): Colour {
  const level = (place: number): number => linear(CUBE[place] ?? 0);
  if (number >= 232) {
    const grey = linear(8 + (number - 232) * 10);
    return [grey, grey, grey];
  }
  const place = number - 16;
  return [level(Math.floor(place / 36)), level(Math.floor(place / 6) % 6), level(place % 6)];
}

function linear(value: number): number {
  const part = value / 255;
  return part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4;
}

const luminance = ([red, green, blue]: Colour): number =>
  0.2126 * red + 0.7152 * green + 0.0722 * blue;

/** WCAG 2.2, from 1 to 21. */
function contrast(one: Colour, other: Colour): number {
  const [dark = 0, light = 0] = [luminance(one), luminance(other)].sort((a, b) => a - b);
  return (light + 0.05) / (dark + 0.05);
}

const foreground = (sgr: string): Colour | null => {
  const number = /38;5;(\d+)/.exec(sgr)?.[1];
  return number === undefined ? null : colour(Number(number));
};
const backgroundOf = (sgr: string): Colour => colour(Number(/48;5;(\d+)/.exec(sgr)?.[1]));

function minContrast({ styles, selected }: Theme, paper: readonly Colour[]): number {
  const values = Object.entries(styles).flatMap(([name, sgr]) => {
    const ink = foreground(sgr);
    const behind =
      name === 'active' || name === 'band'
        ? [backgroundOf(sgr)]
        : [...paper, backgroundOf(selected)];
    return ink === null ? [] : behind.map((each) => contrast(ink, each));
  });
  expect(values.length).toBeGreaterThan(10);
  return Math.min(...values);
}

const CREAM: Colour = [linear(0xfd), linear(0xf6), linear(0xe3)];

describe('a painted row', () => {
  it('is for Ink, which measures with string-width, as wide as it was laid out', async () => {
    const texts = fc.array(
      fc.oneof(fc.string({ unit: 'grapheme' }), fc.constantFrom('👍🏽', 'क्षेत्र', 'ที่นี่', '漢字', ' ')),
      {
        maxLength: 5,
      },
    );

    await fc.assert(
      fc.property(texts, (parts) => {
        const row = [...parts.map((part) => span(part, 'good')), span('|')];
        expect(stringWidth(toAnsi(row, selectTheme('dark', false)))).toBe(rowWidth(row));
      }),
      { seed: 23, numRuns: 300 },
    );
  });
});

describe('themes for a light background', () => {
  it.each(['light', 'auto', 'colour-blind'] as const)(
    '%s has a contrast of at least 4.5 to 1',
    (name) => {
      expect(
        minContrast(selectTheme(name, false, 'light'), [colour(231), CREAM]),
      ).toBeGreaterThanOrEqual(4.5);
    },
  );

  it('auto is the dark theme on a dark background', () => {
    expect(selectTheme('auto', false, 'dark')).toBe(selectTheme('dark', false, 'light'));
  });
});

describe('the row under the cursor', () => {
  /** The SGR parameters in effect for a text of this style on that row. */
  function paint(style: Style, theme: Theme): readonly string[] {
    const painted = toAnsi(highlight([span('x', style)], 1, ''), theme);
    return painted.slice(2, painted.indexOf('m')).match(/[34]8;5;\d+|\d+/g) ?? [];
  }

  /**
   * Black and cyan are those of xterm. Any other standard colour depends too much on the terminal's
   * palette.
   */
  function readColour(parameter = ''): Colour {
    if (parameter === '30') return [0, 0, 0];
    if (parameter === '46') return [0, linear(205), linear(205)];
    return colour(
      Number(
        /8;5;(\d+)/.exec(parameter)?.[1] ?? expect.fail(`"${parameter}" is not a fixed colour`),
      ),
    );
  }

  describe.each(['dark', 'light'] as const)('on a %s terminal', (background) => {
    it.each(['auto', 'dark', 'light', 'colour-blind'] as const)(
      'has a contrast of 4.5 to 1 for every style of %s',
      (name) => {
        const theme = selectTheme(name, false, background);
        for (const style of Object.keys(theme.styles) as Style[]) {
          const parameters = paint(style, theme);
          const ink = readColour(parameters.findLast((each) => /^[39]\d/.test(each)));
          const paper = readColour(parameters.findLast((each) => /^4\d/.test(each)));
          expect(contrast(ink, paper), style).toBeGreaterThanOrEqual(4.5);
        }
      },
    );
  });

  it.each(['16', 'mono'] as const)('changes no colour in %s', (name) => {
    const theme = selectTheme(name, false);
    for (const [style, own] of Object.entries(theme.styles)) {
      expect(paint(style as Style, theme).filter(({ length }) => length > 1)).toEqual(
        own.match(/\d\d/g) ?? [],
      );
    }
  });
});

/** What people without one kind of cone see (Machado, Oliveira and Fernandes 2009, severity 1). */
const COLOUR_VISION = {
  protanopia: [
    [0.152286, 1.052583, -0.204868],
    [0.114503, 0.786281, 0.099216],
    [-0.003882, -0.048116, 1.051998],
  ],
  deuteranopia: [
    [0.367322, 0.860646, -0.227968],
    [0.280085, 0.672501, 0.047413],
    [-0.01182, 0.04294, 0.968881],
  ],
} as const;

/** CIE L*a*b*. */
function lab(seen: Colour): Colour {
  const [red, green, blue] = seen.map((part) =>
    Math.max(0, Math.min(1, part)),
  ) as unknown as Colour;
  const root = (value: number): number =>
    value > 0.008856 ? Math.cbrt(value) : 7.787 * value + 16 / 116;
  const x = root((0.4124 * red + 0.3576 * green + 0.1805 * blue) / 0.9505);
  const y = root(luminance([red, green, blue]));
  const z = root((0.0193 * red + 0.1192 * green + 0.9505 * blue) / 1.089);
  return [116 * y - 16, 500 * (x - y), 200 * (y - z)];
}

describe.each(['dark', 'light'] as const)(
  'the palette for colour-blind eyes on a %s background',
  (background) => {
    it.each(Object.entries(COLOUR_VISION))(
      'keeps good, warning and bad apart with %s',
      (_, matrix) => {
        const { good, warn, bad } = selectTheme('colour-blind', false, background).styles;
        const seen = [good, warn, bad].map((sgr) => {
          const [red, green, blue] = foreground(sgr) ?? [0, 0, 0];
          return lab(
            matrix.map((row) => row[0] * red + row[1] * green + row[2] * blue) as unknown as Colour,
          );
        });

        for (const [i, one] of seen.entries()) {
          for (const other of seen.slice(i + 1)) {
            expect(Math.hypot(...one.map((part, k) => part - (other[k] ?? 0)))).toBeGreaterThan(25);
          }
        }
      },
    );
  },
);

it.each([UTF8_GLYPHS, ASCII_GLYPHS])(
  'draws each role and state of a node with a glyph of its own',
  (glyphs) => {
    const { leader, follower, candidate, learner, down, paused, unknown } = glyphs;
    expect(new Set([leader, follower, candidate, learner, down, paused, unknown]).size).toBe(7);
  },
);
