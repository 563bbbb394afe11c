/**
 * Decodes an import file strictly: an invalid byte is an error with a line, never a replacement
 * character.
 */
import { isUtf8 } from 'node:buffer';
import { detectEncoding } from '../../../base/text/edited-text.ts';
import { excerpt, type ImportWarning, UnreadableError } from './items.ts';

const LF = 0x0a;
const CR = 0x0d;
const COMMON_ENCODINGS = ['utf-8', 'gbk', 'big5', 'shift_jis', 'windows-1252'];
/**
 * A preview shows this many bytes before the first one that is not ASCII, and this many from there
 * on.
 */
const PREVIEW_BYTES = { before: 24, after: 12 };

/**
 * Yields text that never splits a character. Before it throws an UnreadableError, it yields the
 * lines that were valid.
 */
export async function* decode(
  source: AsyncIterable<Uint8Array>,
  encoding: string,
): AsyncGenerator<string> {
  const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
  let line = 1;
  let endedInCr = false;
  for await (const chunk of source) {
    let text = '';
    let invalid: Uint8Array | null = null;
    for (const bytes of cutAfterLines(chunk)) {
      try {
        text += decoder.decode(bytes, { stream: true });
      } catch {
        invalid = bytes;
        break;
      }
    }
    line += countLineEnds(text) - Number(endedInCr && text.startsWith('\n'));
    if (text !== '') endedInCr = text.endsWith('\r');
    yield text;
    if (invalid !== null) throw new UnreadableError(describeInvalid(invalid, encoding), line);
  }

  try {
    decoder.decode();
  } catch {
    throw new UnreadableError(
      'the file ends inside a character: it is cut off, or needs --encoding',
      line,
    );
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

export function countLineEnds(text: string): number {
  const lineEnd = /\r\n?|\n/g;
  let count = 0;
  while (lineEnd.test(text)) count += 1;
  return count;
}

/**
 * Finds the first line that is not UTF-8. Earlier lines may be misread too: some Chinese words in
 * GBK are valid UTF-8.
 */
export function findInvalidUtf8(head: Buffer, isComplete: boolean): ImportWarning | null {
  const complete = isComplete
    ? head
    : head.subarray(0, head.findLastIndex((byte) => byte < 0x80) + 1);
  if (isUtf8(complete)) return null;

  let at = 0;
  for (const bytes of cutAfterLines(complete)) {
    if (!isUtf8(bytes)) {
      return {
        message: describeInvalid(bytes, 'utf-8'),
        line: 1 + countLineEnds(head.toString('latin1', 0, at)),
      };
    }
    at += bytes.length;
  }

  return null;
}

/** Bytes do not reveal their encoding, so the message shows how the common ones read them. */
export function describeInvalid(line: Uint8Array, encoding: string): string {
  const first = Math.max(
    0,
    line.findIndex((byte) => byte >= 0x80),
  );

  const preview = line.subarray(
    Math.max(0, first - PREVIEW_BYTES.before),
    first + PREVIEW_BYTES.after,
  );

  const readings = COMMON_ENCODINGS.filter((name) => name !== encoding).flatMap((name) => {
    try {
      const text = new TextDecoder(name, { fatal: true }).decode(preview, { stream: true });
      // Private-use characters are a sign of the wrong encoding.
      return /\p{Co}/u.test(text) ? [] : [`${name} reads ${excerpt(text.trim())}`];
    } catch {
      return [];
    }
  });

  const hint =
    readings.length === 0 || encoding.startsWith('utf-16') ? '' : ` (${readings.join(', ')})`;
  return `the line is not ${encoding.toUpperCase()}: name the file's encoding with --encoding${hint}`;
}

/**
 * A byte-order mark if exported text needs one: without it, an import would read UTF-16 or drop the
 * first character.
 */
export function byteOrderMarkIfNeeded(beginning: string): string {
  const { encoding, markBytes } = detectEncoding(Buffer.from(beginning));
  return encoding === 'utf-8' && markBytes === 0 ? '' : '\ufeff';
}
