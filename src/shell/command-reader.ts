/**
 * Decides where a command ends, whether its lines are typed, pasted or piped.
 *
 * A command ends with its line, unless a word is open there. A word is open from a quote or a
 * bracket at its start, or from a quote after `=`, until that is closed. The quote in O'Brien opens
 * nothing, and neither does a comment. Each line is scanned once, so a long value takes linear time.
 */

import { findContinuation, splitCommandLine } from '../base/text/command-line-words.ts';
import { UsageError } from '../base/usage-error.ts';
import { MAX_COMMAND_BYTES } from '../commands/terminal/standard-input.ts';

export interface ReadCommand {
  /** Without its last line end. */
  readonly text: string;
  /** Why the command must not run. Its end is then unknown, so no later line may run either. */
  readonly refusal: UsageError | null;
  /**
   * Whether it is refused, or its last quote may be a part of the value, as in `'If it's full`, or
   * it has `<<EOF`. If such a command is not valid, the following lines are probably text.
   */
  readonly isEndInDoubt: boolean;
}

export const isComment = (line: string): boolean => /^\s*#/.test(line);

/** The caller gives it each line in turn, and asks for the refusal if the input ends too early. */
export class CommandReader {
  #text = '';
  #bytes = 0;
  #scanner = new WordScanner();

  get isOpen(): boolean {
    return this.#text !== '';
  }

  /** Returns the command that ends with this line, or null if it continues after `lineEnd`. */
  read(line: string, lineEnd = '\n'): ReadCommand | null {
    const isJoined = this.isOpen;
    if (!isJoined && isComment(line)) return { text: line, refusal: null, isEndInDoubt: false };

    const scanner = this.#scanner;
    scanner.scan(line, this.#text.length);
    this.#text += line;
    if (!isJoined && (!scanner.isOpen || scanner.mistake !== null || isWholeCommand(line))) {
      return this.#end(null, scanner.isOpen || scanner.hasContinuation);
    }

    this.#bytes += Buffer.byteLength(line + lineEnd);
    if (this.#bytes > MAX_COMMAND_BYTES) return this.#end(tooLong());
    if (scanner.mistake !== null) return this.#end(scanner.mistake);
    if (!scanner.isOpen) return this.#end(findError(this.#text), scanner.hasWordAfterValue);

    this.#text += lineEnd;
    return null;
  }

  /** Ends the open command, because no more lines follow. */
  finish(): ReadCommand {
    return this.#end(this.#scanner.describeOpenWord());
  }

  #end(refusal: UsageError | null, mayContinue = false): ReadCommand {
    const text = this.#text;
    this.#text = '';
    this.#bytes = 0;
    this.#scanner = new WordScanner();
    return { text, refusal, isEndInDoubt: mayContinue || refusal !== null };
  }
}

const tooLong = (): UsageError =>
  new UsageError(`the command has more than ${MAX_COMMAND_BYTES} bytes`, {
    next: 'check that its quotes and brackets are closed, or split the value',
  });

function findError(command: string): UsageError | null {
  try {
    splitCommandLine(command);
    return null;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return error;
  }
}

const SET_OPTIONS = /^(?:ex|px|exat|pxat|nx|xx|get|keepttl)$/i;

/**
 * A line that can be split into words is a whole command, whatever its quotes look like. The
 * exception is `put k 'the users\' data`, which would have an argument too many.
 */
function isWholeCommand(line: string): boolean {
  if (findError(line) !== null) return false;
  const [name = '', key = '', value = '', next] = splitCommandLine(line).map(({ start, end }) =>
    line.slice(start, end),
  );
  const isWrite = /^:?(?:put|set)$/i.test(name) && !key.startsWith('-');
  if (!isWrite || !value.endsWith("\\'") || value.startsWith('-') || next === undefined) {
    return true;
  }
  return next.startsWith('-') || (/set/i.test(name) && SET_OPTIONS.test(next));
}

const CLOSING_BRACKETS: Readonly<Record<string, string>> = { '{': '}', '[': ']' };

/**
 * A write up to its value. A quote after this opens that value far more often than it ends an earlier
 * one. Other commands are left out, since a value's last line may well be `get the file `.
 */
const BEFORE_VALUE =
  /^\s*:?(?:put|set|setnx|setex|cas)\s+(?:--\S+\s+(?:\w+\s+)?){0,3}\S+\s+(?:\d+\s+)?$/i;

/** Follows the quotes and brackets of one command as its writer meant them. */
class WordScanner {
  /** The first sign that a quote or a bracket is not what it seems. */
  mistake: UsageError | null = null;
  /** Whether anything but a flag follows a value of several lines. */
  hasWordAfterValue = false;
  /** Whether another shell would read further lines, as after `<<EOF`. */
  hasContinuation = false;
  #quote: string | null = null;
  /** The brackets that must still be closed, the innermost last. */
  readonly #brackets: string[] = [];
  /** Whether the present word began with a quote or a bracket, or has a quote after `=`. */
  #isWordQuoted = false;
  /** Whether the open quote directly follows a single-quoted part, as in `'it'"'"'s'`. */
  #isSpliced = false;

  get isOpen(): boolean {
    return this.#quote !== null || this.#brackets.length > 0;
  }

  describeOpenWord(): UsageError {
    const closing = this.#quote ?? this.#brackets.at(-1);
    return new UsageError(`a ${this.#quote === null ? 'bracket' : 'quote'} is never closed`, {
      next: `end the value with ${closing}`,
    });
  }

  /** `offset` is where the line begins in its command. */
  scan(line: string, offset: number): void {
    const isJoined = offset > 0;
    let isInFirstWord = isJoined;
    for (let at = 0; at < line.length; at += 1) {
      if (this.#quote !== null) {
        if (this.#isEscape(line, at, isJoined)) at += 1;
        else if (line[at] === this.#quote) this.#closeQuote(line, at, offset);
      } else if (this.#brackets.length > 0) {
        this.#scanInBrackets(line.charAt(at));
      } else if (/\s/.test(line.charAt(at))) {
        if (isInFirstWord) this.hasWordAfterValue = /^\s+[^\s-]/.test(line.slice(at));
        isInFirstWord = false;
        this.#isWordQuoted = false;
      } else {
        this.hasContinuation ||= findContinuation(line, at) !== null;
        this.#scanInWord(line.charAt(at), line[at - 1] ?? ' ');
      }
    }
  }

  #isEscape(line: string, at: number, isJoined: boolean): boolean {
    if (line[at] !== '\\') return false;
    if (this.#quote === '"') return true;
    if (line[at + 1] !== "'") return false;

    // `'C:\'` ends before a flag or another quoted word, and `'the dogs\' tails` continues. At the
    // end of a line, only the first line of a command can end so.
    const closing = isJoined ? /\s+["'[{-]/y : /\s+["'[{-]|\s*$/y;
    closing.lastIndex = at + 2;
    return !closing.test(line);
  }

  #closeQuote(line: string, at: number, offset: number): void {
    const problem =
      this.#brackets.length > 0 ? null : this.#doubtClosingQuote(line, at, offset > 0);
    if (problem === null) {
      this.#quote = null;
      return;
    }
    this.mistake ??= new UsageError(problem, {
      column: offset + at,
      next: `close the value on an earlier line, or write \\${this.#quote} for a quote inside it`,
    });
  }

  /** Why the quote at `at` probably does not end its value; null if it does. */
  #doubtClosingQuote(line: string, at: number, isJoined: boolean): string | null {
    const quote = this.#quote;
    const following = line.slice(at + 1, at + 3);
    const textFollows = `text follows the closing ${quote}`;
    if (!isJoined) return /^[\p{L}\p{N}]/u.test(following) ? textFollows : null;

    // A paste within single quotes puts its text into double quotes between them.
    const isSplice = quote === "'" ? following[0] === '"' : this.#isSpliced && following[0] === "'";
    if (/^\S/.test(following) && !isSplice) return textFollows;
    return BEFORE_VALUE.test(line.slice(0, at))
      ? `the closing ${quote} seems to begin the value of another command`
      : null;
  }

  #scanInBrackets(character: string): void {
    const closing = CLOSING_BRACKETS[character];
    if (character === '"') {
      this.#quote = character;
    } else if (closing !== undefined) {
      this.#brackets.push(closing);
    } else if (character === this.#brackets.at(-1)) {
      this.#brackets.pop();
    } else if (character === '}' || character === ']') {
      this.mistake ??= new UsageError(`a ${character} comes before the ${this.#brackets.at(-1)}`, {
        next: 'close the brackets in order, or put the whole text in single quotes',
      });
    }
  }

  #scanInWord(character: string, previous: string): void {
    const beginsWord = /\s/.test(previous);
    const closing = CLOSING_BRACKETS[character];
    if (closing !== undefined && beginsWord) {
      this.#brackets.push(closing);
      this.#isWordQuoted = true;
    } else if (/["']/.test(character) && (beginsWord || previous === '=' || this.#isWordQuoted)) {
      this.#quote = character;
      this.#isSpliced = previous === "'";
      this.#isWordQuoted = true;
    }
  }
}

/**
 * The commands of a text at a prompt, without empty lines. A refused command takes the rest of the
 * text. `isOpen` says whether the last one waits for more lines.
 */
export function readCommands(text: string): {
  readonly commands: readonly ReadCommand[];
  readonly isOpen: boolean;
} {
  const reader = new CommandReader();
  const commands: ReadCommand[] = [];
  const lines = text.split(/(\r?\n)/);
  let start = 0;
  for (let i = 0; i < lines.length; i += 2) {
    const lineEnd = lines[i + 1] ?? '\n';
    const command = reader.read(lines[i] ?? '', lineEnd);
    if (command === null) continue;
    if (command.refusal !== null) {
      return { commands: [...commands, { ...command, text: text.slice(start) }], isOpen: false };
    }
    if (command.text.trim() !== '') commands.push(command);
    start += command.text.length + lineEnd.length;
  }

  const { isOpen } = reader;
  if (isOpen) commands.push({ ...reader.finish(), text: text.slice(start) });
  return { commands, isOpen };
}

export const splitCommands = (text: string): readonly string[] =>
  readCommands(text).commands.map((command) => command.text);

/** Why a command of several lines must not run; null for any other command. */
export const findRefusal = (command: string): UsageError | null =>
  command.includes('\n') ? (readCommands(command).commands[0]?.refusal ?? null) : null;
