/** Reads a command's value, or the statements of a transaction, from standard input. */
import { createInterface } from 'node:readline';
import { bytesToText } from '../../base/byte-text.ts';
import { LIMITS } from '../../base/limits.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { CliIo } from './io.ts';

/** Reads all of standard input as the value of one key. The value may have any bytes. */
export async function readValueFromStandardInput(input: AsyncIterable<unknown>): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of input) {
    const piece = Buffer.from(chunk instanceof Uint8Array ? chunk : String(chunk));
    bytes += piece.length;
    if (bytes > LIMITS.valueBytes)
      throw new UsageError(`standard input holds more than ${LIMITS.valueBytes} bytes`, { next: 'split the value' });
    chunks.push(piece);
  }
  return bytesToText(Buffer.concat(chunks));
}

/** Prompts of `txn` for the three parts of a transaction, in the order of `etcdctl txn`. An empty line ends each part. */
const TRANSACTION_PARTS = [
  'comparisons, such as version(KEY) = 0:',
  'operations if all hold (put, get, del):',
  'operations otherwise:',
] as const;

/**
 * Reads the statements of a transaction from standard input, in the same form as `txn` arguments. On a terminal it prompts for
 * each part.
 */
export async function readTransactionFromStandardInput({ err, input }: Pick<CliIo, 'err' | 'input'>): Promise<readonly string[]> {
  const parts: string[][] = [[]];
  const prompt = (): void => {
    if (input.isTTY === true) err.write(`${TRANSACTION_PARTS[parts.length - 1]}\n`);
  };
  prompt();
  const lines = createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY, terminal: false });
  for await (const line of lines) {
    if (line.trim() !== '') parts.at(-1)?.push(line);
    else if (parts.length === TRANSACTION_PARTS.length) break;
    else {
      parts.push([]);
      prompt();
    }
  }
  lines.close();
  const [comparisons = [], success = [], failure = []] = parts;
  return [...comparisons, 'then', ...success, 'else', ...failure];
}
