/** Reads a command's value, or the statements of a transaction, from standard input. */
import { createInterface } from 'node:readline';
import { bytesToText } from '../../base/byte-text.ts';
import { LIMITS } from '../../base/limits.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { CliIo } from './io.ts';

/** Reads all of standard input as the value of one key. The value may have any bytes. */
export async function readStdinValue(input: AsyncIterable<unknown>): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of input) {
    const piece = Buffer.from(chunk instanceof Uint8Array ? chunk : String(chunk));
    bytes += piece.length;
    if (bytes > LIMITS.valueBytes) {
      throw new UsageError(`standard input holds more than ${LIMITS.valueBytes} bytes`, {
        next: 'split the value',
      });
    }
    chunks.push(piece);
  }

  return bytesToText(Buffer.concat(chunks));
}

/** The largest command, with each byte written as an escape of four characters. */
export const MAX_COMMAND_BYTES = 4 * LIMITS.recordBytes;
const MAX_STATEMENTS = LIMITS.transactionComparisons + 2 * LIMITS.transactionOperations;

/**
 * The lines of a script, without a byte-order mark. Throws a UsageError at a line that is endless
 * or not UTF-8.
 */
export async function* readLines(
  input: NodeJS.ReadableStream,
  signal?: AbortSignal,
): AsyncGenerator<string> {
  const lines = createInterface({
    input,
    crlfDelay: Number.POSITIVE_INFINITY,
    terminal: false,
    ...(signal && { signal }),
  });

  let pending = 0;
  let isValid = true;
  const decoder = new TextDecoder('utf-8', { fatal: true });
  const validate = (chunk?: Buffer | string): void => {
    try {
      if (typeof chunk !== 'string') decoder.decode(chunk, { stream: chunk !== undefined });
    } catch {
      isValid = false;
      // readline drops a character that the end of the input cuts off.
      if (chunk === undefined) lines.write('\ufffd');
    }
  };

  const count = (chunk: Buffer | string): void => {
    validate(chunk);
    pending += chunk.length;
    if (pending > MAX_COMMAND_BYTES) lines.close();
  };

  input.prependListener('data', count).prependListener('end', validate);
  lines.on('line', () => {
    if (pending <= MAX_COMMAND_BYTES) pending = 0;
  });

  try {
    let number = 0;
    for await (const line of lines) {
      number += 1;
      if (!isValid && line.includes('\ufffd')) throw notUtf8(number);
      yield line.replace(/^\ufeff/, '');
    }
  } finally {
    input.off('data', count).off('end', validate);
    lines.close();
  }

  if (pending > MAX_COMMAND_BYTES) {
    throw tooLarge(`a line of standard input has more than ${MAX_COMMAND_BYTES} bytes`);
  }
}

const notUtf8 = (line: number): UsageError =>
  new UsageError(`line ${line} of standard input is not UTF-8`, {
    next: 'convert it with iconv, or write bytes as "\\xfc"',
  });

const tooLarge = (message: string): UsageError =>
  new UsageError(message, { next: 'split it, or load the keys with import' });

/**
 * Prompts of `txn` for the three parts of a transaction, in the order of `etcdctl txn`. An empty
 * line ends each part.
 */
const TRANSACTION_PARTS = [
  'comparisons, such as version(KEY) = 0:',
  'operations if all hold (put, get, del):',
  'operations otherwise:',
] as const;

/**
 * Returns statements in the same form as `txn` arguments. On a terminal it prompts for each part.
 */
export async function readStdinTransaction({
  err,
  input,
}: Pick<CliIo, 'err' | 'input'>): Promise<readonly string[]> {
  const parts: string[][] = [[]];
  const prompt = (): void => {
    if (input.isTTY === true) err.write(`${TRANSACTION_PARTS[parts.length - 1]}\n`);
  };

  prompt();
  let length = 0;
  for await (const line of readLines(input)) {
    length += line.length;
    if (length > MAX_COMMAND_BYTES) {
      throw tooLarge(`the transaction has more than ${MAX_COMMAND_BYTES} bytes`);
    }
    if (parts.flat().length > MAX_STATEMENTS) {
      throw tooLarge(`the transaction has more than ${MAX_STATEMENTS} statements`);
    }
    if (line.trim() !== '') {
      parts.at(-1)?.push(line);
    } else if (parts.length === TRANSACTION_PARTS.length) {
      break;
    } else {
      parts.push([]);
      prompt();
    }
  }

  const [comparisons = [], success = [], failure = []] = parts;
  return [...comparisons, 'then', ...success, 'else', ...failure];
}
