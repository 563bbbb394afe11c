/**
 * Standard output for Ink. Terminals disagree about the width of some text, such as Hindi, Thai and
 * emoji with skin tones. The cursor is therefore moved to an explicit column after such text, and
 * rows never wrap, so the rest of the screen stays intact.
 */
import { Writable } from 'node:stream';
import stringWidth from 'string-width';
import { isSingleWidthText, splitByWidthCertainty } from '../../base/text/cell-width.ts';

export type TerminalOutput = NodeJS.WritableStream & {
  readonly isTTY?: boolean;
  readonly columns: number;
  readonly rows: number;
};

const ENTER_SCREEN = '\x1b[?1049h';
const LEAVE_SCREEN = '\x1b[?1049l';
/** The cursor keeps its column when the screen is entered, and echoed keys may have moved it. */
const HOME = '\x1b[H';
const NO_WRAP = { on: '\x1b[?7l', off: '\x1b[?7h' };
/** Reports clicks and the wheel, which terminals would otherwise send as arrow keys. */
const MOUSE = { on: '\x1b[?1000h\x1b[?1006h', off: '\x1b[?1006l\x1b[?1000l' };

const PIECES = /\x1b\[([0-?]*)[ -/]*([@-~])|[\r\n]|\x1b|[^\x1b\r\n]+/g;

export class ConsoleOutput extends Writable {
  readonly isTTY = true;
  readonly #terminal: TerminalOutput;
  readonly #onResize = (): void => {
    this.emit('resize');
  };

  readonly #capturesMouse: boolean;

  constructor(terminal: TerminalOutput, capturesMouse = true) {
    super({ decodeStrings: false });
    this.#capturesMouse = capturesMouse;
    this.#terminal = terminal;
    terminal.on('resize', this.#onResize);
  }

  get columns(): number {
    return this.#terminal.columns;
  }

  get rows(): number {
    return this.#terminal.rows;
  }

  release(): void {
    this.#terminal.off('resize', this.#onResize);
  }

  override _write(
    chunk: string | Buffer,
    _encoding: BufferEncoding,
    done: (error?: Error | null) => void,
  ): void {
    const text = placeUncertainText(String(chunk));
    // Ink writes an empty chunk to learn when all earlier output is written. Other chunks are
    // reported as written at once, because an exiting process cannot wait.
    if (text === '') {
      this.#terminal.write(text, () => done());
    } else {
      this.#terminal.write(withModes(text, this.#capturesMouse));
      done();
    }
  }
}

/**
 * Modes change together with the screen, so that they are reset even if the process exits early.
 */
function withModes(text: string, capturesMouse: boolean): string {
  const mouse = capturesMouse ? MOUSE : { on: '', off: '' };
  return text
    .replace(ENTER_SCREEN, ENTER_SCREEN + HOME + NO_WRAP.on + mouse.on)
    .replace(LEAVE_SCREEN, mouse.off + NO_WRAP.off + LEAVE_SCREEN);
}

/**
 * Repositions the cursor after each text of uncertain width, since a terminal may use fewer or more
 * cells for it. Such a text and the blanks after it are written first. Ink begins each write at the
 * left edge or with a move to a column.
 */
export function placeUncertainText(output: string): string {
  let column = 0;
  return output.replace(
    PIECES,
    (piece, parameters: string | undefined, final: string | undefined) => {
      if (piece === '\r' || piece === '\n') {
        column = 0;
      } else if (final !== undefined) {
        column = columnAfter(column, parameters ?? '', final);
      } else if (isSingleWidthText(piece)) {
        column += piece.length;
      } else if (piece !== '\x1b') {
        const placed = placeText(piece, column);
        column += stringWidth(piece);
        return placed;
      }

      return piece;
    },
  );
}

/** Of the sequences that Ink writes, only G, H, E and F change the column. */
function columnAfter(column: number, parameters: string, final: string): number {
  if (final === 'G') return Math.max(1, Number(parameters)) - 1;
  if (final === 'H') return Math.max(1, Number(parameters.split(';')[1] ?? 1)) - 1;
  return final === 'E' || final === 'F' ? 0 : column;
}

const toColumn = (column: number): string => `\x1b[${column + 1}G`;

function placeText(text: string, start: number): string {
  let column = start;
  return splitByWidthCertainty(text)
    .map((part, i, parts) => {
      const before = column;
      column += stringWidth(part.text);
      const blanksBelong = parts[i - 1]?.isCertain === false;
      if (part.isCertain) return blanksBelong ? part.text.trimStart() : part.text;
      const room = column - before + leadingBlanks(parts[i + 1]?.text ?? '');
      return room === 0
        ? part.text
        : `${' '.repeat(room)}${toColumn(before)}${part.text}${toColumn(before + room)}`;
    })
    .join('');
}

const leadingBlanks = (text: string): number => text.length - text.trimStart().length;

/** OSC 52 puts text on the clipboard of the machine on which the terminal runs, also over ssh. */
export const formatClipboardSequence = (text: string): string =>
  `\x1b]52;c;${Buffer.from(text).toString('base64')}\x07`;
