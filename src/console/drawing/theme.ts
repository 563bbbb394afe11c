/** Maps semantic styles to colours and glyphs. Every state also has its own glyph or word, so colour is never the only sign. */
import stringWidth from 'string-width';
import { isSingleWidthText, measureTextWidth, splitByWidthCertainty } from '../../base/text/cell-width.ts';
import type { ThemeName } from '../../ops/commands/command.ts';
import type { DividerGlyphs, Row, Span, Style } from './rows.ts';

/** SGR parameters (ECMA-48 §8.3.117), which set colours and bold text, for each semantic style. */
export interface Theme {
  readonly styles: Readonly<Record<Style, string>>;
  /** SGR parameters added to every text style in the row under the cursor, to highlight it. */
  readonly selected: string;
}

const DARK: Theme = {
  styles: {
    plain: '',
    dim: '90',
    bold: '1',
    title: '1;36',
    active: '1;30;46',
    key: '1;33',
    good: '32',
    warn: '33',
    bad: '1;31',
    leader: '1;32',
    ghost: '90',
    string: '32',
    number: '33',
    term0: '36',
    term1: '33',
    term2: '35',
    term3: '32',
    term4: '94',
    term5: '97',
  },
  selected: '48;5;237',
};

/**
 * Colours for a light terminal background. Each has a contrast of at least 4.5 to 1 on white, on cream and on the row under the
 * cursor.
 */
const LIGHT: Theme = {
  styles: {
    plain: '',
    dim: '38;5;240',
    bold: '1',
    title: '1;38;5;24',
    active: '1;38;5;231;48;5;24',
    key: '1;38;5;90',
    good: '38;5;22',
    warn: '38;5;94',
    bad: '1;38;5;124',
    leader: '1;38;5;22',
    ghost: '38;5;241',
    string: '38;5;22',
    number: '38;5;94',
    term0: '38;5;23',
    term1: '38;5;94',
    term2: '38;5;90',
    term3: '38;5;22',
    term4: '38;5;25',
    term5: '38;5;88',
  },
  selected: '48;5;254',
};

/**
 * Theme with the 16 standard terminal colours, which users can redefine in their terminal. The row under the cursor is
 * underlined.
 */
const SIXTEEN: Theme = { styles: { ...DARK.styles, dim: '', ghost: '2', term5: '1' }, selected: '1;4' };

/**
 * Colours for colour-blind readers on a dark background: Okabe and Ito's palette, told apart by all common kinds of colour
 * vision, in the nearest of 256 colours; no red against green.
 */
const COLOUR_BLIND: Theme = {
  styles: {
    ...DARK.styles,
    good: '38;5;74',
    warn: '38;5;227',
    bad: '1;38;5;208',
    leader: '1;38;5;74',
    key: '1;38;5;227',
    string: '38;5;74',
    number: '38;5;214',
    term0: '38;5;74',
    term1: '38;5;214',
    term2: '38;5;175',
    term3: '38;5;36',
    term4: '38;5;33',
    term5: '38;5;227',
  },
  selected: '48;5;237',
};

/** Colours for colour-blind readers on a light background: dark blue, brown and purplish red. */
const COLOUR_BLIND_ON_LIGHT: Theme = {
  styles: {
    ...LIGHT.styles,
    good: '38;5;25',
    bad: '1;38;5;125',
    leader: '1;38;5;25',
    string: '38;5;25',
    term0: '38;5;25',
    term2: '38;5;125',
    term3: '38;5;23',
    term4: '38;5;54',
  },
  selected: '48;5;254',
};

const MONO: Theme = {
  styles: {
    plain: '',
    dim: '',
    bold: '1',
    title: '1',
    active: '1;7',
    key: '1',
    good: '',
    warn: '1',
    bad: '1',
    leader: '1',
    ghost: '2',
    string: '',
    number: '',
    term0: '',
    term1: '',
    term2: '',
    term3: '',
    term4: '',
    term5: '',
  },
  selected: '1',
};

/** Whether the terminal's own background is dark or light, which determines the colours of the console's texts. */
export type Background = 'dark' | 'light';

const THEMES: Readonly<Record<ThemeName, Readonly<Record<Background, Theme>>>> = {
  auto: { dark: DARK, light: LIGHT },
  dark: { dark: DARK, light: DARK },
  light: { dark: LIGHT, light: LIGHT },
  '16': { dark: SIXTEEN, light: SIXTEEN },
  'colour-blind': { dark: COLOUR_BLIND, light: COLOUR_BLIND_ON_LIGHT },
  mono: { dark: MONO, light: MONO },
};

/** Returns the theme for a background. `noColor` (NO_COLOR) removes colours but keeps bold and inverse, which show the cursor. */
export function selectTheme(name: ThemeName, noColor: boolean, background: Background = 'dark'): Theme {
  return noColor ? MONO : THEMES[name][background];
}

/** Renders a row as text with SGR sequences and no other control characters. */
export function toAnsi(line: Row, theme: Theme): string {
  let painted = '';
  let open = '';
  let visible = false;
  for (const each of line) {
    // Spaces show no text colour. The style in effect is kept for them, which saves control sequences.
    const own = sgrOf(each, theme);
    const wanted = own !== open && !visible && isBlank(each) ? open : own;
    visible = showsOnBlanks(each);
    if (wanted !== open) painted += open === '' ? `\x1b[${wanted}m` : wanted === '' ? '\x1b[0m' : `\x1b[0;${wanted}m`;
    open = wanted;
    painted += isSingleWidthText(each.text) ? each.text : reserveCells(each.text);
  }
  return open === '' ? painted : `${painted}\x1b[0m`;
}

/** Appends spaces to text that some terminals draw wider than Ink measures it. */
function reserveCells(text: string): string {
  return splitByWidthCertainty(text)
    .map((part) => (part.isCertain ? part.text : part.text + ' '.repeat(measureTextWidth(part.text) - stringWidth(part.text))))
    .join('');
}

function isBlank(each: Span): boolean {
  return !showsOnBlanks(each) && /^ *$/.test(each.text);
}

/** Whether a text style is visible on spaces, as a background, an underline or inverse video is. */
function showsOnBlanks({ style, selected, inverse }: Span): boolean {
  return selected || inverse || style === 'active';
}

/** SGR sequences cached by theme and text style: a screen needs thousands, with a few dozen different values. */
const SGRS = new WeakMap<Theme, Map<Style, string[]>>();

function sgrOf(each: Span, theme: Theme): string {
  const { style, strong, selected, inverse } = each;
  const ofStyle = sgrsOf(theme, style);
  const place = (strong ? 1 : 0) + (selected ? 2 : 0) + (inverse ? 4 : 0);
  ofStyle[place] ??= sgrText(each, theme);
  return ofStyle[place];
}

function sgrsOf(theme: Theme, style: Style): string[] {
  const ofTheme = SGRS.get(theme);
  const known = ofTheme?.get(style);
  if (known !== undefined) return known;
  const ofStyle: string[] = [];
  if (ofTheme === undefined) SGRS.set(theme, new Map([[style, ofStyle]]));
  else ofTheme.set(style, ofStyle);
  return ofStyle;
}

function sgrText({ style, strong, selected, inverse }: Span, theme: Theme): string {
  return [theme.styles[style], strong ? '1' : '', selected ? theme.selected : '', inverse ? '7' : '']
    .filter((part) => part !== '')
    .join(';');
}

/** Symbols that the console draws for node roles, states and marks. Each is one cell wide in every terminal. */
export interface Glyphs extends DividerGlyphs {
  readonly leader: string;
  readonly follower: string;
  readonly candidate: string;
  readonly learner: string;
  readonly down: string;
  readonly paused: string;
  readonly unknown: string;
  readonly cursor: string;
  readonly mark: string;
  /** Fills a folded stretch of a log. */
  readonly fold: string;
  readonly full: string;
  readonly empty: string;
  readonly linkOk: string;
  readonly linkSlow: string;
  readonly linkCut: string;
  readonly linkDown: string;
  readonly linkLost: string;
  readonly self: string;
  readonly absent: string;
  readonly commit: string;
  readonly match: string;
  readonly next: string;
  readonly arrow: string;
  readonly dot: string;
  /** Symbol for an invariant that holds; `broken` is the one for a violated invariant. */
  readonly holds: string;
  readonly broken: string;
  readonly bars: readonly string[];
  /** Whether the terminal can draw Braille patterns, of which the console's charts consist. */
  readonly braille: boolean;
}

export const UTF8_GLYPHS: Glyphs = {
  leader: '●',
  follower: '○',
  candidate: '◐',
  learner: '◇',
  down: '✕',
  paused: '‖',
  unknown: '?',
  cursor: '▸',
  mark: '◆',
  ellipsis: '…',
  horizontal: '─',
  vertical: '│',
  junctions: { top: '┬', cross: '┼', toLeft: '┤', toRight: '├' },
  fold: '━',
  full: '█',
  empty: '░',
  linkOk: '•',
  linkSlow: '≈',
  linkCut: '╳',
  linkDown: '✕',
  linkLost: '?',
  self: '-',
  absent: '·',
  commit: '▲',
  match: 'm',
  next: '›',
  arrow: '→',
  dot: '·',
  holds: '✓',
  broken: '✗',
  bars: [' ', '▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'],
  braille: true,
};

export const ASCII_GLYPHS: Glyphs = {
  leader: '*',
  follower: 'o',
  candidate: 'c',
  learner: 'L',
  down: 'x',
  paused: 'z',
  unknown: '?',
  cursor: '>',
  mark: 'v',
  ellipsis: '~',
  horizontal: '-',
  vertical: '|',
  junctions: { top: '+', cross: '+', toLeft: '+', toRight: '+' },
  fold: '=',
  full: '#',
  empty: '.',
  linkOk: '+',
  linkSlow: '~',
  linkCut: '!',
  linkDown: 'x',
  linkLost: '?',
  self: '-',
  absent: '.',
  commit: '^',
  match: 'm',
  next: '>',
  arrow: '>',
  dot: '-',
  holds: '+',
  broken: 'X',
  bars: [' ', '.', '.', ':', ':', '=', '=', '#', '#'],
  braille: false,
};
