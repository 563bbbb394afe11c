/**
 * Standard input for Ink. Ink treats the rest of an escape sequence as typed text if it arrives
 * 20 ms late: over a slow connection, the Home key would end in `H`, and F3 in `R`. This stream
 * holds each sequence back until it is complete.
 */
import { PassThrough } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';

export type TerminalInputStream = NodeJS.ReadableStream & {
  readonly isTTY?: boolean;
  setRawMode(raw: boolean): unknown;
};

export interface InputCallbacks {
  /** Called when the left button is pressed. `x` and `y` count from 0. */
  readonly onClick?: (x: number, y: number) => void;
  readonly onWheel: (direction: 'up' | 'down') => void;
  /** Called for F1, which Ink does not report. */
  readonly onHelp?: () => void;
  /**
   * Called with the terminal's reply to a query of the console, such as `]11;rgb:ffff/ffff/ffff`
   * for the background colour.
   */
  readonly onReply: (reply: string) => void;
}

/**
 * An Escape character without further input for this many milliseconds is the Escape key, not the
 * start of a sequence.
 */
const ESCAPE_KEY_MS = 50;
/**
 * Milliseconds to wait for the rest of an escape sequence, even if its Escape character has already
 * been reported as a key.
 */
const REST_MS = 1_000;
/** After the Escape key, `[` and `O` are typed keys if nothing follows within this time. */
const TYPED_MS = 500;
/**
 * The Escape key in kitty's protocol, which Ink reads. Unlike the bare character, it cannot begin a
 * longer sequence.
 */
const ESCAPE_KEY = '\x1b[27u';

const WHOLE = new RegExp(
  [
    // Matches a reply of the terminal (OSC sequence), which ends with BEL or ST.
    '\\x1b\\]\\d[^\\x07\\x1b]*(?:\\x07|\\x1b\\\\)',
    // Matches a mouse report in the old encoding: the button, the column and the row, one byte
    // each.
    '\\x1b\\[M[^\\x1b]{3}',
    '\\x1b\\[M[^\\x1b]{0,2}(?=\\x1b)',
    // Matches function keys of the Linux console. The next two patterns match all other keys that
    // begin with CSI or SS3. A second Escape means Alt.
    '\\x1b{1,2}\\[\\[[A-E]',
    '\\x1b{1,2}\\[(?!M)[0-?]*[ -/]*[@-Z\\\\-~]',
    '\\x1b{1,2}O[0-9;]*[@-~]',
    // Matches the Escape key before another key. The next pattern matches Alt with a character.
    '\\x1b(?=\\x1b(?:[^\\[O]|\\[M))',
    '\\x1b[^\\x1b\\[\\]O]',
    '\\x1b\\](?=\\D)',
    '[^\\x1b]+',
  ].join('|'),
  'uy',
);
const BEGINNING =
  /^\x1b{1,2}(?:\[M[^\x1b]{0,2}|\[\[?[0-?]*[ -/]*|O[0-9;]*|\](?:\d[^\x07\x1b]*\x1b?)?)?$/u;
/**
 * Maximum length of an incomplete escape sequence that is held back, in UTF-16 units. Longer input
 * is treated as typed text.
 */
const MAX_HELD = 256;
/**
 * Matches the rest of an escape sequence whose Escape character arrived much earlier. Text that
 * does not match was typed.
 */
const LATE_REST =
  /^(?:\[\[[A-E]|\[[\d;<]*[A-HMP-SZmu~]|O[A-DFHMP-S]|\]\d[^\x07\x1b]*(?:\x07|\x1b\\))/u;
const LATE_BEGINNING = /^(?:\[\[?[\d;<]*|O|\]\d[^\x07\x1b]*\x1b?)$/u;
/** F1 in xterm, kitty, rxvt and the Linux console. */
const F1_KEYS = ['\x1bOP', '\x1b[P', '\x1b[11~', '\x1b[[A'];
const MOUSE = /^\x1b\[<(\d+);(\d+);(\d+)([Mm])$/u;
/**
 * Terminals without the encoding above send bytes that are 32 too high, or like rxvt decimal
 * numbers.
 */
const OLD_MOUSE = /^\x1b\[(?:M(.*)|\d+;\d+;\d+M)$/su;

export class ConsoleInput extends PassThrough {
  readonly isTTY = true;
  readonly #terminal: TerminalInputStream;
  readonly #reports: InputCallbacks;
  readonly #decoder = new StringDecoder('utf8');
  #held = '';
  /** True if the Escape character of the incomplete sequence has already been reported as a key. */
  #isLate = false;
  #escapeAt = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;
  #listens = false;

  constructor(terminal: TerminalInputStream, reports: InputCallbacks) {
    super();
    this.#terminal = terminal;
    this.#reports = reports;
  }

  /** Starts reading from the terminal when Ink enables raw mode, and stops when Ink disables it. */
  setRawMode(raw: boolean): this {
    this.#terminal.setRawMode(raw);
    if (raw === this.#listens) return this;
    this.#listens = raw;
    if (raw) {
      this.#terminal.on('data', this.#take).resume();
    } else {
      this.#terminal.off('data', this.#take).pause();
      clearTimeout(this.#timer);
      this.#held = '';
    }
    return this;
  }

  /** Ink calls `ref` and `unref`, but only raw mode starts and stops this stream. */
  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  readonly #take = (chunk: string | Buffer): void => {
    clearTimeout(this.#timer);
    const text = typeof chunk === 'string' ? chunk : this.#decoder.write(chunk);
    if (
      this.#held === '' &&
      performance.now() - this.#escapeAt < REST_MS &&
      /^(?:[[O]|\]\d)/u.test(text)
    ) {
      this.#isLate = true;
      this.#held = '\x1b';
    }

    this.#escapeAt = Number.NEGATIVE_INFINITY;
    const input = this.#held + text;
    this.#held = '';
    if (this.#isLate) this.#takeLate(input.slice(1));
    else this.#split(input);
    if (this.#held !== '') this.#timer = setTimeout(this.#giveUp, this.#timeoutMs());
  };

  #timeoutMs(): number {
    if (this.#isLate) return TYPED_MS;
    return isEscapeKey(this.#held) ? ESCAPE_KEY_MS : REST_MS;
  }

  #split(input: string): void {
    for (let at = 0; at < input.length;) {
      WHOLE.lastIndex = at;
      const piece = WHOLE.exec(input)?.[0];
      if (piece !== undefined) {
        this.#forward(piece);
        at += piece.length;
      } else if (input.length - at <= MAX_HELD && BEGINNING.test(input.slice(at))) {
        this.#held = input.slice(at);
        return;
      } else {
        at += 2;
      }
    }
  }

  #takeLate(rest: string): void {
    if (LATE_BEGINNING.test(rest)) {
      this.#held = `\x1b${rest}`;
      return;
    }
    this.#isLate = false;
    this.#split(LATE_REST.test(rest) ? `\x1b${rest}` : rest);
  }

  readonly #giveUp = (): void => {
    const held = this.#held;
    this.#held = '';
    if (this.#isLate) {
      this.#isLate = false;
      this.write(held.slice(1));
    } else if (isEscapeKey(held)) {
      this.#escapeAt = performance.now();
      this.write(ESCAPE_KEY.repeat(held.length));
    }
  };

  #takeMouse([button, column = 0, row = 0]: readonly number[]): void {
    // A byte above 127 is not UTF-8, so the position of such a click is lost.
    if (button === 0 && row > 0 && Math.max(column, row) < 0xff00) {
      this.#reports.onClick?.(column - 1, row - 1);
    } else if (button === 64 || button === 65) {
      this.#reports.onWheel(button === 64 ? 'up' : 'down');
    }
  }

  #forward(piece: string): void {
    const sgr = MOUSE.exec(piece);
    const old = OLD_MOUSE.exec(piece);
    if (sgr?.[4] === 'M') {
      this.#takeMouse(sgr.slice(1, 4).map(Number));
    } else if (old !== null) {
      this.#takeMouse([...(old[1] ?? '')].map((byte) => byte.charCodeAt(0) - 32));
    } else if (sgr !== null) {
      return;
    } else if (F1_KEYS.includes(piece)) {
      this.#reports.onHelp?.();
    } else if (/^\x1b\]\d/u.test(piece)) {
      this.#reports.onReply(piece.slice(1));
    } else {
      this.write(piece === '\x1b' ? ESCAPE_KEY : piece);
    }
  }
}

const isEscapeKey = (held: string): boolean => held === '\x1b' || held === '\x1b\x1b';
/** Input that is already waiting arrives without a pause of this length. */
const QUIET_MS = 50;
const MAX_DISCARD_ROUNDS = 20;

/**
 * Drops what was typed while another program had the terminal, since it was not meant for the
 * console.
 */
export async function discardInput(terminal: TerminalInputStream): Promise<void> {
  let hasRead = true;
  const drop = (): void => {
    hasRead = true;
  };

  // An unfinished line can be read only in raw mode.
  terminal.setRawMode(true);
  terminal.on('data', drop).resume();
  for (let round = 0; hasRead && round < MAX_DISCARD_ROUNDS; round += 1) {
    hasRead = false;
    await sleep(QUIET_MS);
    // On a busy machine the timer fires before the input is read.
    await nextTurn();
  }

  terminal.off('data', drop).pause();
}
