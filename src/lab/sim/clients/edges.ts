/** Draws writes at the published limits, and just beyond them. */
import { bytesToText } from '../../../base/byte-text.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { RandomSource } from '../../../base/random.ts';
import { SIM_ALL_KEYS_QUERY, type SimClientRequest } from './history.ts';
import { createTransactionAction } from './store-use.ts';

/** `isLegal` is stated here and not derived from the node's checks, which must agree with it. */
export type EdgeRequest = SimClientRequest & { readonly isLegal?: boolean };

/** Plain text, the longest escape of JSON, a short escape, and a byte that is not UTF-8. */
const FILLERS = [0x78, 0, 0, 0, 0x22, 0xff] as const;

/** `name` makes the value unique. */
export function drawLargeValue(name: string, random: RandomSource): EdgeRequest {
  const isLegal = random.next() < 0.85;
  const bytes = Buffer.alloc(
    LIMITS.valueBytes + (isLegal ? 0 : 1),
    FILLERS[random.integer(0, FILLERS.length)],
  );
  bytes.write(`${name}:`);
  return { type: 'put', key: 'k0', value: bytesToText(bytes), isLegal };
}

export function drawEdge(name: string, random: RandomSource): EdgeRequest {
  const isLegal = random.next() < 0.7;
  const over = isLegal ? 0 : 1;
  const kind = random.next();
  if (kind < 0.5) {
    return {
      type: 'put',
      key: 'edge'.padEnd(LIMITS.keyBytes + over, '\0'),
      value: `${name}:`,
      isLegal,
    };
  }
  if (kind < 0.55) {
    // Each value is legal, but no log record holds both.
    const value = `${name}:`.padEnd(LIMITS.valueBytes, 'x');
    return { type: 'cas', key: 'k0', expect: value, value, isLegal: false };
  }

  const read = {
    type: 'range',
    query: { ...SIM_ALL_KEYS_QUERY, start: 'absent', end: 'b' },
  } as const;

  const compare = { key: 'k0', target: 'version', result: 'greater', operand: 0 } as const;
  const reads = Array.from({ length: LIMITS.transactionOperations - 1 + over }, () => read);
  const compares = Array.from({ length: LIMITS.transactionComparisons }, () => compare);
  return {
    ...createTransactionAction(
      [{ type: 'put', key: 'edge', value: `${name}:`, lease: null }, ...reads],
      compares,
    ),
    isLegal,
  };
}
