/**
 * The rows of the command that is being edited in `sh`, at the bottom of the terminal. The session
 * draws them after each key, and erases them before it prints anything else. Each method returns
 * the text to write.
 */

import stringWidth from 'string-width';
import type { CommandLayout } from './command-rows.ts';

const moveCursor = (count: number, direction: 'A' | 'C'): string =>
  count === 0 ? '' : `\x1b[${count}${direction}`;

export class PromptDisplay {
  /** The drawn text before the cursor, with a line end after each row. */
  #beforeCursor = '';
  /** False also while nothing is drawn. */
  #isCursorAtEnd = false;

  /** `suggestion` follows the last row, and must fit there. */
  draw(layout: CommandLayout, suggestion: string): string {
    const erase = this.erase();
    const drawn = this.#remember(layout);
    const column = stringWidth(this.#beforeCursor.split('\n').at(-1) ?? '');
    const up = moveCursor(layout.rows.length - 1 - layout.cursorRow, 'A');
    return `${erase}${drawn}${suggestion}\r${up}${moveCursor(column, 'C')}`;
  }

  /** For screen readers: only the text that was typed at the end. Null after any other change. */
  append(layout: CommandLayout): string | null {
    const before = this.#beforeCursor;
    const { drawn, beforeCursor } = joinRows(layout);
    const isAtEnd = this.#isCursorAtEnd && drawn === beforeCursor;
    if (!isAtEnd || drawn === before || !drawn.startsWith(before)) return null;
    return this.#remember(layout).slice(before.length);
  }

  /**
   * Leaves the cursor where the prompt began. Only some terminals wrap the drawn rows again when
   * they become narrower, so the rows are counted as they were drawn. That may leave the beginning
   * of the old prompt behind, but never erases the output above it.
   */
  erase(): string {
    const up = this.#beforeCursor.split('\n').length - 1;
    this.forget();
    // tmux would copy the screen to its scrollback if it were erased from its first cell.
    return `\r${moveCursor(up, 'A')}\x1b[C\x1b[J\r\x1b[K`;
  }

  /** For when other output has covered the rows. */
  forget(): void {
    this.#beforeCursor = '';
    this.#isCursorAtEnd = false;
  }

  #remember(layout: CommandLayout): string {
    const { drawn, beforeCursor } = joinRows(layout);
    this.#beforeCursor = beforeCursor;
    this.#isCursorAtEnd = drawn === beforeCursor;
    return drawn;
  }
}

function joinRows({ rows, cursorRow, beforeCursor }: CommandLayout): {
  readonly drawn: string;
  readonly beforeCursor: string;
} {
  const texts = rows.map(({ lead, text }) => lead + text);
  const lastPart = (rows[cursorRow]?.lead ?? '') + beforeCursor;
  return {
    drawn: texts.join('\n'),
    beforeCursor: [...texts.slice(0, cursorRow), lastPart].join('\n'),
  };
}
