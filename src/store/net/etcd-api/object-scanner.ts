/** Finds where the JSON objects in the body of a request end, without parsing them. */
import { LIMITS } from '../../../base/limits.ts';
import { MalformedJsonError } from '../../../protocol/etcd/json.ts';
import { etcdError } from './errors.ts';

const [QUOTE, BACKSLASH, OPEN, CLOSE] = Buffer.from('"\\{}');

export class ObjectScanner {
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  /**
   * Returns the offset after the brace that closes the current object; null if it continues after
   * `bytes`.
   */
  findEnd(bytes: Buffer): number | null {
    for (let at = 0; at < bytes.length; at += 1) {
      const byte = bytes[at];
      if (this.#isEscaped) {
        this.#isEscaped = false;
      } else if (byte === QUOTE) {
        this.#isInString = !this.#isInString;
      } else if (this.#isInString) {
        this.#isEscaped = byte === BACKSLASH;
      } else if (byte === OPEN) {
        this.#depth += 1;
      } else if (byte === CLOSE) {
        this.#depth -= 1;
        if (this.#depth === 0) return at + 1;
      }
    }

    return null;
  }
}

/**
 * Splits the body of a stream into its objects. As in etcd, other text after an object ends the
 * requests, but not the stream.
 */
export async function* splitObjects(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  const scanner = new ObjectScanner();
  let text = '';
  let isFirst = true;
  for await (let rest of chunks) {
    while (rest.length > 0) {
      const end = scanner.findEnd(rest);
      text = (text + rest.toString('latin1', 0, end ?? rest.length)).trimStart();
      if (text !== '' && !text.startsWith('{')) {
        if (isFirst) throw new MalformedJsonError('the body is not a series of JSON objects');
        return;
      }
      if (end === null) break;
      yield Buffer.from(text, 'latin1');
      text = '';
      isFirst = false;
      rest = rest.subarray(end);
    }
    if (text.length > LIMITS.syntaxBytes) throw etcdError('tooLarge');
  }

  if (text !== '') throw new MalformedJsonError('the body ends within a JSON object');
}
