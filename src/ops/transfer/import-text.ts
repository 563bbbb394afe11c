/** Detects the encoding of an import file and decodes it: UTF-8 or UTF-16, with or without a byte-order mark. */

export type UnicodeEncoding = 'utf-8' | 'utf-16le' | 'utf-16be';

/** The detected encoding of a text file. `markBytes`: the length of its byte-order mark, 0 without one. */
export interface DetectedTextEncoding {
  readonly encoding: UnicodeEncoding;
  readonly markBytes: number;
}

/** Error: an import file has bytes that are invalid in its detected encoding. */
export class ImportTextDecodingError extends Error {
  override readonly name = 'UnreadableText';
  /** Line number of the invalid bytes, counted from 1. */
  readonly line: number;

  constructor(message: string, line: number) {
    super(message);
    this.line = line;
  }
}

const UTF8_MARK = Buffer.from([0xef, 0xbb, 0xbf]);
const CONVERT = 'convert it first, as iconv -f WINDOWS-1252 -t UTF-8 does';

/** Binary formats that users may mistake for text when they import a file, by their first bytes. */
const NO_TEXT: readonly (readonly [readonly number[], string])[] = [
  [[0x1f, 0x8b], 'it is compressed with gzip: import <(zcat FILE)'],
  [[0x28, 0xb5, 0x2f, 0xfd], 'it is compressed with zstd: import <(zstdcat FILE)'],
  [[0x50, 0x4b, 0x03, 0x04], 'it is a zip archive or a spreadsheet: save it as CSV'],
  [[0xff, 0xfe, 0x00, 0x00], `it is UTF-32: ${CONVERT}`],
];

/** Explains why an import file with these first bytes is not text; null if it may be. */
export function nonTextFileReason(head: Uint8Array): string | null {
  return NO_TEXT.find(([bytes]) => bytes.every((byte, i) => head[i] === byte))?.[1] ?? null;
}

/** Detects the encoding of an import file by its byte-order mark, else by a zero byte of an ASCII character at the beginning. */
export function detectTextEncoding(head: Uint8Array): DetectedTextEncoding {
  const [first = 1, second = 1] = head;
  if (first === 0xff && second === 0xfe) return { encoding: 'utf-16le', markBytes: 2 };
  if (first === 0xfe && second === 0xff) return { encoding: 'utf-16be', markBytes: 2 };
  if (UTF8_MARK.every((byte, i) => head[i] === byte)) return { encoding: 'utf-8', markBytes: 3 };
  if (first !== 0 && second === 0) return { encoding: 'utf-16le', markBytes: 0 };
  return { encoding: first === 0 && second !== 0 ? 'utf-16be' : 'utf-8', markBytes: 0 };
}

type Decoder = InstanceType<typeof TextDecoder>;

function decoderOf(encoding: UnicodeEncoding): Decoder {
  return new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
}

/**
 * Decodes the bytes of an import file to chunks of text that never split a character. Throws a ImportTextDecodingError with the line of
 * the first invalid byte.
 */
export async function* decodeTextChunks(source: AsyncIterable<Uint8Array>, encoding: UnicodeEncoding): AsyncGenerator<string> {
  const decoder = decoderOf(encoding);
  let line = 1;
  let rest: Uint8Array = new Uint8Array(0);
  for await (const chunk of source) {
    const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    const complete = completeBytes(bytes, encoding);
    rest = bytes.subarray(complete);
    const whole = bytes.subarray(0, complete);
    const text = decodedOrNull(decoder, whole);
    if (text === null) {
      const valid = validBeginning(decoder, whole);
      yield valid;
      throw new ImportTextDecodingError(invalidImportEncodingMessage(encoding), line + lineFeedsIn(valid));
    }
    line += lineFeedsIn(text);
    yield text;
  }
  if (rest.length > 0) throw new ImportTextDecodingError('it ends inside a character', line);
}

function decodedOrNull(decoder: Decoder, bytes: Uint8Array): string | null {
  try {
    return decoder.decode(bytes);
  } catch {
    return null;
  }
}

export function invalidImportEncodingMessage(encoding: UnicodeEncoding): string {
  return `the line is not ${encoding === 'utf-8' ? 'UTF-8' : 'UTF-16'}: ${CONVERT}`;
}

/**
 * Decodes the valid beginning of `bytes`, up to a few bytes before the first invalid one, whose line is then known. Uses binary
 * search.
 */
function validBeginning(decoder: Decoder, bytes: Uint8Array): string {
  let valid = 0;
  let invalid = bytes.length;
  let text = '';
  while (invalid - valid > 4) {
    const middle = (valid + invalid) >> 1;
    const cut = completeBytes(bytes.subarray(0, middle), decoder.encoding as UnicodeEncoding);
    const beginning = decodedOrNull(decoder, bytes.subarray(0, cut));
    if (beginning === null) invalid = middle;
    else {
      text = beginning;
      valid = middle;
    }
  }
  return text;
}

/** Length of `bytes` without an incomplete character at the end, which the next chunk of the file completes. */
function completeBytes(bytes: Uint8Array, encoding: UnicodeEncoding): number {
  if (encoding === 'utf-8') return completeUtf8Bytes(bytes);
  const even = bytes.length - (bytes.length % 2);
  const high = bytes[encoding === 'utf-16le' ? even - 1 : even - 2] ?? 0;
  return (high & 0xfc) === 0xd8 ? even - 2 : even;
}

function completeUtf8Bytes(bytes: Uint8Array): number {
  for (let back = 1; back <= Math.min(3, bytes.length); back += 1) {
    const byte = bytes[bytes.length - back] ?? 0;
    if (byte < 0x80) return bytes.length;
    if (byte < 0xc0) continue;
    const length = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : 2;
    return length > back ? bytes.length - back : bytes.length;
  }
  return bytes.length;
}

function lineFeedsIn(text: string): number {
  let count = 0;
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count += 1;
  return count;
}

/**
 * Returns a byte-order mark if exported text needs one: without it, an import would detect the text as UTF-16 or drop its first
 * character. Else an empty string.
 */
export function byteOrderMarkIfNeeded(beginning: string): string {
  const { encoding, markBytes } = detectTextEncoding(Buffer.from(beginning));
  return encoding === 'utf-8' && markBytes === 0 ? '' : '\ufeff';
}
