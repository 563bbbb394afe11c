/** Reads a command's value, or the statements of a transaction, from standard input. */

import { on } from 'node:events';
import { readBoundedStream } from '../../base/bounded-read.ts';
import { bytesToText } from '../../base/byte-text.ts';
import { LIMITS } from '../../base/limits.ts';
import { decodeStream, InvalidTextError } from '../../base/text/decoding.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { CliIo } from './io.ts';

/** Reads all of standard input as the value of one key. The value may have any bytes. */
export async function readStdinValue(input: AsyncIterable<Uint8Array | string>): Promise<string> {
  const bytes = await readBoundedStream(input, LIMITS.valueBytes);
  if (bytes === null) {
    throw new UsageError(`standard input holds more than ${LIMITS.valueBytes} bytes`, {
      next: 'split the value',
    });
  }
  return bytesToText(bytes);
}

/** The largest command, with each byte written as an escape of four characters. */
export const MAX_COMMAND_BYTES = 4 * LIMITS.recordBytes;
const MAX_STATEMENTS = LIMITS.transactionComparisons + 2 * LIMITS.transactionOperations;

export interface InputLine {
  readonly text: string;
  /** Empty for a last line without one. */
  readonly end: string;
}

const LINE_END = /(\r\n|[\n\r])/;

/**
 * The lines of a script, each as soon as it is complete. Throws a UsageError at a line that is
 * endless or not UTF-8.
 */
export async function* readLinesWithEnds(
  input: NodeJS.ReadableStream,
  signal?: AbortSignal,
): AsyncGenerator<InputLine> {
  let number = 1;
  let pending = '';
  let pendingBytes = 0;
  let isAfterReturn = false;
  for await (const text of readText(input, signal)) {
    // A chunk may end between CR and LF.
    const parts: string[] = (isAfterReturn ? text.replace(/^\n/, '') : text).split(LINE_END);
    isAfterReturn = text.endsWith('\r');

    for (let i = 0; i < parts.length; i += 2) {
      const [part = '', end] = parts.slice(i, i + 2);
      pending += part;
      pendingBytes += Buffer.byteLength(part);
      if (pendingBytes > MAX_COMMAND_BYTES) throw lineTooLong(number);
      if (end === undefined) break;

      yield { text: pending, end };
      number += 1;
      pending = '';
      pendingBytes = 0;
    }
  }

  if (pending !== '' && signal?.aborted !== true) yield { text: pending, end: '' };
}

/** The text ends early if the signal is aborted. */
async function* readText(
  input: NodeJS.ReadableStream,
  signal: AbortSignal | undefined,
): AsyncGenerator<string> {
  async function* readChunks(): AsyncGenerator<Uint8Array> {
    const chunks = on(input, 'data', { signal, close: ['end'], highWaterMark: 1 });
    input.resume();
    for await (const [chunk] of chunks) yield Buffer.from(chunk);
  }

  try {
    yield* decodeStream(readChunks());
  } catch (error) {
    if (error instanceof InvalidTextError) throw invalidLine(error);
    if (signal?.aborted !== true) throw error;
  } finally {
    input.pause();
  }
}

const lineTooLong = (line: number): UsageError =>
  new UsageError(`a line of standard input has more than ${MAX_COMMAND_BYTES} bytes`, {
    details: [`This is line ${line}.`],
    next: 'split it, or load the keys with import',
  });

const invalidLine = ({ line, fault }: InvalidTextError): UsageError =>
  new UsageError(`line ${line} of standard input ${fault}`, {
    next: 'convert it with iconv, or write a byte such as FC as "\\u{dcfc}"',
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
  for await (const { text: line } of readLinesWithEnds(input)) {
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
