/**
 * Turns the bytes of users' files and pipes into text. The encoding is that of the byte-order mark,
 * else the one that the user has named, else UTF-8. An invalid byte is an error with its line.
 *
 * Node's decoder is right for Unicode, but misreads Korean and Big5 without an error. A caller that
 * names an encoding therefore passes the decoder of @exodus/bytes, which takes too long to load for
 * every command.
 */
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

const LF = 0x0a;
const CR = 0x0d;
const LONGEST_MARK_BYTES = 3;
/** No byte-order mark begins with a lower byte. */
const LOWEST_MARK_BYTE = 0xef;

export class InvalidTextError extends Error {
  override readonly name = 'InvalidTextError';
  readonly line: number;
  /** What is wrong with the line, such as "is not UTF-8". */
  readonly fault: string;

  constructor(line: number, fault: string) {
    super(`line ${line} ${fault}`);
    this.line = line;
    this.fault = fault;
  }
}

export interface TextEncoding {
  readonly encoding: string;
  /** Length of the byte-order mark; 0 without one. */
  readonly markBytes: number;
}

export interface NamedEncoding {
  readonly encoding: string;
  readonly Decoder: typeof TextDecoder;
}

export function chooseEncoding(head: Uint8Array, named: string | null = null): TextEncoding {
  const marked = getBOMEncoding(head);
  if (marked === null) return { encoding: named ?? 'utf-8', markBytes: 0 };
  return { encoding: marked, markBytes: marked === 'utf-8' ? 3 : 2 };
}

/** ASCII in UTF-16 is also valid UTF-8, with a zero beside each letter, so no decoder refuses it. */
export function beginsLikeUtf16([first, second]: Uint8Array): boolean {
  return second !== undefined && (first === 0) !== (second === 0);
}

export function countLineEnds(text: string): number {
  const lineEnd = /\r\n?|\n/g;
  let count = 0;
  while (lineEnd.test(text)) count += 1;
  return count;
}

/** Decodes a whole file. Throws an InvalidTextError. */
export function decodeText(bytes: Uint8Array): string {
  return [...new ChunkDecoder(null).decode(bytes, true)].join('');
}

/**
 * Yields text that never splits a character. Before it throws an InvalidTextError, it yields the
 * lines that were valid.
 */
export async function* decodeStream(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  named: NamedEncoding | null = null,
): AsyncGenerator<string> {
  const decoder = new ChunkDecoder(named);
  for await (const chunk of chunks) yield* decoder.decode(chunk, false);
  yield* decoder.decode(new Uint8Array(), true);
}

/** The mark is removed by its length, so that U+FEFF after it stays text. */
const STRICT = { fatal: true, ignoreBOM: true } as const;
const UTF8 = new TextDecoder('utf-8', STRICT);

/** Decodes a value, or a line from within a file, where U+FEFF is text. Null if it is not UTF-8. */
export function decodeUtf8(bytes: Uint8Array): string | null {
  try {
    return UTF8.decode(bytes);
  } catch {
    return null;
  }
}

class ChunkDecoder {
  readonly #named: NamedEncoding | null;
  #decoder: InstanceType<typeof TextDecoder> | null = null;
  /** The first bytes, while they may still become a byte-order mark. */
  #head: Uint8Array = new Uint8Array();
  #line = 1;
  #endedInCr = false;

  constructor(named: NamedEncoding | null) {
    this.#named = named;
  }

  *decode(chunk: Uint8Array, isLast: boolean): Generator<string> {
    const bytes = this.#decoder === null ? this.#begin(chunk, isLast) : chunk;
    if (this.#decoder === null) return;

    let text = '';
    let isValid = true;
    try {
      for (const line of cutAfterLines(bytes)) text += this.#decoder.decode(line, { stream: true });
      if (isLast) text += this.#decoder.decode();
    } catch {
      isValid = false;
    }

    if (text !== '') {
      this.#line += countLineEnds(text) - Number(this.#endedInCr && text.startsWith('\n'));
      this.#endedInCr = text.endsWith('\r');
      yield text;
    }
    if (!isValid) {
      throw new InvalidTextError(this.#line, `is not ${this.#decoder.encoding.toUpperCase()}`);
    }
  }

  /** Creates the decoder once the encoding is known, and returns the bytes after the mark. */
  #begin(chunk: Uint8Array, isLast: boolean): Uint8Array {
    const head = this.#head.length === 0 ? chunk : Buffer.concat([this.#head, chunk]);
    const mayBeMark = (head[0] ?? LOWEST_MARK_BYTE) >= LOWEST_MARK_BYTE;
    if (mayBeMark && head.length < LONGEST_MARK_BYTES && !isLast) {
      this.#head = head;
      return head;
    }
    if (this.#named === null && beginsLikeUtf16(head)) {
      throw new InvalidTextError(1, 'is not UTF-8, and may be UTF-16 without a byte-order mark');
    }

    const { encoding, markBytes } = chooseEncoding(head, this.#named?.encoding);
    const Decoder = this.#named?.Decoder ?? TextDecoder;
    this.#decoder = new Decoder(encoding, STRICT);
    return head.subarray(markBytes);
  }
}

/** Cuts after each run of line ends, with the zero bytes that they have in UTF-16. */
function* cutAfterLines(bytes: Uint8Array): Generator<Uint8Array> {
  for (let from = 0, at = 0; from < bytes.length; from = at) {
    while (at < bytes.length && bytes[at] !== LF && bytes[at] !== CR) at += 1;
    while (bytes[at] === LF || bytes[at] === CR || bytes[at] === 0) at += 1;
    yield bytes.subarray(from, at);
  }
}
