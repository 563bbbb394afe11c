import { isByteText } from '../../base/byte-text.ts';
import { bytesOf, isBinary, type StoredValue, ValueBytes } from './memory/value-bytes.ts';

/** Length and text. Bytes that are not UTF-8 become `- `, a length and base64. */
export function encodeKvCommandValueField(value: StoredValue): string {
  const text = isBinary(value) ? bytesOf(value).toString('base64') : value.toString();
  return `${isBinary(value) ? '- ' : ''}${text.length} ${text}`;
}

/**
 * Copies the key. A slice would keep the whole entry in memory, and V8 compares slices three times
 * as slowly.
 */
export function createFlatKeyString(key: string): string {
  return [key.slice(0, 1), key.slice(1)].join('');
}

const ZERO = 0x30;
const SPACE = 0x20;
const LONGEST_NUMBER = String(Number.MAX_SAFE_INTEGER).length;

/**
 * Reads the fields of a command from its third character on. After an invalid field, all others are
 * invalid too.
 */
export class CommandFields {
  readonly #text: string;
  readonly #allowsBytes: boolean;
  #at = 2;
  #failed = false;

  /** With `allowsBytes`, lone surrogates may stand for bytes that are not UTF-8. */
  constructor(text: string, allowsBytes = false) {
    this.#allowsBytes = allowsBytes;
    this.#text = text;
  }

  get isComplete(): boolean {
    return !this.#failed && this.#at === this.#text.length;
  }

  get hasFailed(): boolean {
    return this.#failed;
  }

  /**
   * Reads a decimal integer without leading zeros, followed by a space. Returns -1 if there is
   * none.
   */
  number(): number {
    const first = this.#at;
    let at = first;
    let value = 0;
    for (; at - first <= LONGEST_NUMBER; at += 1) {
      const digit = this.#text.charCodeAt(at) - ZERO;
      if (!(digit >= 0 && digit <= 9)) break;
      value = value * 10 + digit;
    }

    const canonical = at === first + 1 || (at > first && this.#text.charCodeAt(first) !== ZERO);
    this.#at = at + 1;
    if (canonical && this.#text.charCodeAt(at) === SPACE && Number.isSafeInteger(value)) {
      return value;
    }

    this.#failed = true;
    return -1;
  }

  /** Reads a signed 64-bit integer, followed by a space, and returns its text. */
  int64(): string {
    const text = /^(?:0|-?[1-9]\d{0,18})(?= )/.exec(this.#text.slice(this.#at, this.#at + 21))?.[0];
    if (text === undefined || BigInt.asIntN(64, BigInt(text)) !== BigInt(text)) {
      return this.#fail() ?? '0';
    }
    this.#at += text.length + 1;
    return text;
  }

  skips(mark: string): boolean {
    const found = this.#text.startsWith(mark, this.#at);
    if (found) this.#at += mark.length;
    return found;
  }

  /**
   * Skips `- `, which means null, if it comes next in the encoded command. Returns whether it did.
   */
  dash(): boolean {
    return this.skips('- ');
  }

  /** Reads the number after `mark`, if that comes next. */
  markedNumber(mark: string): number | undefined {
    return this.skips(mark) ? this.number() : undefined;
  }

  numberOrDash(): number | null {
    return this.dash() ? null : this.number();
  }

  /**
   * Reads a field of one character, followed by a space, and returns its meaning; null if
   * `meanings` does not have it.
   */
  oneOf<Meaning>(meanings: ReadonlyMap<string, Meaning>): Meaning | null {
    const meaning = meanings.get(this.#text.charAt(this.#at));
    this.#at += 2;
    return meaning !== undefined && this.#text.charCodeAt(this.#at - 1) === SPACE
      ? meaning
      : this.#fail();
  }

  value(): StoredValue {
    const isBase64 = this.dash();
    const text = this.take(this.number()) ?? '';
    if (!isBase64) return text;
    const bytes = Buffer.from(text, 'base64');
    const value = new ValueBytes(bytes);
    return !value.isText && bytes.toString('base64') === text ? value : (this.#fail() ?? '');
  }

  /**
   * Reads a field of the encoded command that is a bit set of flags; values above `all` are
   * invalid.
   */
  flags(all: number): number {
    const flags = this.number();
    if (flags > all) this.#fail();
    return flags;
  }

  /** Reads a key of `length` UTF-16 units from the encoded command. An empty key is invalid. */
  key(length: number): string | null {
    return length === 0 ? this.#fail() : this.take(length);
  }

  take(length: number): string | null {
    const end = this.#at + length;
    if (this.#failed || length < 0 || end > this.#text.length) return this.#fail();
    const taken = this.#text.slice(this.#at, end);
    this.#at = end;
    // A wrong length in an encoded command can cut a surrogate pair in half. Such a text is
    // invalid.
    return taken.isWellFormed() || (this.#allowsBytes && isByteText(taken)) ? taken : this.#fail();
  }

  /** Passes `length` units without looking at them. */
  pass(length: number): void {
    this.#at += length;
    if (length < 0 || this.#at > this.#text.length) this.#fail();
  }

  rest(): string | null {
    return this.take(this.#text.length - this.#at);
  }

  #fail(): null {
    this.#failed = true;
    return null;
  }
}

/** Precedes the time to live of a put. */
export const TTL_MARK = '+ ';

export const encodeMarkedNumber = (mark: string, number: number | undefined): string =>
  number === undefined ? '' : `${mark}${number} `;
