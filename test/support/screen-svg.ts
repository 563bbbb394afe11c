/** Draws what a terminal shows as an SVG: text stays text, in the colours of its cells. */
import type { IBufferCell, Terminal } from '@xterm/headless';

const CELL_WIDTH = 8;
const ROW_HEIGHT = 17;
const MARGIN = 12;
/** Distance from the top of a row to the line on which its letters stand, in pixels. */
const BASELINE = 13;
const FONTS =
  "ui-monospace,'SF Mono',Menlo,Consolas,'DejaVu Sans Mono','Liberation Mono',monospace";

/** The picture brings its own background, so it reads the same on a light and on a dark page. */
const BACKGROUND = '#161b22';
const FOREGROUND = '#d6dde5';
const SIXTEEN = [
  '#161b22',
  '#ff7b72',
  '#56d364',
  '#e3b341',
  '#79b8ff',
  '#d2a8ff',
  '#56d4dd',
  '#d6dde5',
  '#8b96a3',
  '#ffa198',
  '#7ee787',
  '#f2cc60',
  '#a5d0ff',
  '#e2c5ff',
  '#8be9f0',
  '#ffffff',
];

interface CellStyle {
  readonly color: string;
  readonly background: string;
  readonly bold: boolean;
  readonly dim: boolean;
  readonly underline: boolean;
}

interface StyledRun {
  readonly column: number;
  readonly style: CellStyle;
  text: string;
  width: number;
}

/** One screen of an animation. */
export interface SvgFrame {
  readonly atMs: number;
  readonly elements: readonly string[];
}

export function screenElements(terminal: Terminal): readonly string[] {
  return Array.from({ length: terminal.rows }, (_, row) =>
    rowRuns(terminal, row).map((run) => runSvg(run, row)),
  ).flat();
}

export function captionElement(text: string, row: number): string {
  const style = {
    color: SIXTEEN[11] ?? FOREGROUND,
    background: BACKGROUND,
    bold: true,
    dim: false,
    underline: false,
  };
  return runSvg({ column: 1, style, text, width: text.length }, row);
}

export function screenSvg(terminal: Terminal, title: string): string {
  return documentSvg(terminal, title, screenElements(terminal));
}

/**
 * Plays `frames` in a loop of `durationMs`, by CSS alone, which GitHub allows in images. Each
 * element is written once, with the times at which it shows. A viewer without animation, or with
 * reduced motion, shows the frame `still`.
 */
export function animationSvg(
  size: Size,
  title: string,
  frames: readonly SvgFrame[],
  durationMs: number,
  still: number,
): string {
  const shown = frames.map(({ elements }) => new Set(elements));
  const all = new Set(frames.flatMap(({ elements }) => elements));
  const groups = [
    ...Map.groupBy(all, (element) => shown.map((each) => Number(each.has(element))).join('')),
  ];

  const keyframes = groups.map(([pattern], id) => {
    const changes = frames.flatMap(({ atMs }, at) =>
      pattern[at] === pattern[at - 1]
        ? []
        : { time: `${Number(((100 * atMs) / durationMs).toFixed(1))}%`, opacity: pattern[at] },
    );

    const steps = [
      ...Map.groupBy(
        [...changes, { time: 'to', opacity: pattern.at(-1) }],
        ({ opacity }) => opacity,
      ),
    ].map(([opacity, own]) => `${own.map(({ time }) => time).join()}{opacity:${opacity}}`);

    return `#g${id}{animation-name:g${id}}@keyframes g${id}{${steps.join('')}}`;
  });

  return documentSvg(size, title, [
    `<style>@media (prefers-reduced-motion:no-preference){g g{animation:${durationMs}ms step-end infinite}`,
    ...keyframes,
    '}</style>',
    ...groups.map(
      ([pattern, elements], id) =>
        `<g id="g${id}" opacity="${pattern[still]}">${elements.join('')}</g>`,
    ),
  ]);
}

type Size = Pick<Terminal, 'cols' | 'rows'>;

function documentSvg({ cols, rows }: Size, title: string, content: readonly string[]): string {
  const width = cols * CELL_WIDTH + 2 * MARGIN;
  const height = rows * ROW_HEIGHT + 2 * MARGIN;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img" xml:space="preserve">`,
    `<title>${escaped(title)}</title>`,
    // Chrome does not let text inherit this property.
    '<style>text{white-space:pre}</style>',
    `<rect width="${width}" height="${height}" rx="8" fill="${BACKGROUND}"/>`,
    `<g font-family="${FONTS}" font-size="13.3" fill="${FOREGROUND}">`,
    content.join(''),
    '</g>',
    '</svg>',
    '',
  ].join('\n');
}

/**
 * The pieces of one row that share a style. Two blanks end a piece, so columns stay in place in
 * every font.
 */
function rowRuns(terminal: Terminal, row: number): readonly StyledRun[] {
  const { active } = terminal.buffer;
  const line = active.getLine(active.baseY + row);
  const runs: StyledRun[] = [];
  for (let column = 0; column < terminal.cols; column += 1) {
    const cell = line?.getCell(column);
    if (cell === undefined || cell.getWidth() === 0) continue;
    const text = cell.getChars() || ' ';
    const style = styleOf(cell);
    const last = runs.at(-1);
    if (
      last !== undefined &&
      last.column + last.width === column &&
      sameStyle(last.style, style) &&
      !endsPiece(last, text)
    ) {
      last.text += text;
      last.width += cell.getWidth();
    } else if (text !== ' ' || showsBlanks(style)) {
      runs.push({ column, style, text, width: cell.getWidth() });
    }
  }

  return runs.map((run) => (showsBlanks(run.style) ? run : withoutLastBlanks(run)));
}

function endsPiece({ style, text }: StyledRun, next: string): boolean {
  return next === ' ' && text.endsWith(' ') && !showsBlanks(style);
}

function withoutLastBlanks(run: StyledRun): StyledRun {
  const text = run.text.trimEnd();
  return { ...run, text, width: run.width - (run.text.length - text.length) };
}

function styleOf(cell: IBufferCell): CellStyle {
  const color = cell.isFgDefault() ? FOREGROUND : paletteColor(cell.getFgColor(), cell.isFgRGB());
  const background = cell.isBgDefault()
    ? BACKGROUND
    : paletteColor(cell.getBgColor(), cell.isBgRGB());

  const inverse = cell.isInverse() !== 0;
  return {
    color: inverse ? background : color,
    background: inverse ? color : background,
    bold: cell.isBold() !== 0,
    dim: cell.isDim() !== 0,
    underline: cell.isUnderline() !== 0,
  };
}

/**
 * `#rrggbb` of a 24-bit colour, or of one of the 256 that xterm numbers: 16 named ones, a cube of 6
 * x 6 x 6, 24 greys.
 */
function paletteColor(color: number, rgb: boolean): string {
  if (rgb) return `#${color.toString(16).padStart(6, '0')}`;
  const named = SIXTEEN[color];
  if (named !== undefined) return named;
  const levels =
    color >= 232
      ? Array.from({ length: 3 }, () => 8 + (color - 232) * 10)
      : [36, 6, 1]
          .map((step) => Math.floor((color - 16) / step) % 6)
          .map((level) => (level === 0 ? 0 : 55 + level * 40));
  return `#${levels.map((level) => level.toString(16).padStart(2, '0')).join('')}`;
}

function sameStyle(one: CellStyle, other: CellStyle): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

function showsBlanks({ background, underline }: CellStyle): boolean {
  return background !== BACKGROUND || underline;
}

function runSvg({ column, style, text, width }: StyledRun, row: number): string {
  const x = MARGIN + column * CELL_WIDTH;
  const y = MARGIN + row * ROW_HEIGHT;
  const area =
    style.background === BACKGROUND
      ? ''
      : `<rect x="${x}" y="${y}" width="${width * CELL_WIDTH}" height="${ROW_HEIGHT}" fill="${style.background}"/>`;
  if (text.trim() === '' && !style.underline) return area;

  const attributes = [
    `x="${x}" y="${y + BASELINE}"`,
    width > 1 ? ` textLength="${width * CELL_WIDTH}"` : '',
    style.color === FOREGROUND ? '' : ` fill="${style.color}"`,
    style.bold ? ' font-weight="bold"' : '',
    style.dim ? ' opacity=".65"' : '',
    style.underline ? ' text-decoration="underline"' : '',
  ];

  return `${area}<text ${attributes.join('')}>${escaped(text)}</text>`;
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
