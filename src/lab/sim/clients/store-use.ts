/**
 * Draws the operations of simulated clients on several keys: transactions, leases, deletions of
 * ranges, compactions.
 */
import { asRevision } from '../../../base/brand.ts';
import { bytesToText } from '../../../base/byte-text.ts';
import { createSeededRandom, type RandomSource } from '../../../base/random.ts';
import { singleKeyRange } from '../../../protocol/keys/key-order.ts';
import type { TransactionKeyComparison, TransactionOperation } from '../../../store/kv/commands.ts';
import type { MillisecondRange } from '../machine/disk.ts';
import { SIM_ALL_KEYS_QUERY, type SimClientRequest } from './history.ts';

export interface TransactionLoad {
  /**
   * Share of each simulated client's operations that use transactions, leases, range deletions or
   * compactions.
   */
  readonly share: number;
  readonly leaseTtlMs: MillisecondRange;
  /** Share of the first simulated client's operations that only keep its lease alive. */
  readonly keepAlives: number;
  /**
   * Probability that a value written by a simulated client contains bytes that are not valid UTF-8.
   */
  readonly byteValues: number;
  /**
   * Whether most of these operations are commands of etcd's API. No seed selects this by default.
   */
  readonly etcdApi?: boolean;
}

export interface SimClientObservations {
  readonly valueOf: (key: string) => string | null;
  /** Id of the simulated client's lease; null if it has none, or knows that it has ended. */
  readonly lease: number | null;
  readonly alias?: string | undefined;
  readonly newestRevision: number;
}

const SHARE_OF_SEEDS = 0.35;
const LEASE_TTLS_MS: readonly [MillisecondRange, ...MillisecondRange[]] = [
  [100, 600],
  [300, 2_000],
  [1_000, 4_000],
];

/**
 * `wanted` overrides the draw. Uses its own random stream, so that the other draws do not change.
 */
export function randomTransactionLoad(seed: number, wanted?: boolean): TransactionLoad | null {
  const random = createSeededRandom(seed).fork('transactions');
  const isDrawn = random.next() < SHARE_OF_SEEDS;
  const share = [0.2, 0.5, 0.8][random.integer(0, 3)] ?? 0.5;
  const drawnTtlMs = LEASE_TTLS_MS[random.integer(0, LEASE_TTLS_MS.length)] ?? LEASE_TTLS_MS[0];
  const byteValues = random.next() < 0.5 ? 0.3 : 0;
  const keepAlives = random.next() < 0.5 ? 0.95 : 0;
  // Leases of simulated clients that only keep them alive are so short that they end before an
  // isolated leader steps down.
  const leaseTtlMs = keepAlives > 0 ? LEASE_TTLS_MS[0] : drawnTtlMs;
  return (wanted ?? isDrawn) ? { share, leaseTtlMs, keepAlives, byteValues } : null;
}

export interface OperationOptions {
  readonly keys: number;
  /** The end of a range that includes the last key; null for no end. */
  readonly keysEnd: string | null;
  readonly use: TransactionLoad;
  /**
   * Prefix of all values that the simulated client's operation writes, so that no value is written
   * twice.
   */
  readonly name: string;
  readonly known: SimClientObservations;
}

export function randomStoreOperation(
  draw: OperationOptions,
  random: RandomSource,
): SimClientRequest {
  const kind = random.next();
  if (kind < 0.5) return drawTransaction(draw, random);
  if (kind < 0.9) return drawLeaseUse(draw, random);
  if (kind < 0.95) return createTransactionAction(drawRangeDeletion(draw, random));
  return {
    type: 'compact',
    revision: asRevision(Math.max(1, draw.known.newestRevision - random.integer(0, 20))),
  };
}

export function randomKeepAlive(
  { leaseTtlMs: [min, max] }: TransactionLoad,
  { lease }: Pick<SimClientObservations, 'lease'>,
  random: RandomSource,
): SimClientRequest {
  return lease === null
    ? { type: 'grant-lease', ttlMs: random.integer(min, max + 1) }
    : { type: 'keep-alive', lease };
}

/**
 * A put or a cas of bytes that are not UTF-8 also needs a transaction, since a plain command cannot
 * carry them.
 */
export function createTransactionAction(
  success: readonly TransactionOperation[],
  compares: readonly TransactionKeyComparison[] = [],
  failure: readonly TransactionOperation[] = [],
): SimClientRequest {
  return { type: 'transaction', compares, success, failure };
}

/**
 * Creates a transaction's comparison that holds while the key has this value; null: while the key
 * does not exist.
 */
export function valueEquals(key: string, value: string | null): TransactionKeyComparison {
  if (value === null) return { key, target: 'version', result: 'equal', operand: 0 };
  return { key, target: 'value', result: 'equal', operand: value };
}

function drawLeaseUse(draw: OperationOptions, random: RandomSource): SimClientRequest {
  const { lease } = draw.known;
  const kind = random.next();
  // A simulated client sometimes grants a new lease although it has one. The old lease then
  // expires.
  if (lease === null || kind < 0.1) return randomKeepAlive(draw.use, { lease: null }, random);
  if (kind < 0.65) return { type: 'keep-alive', lease };
  if (kind < 0.75) return { type: 'revoke-lease', lease };
  const key = `k${random.integer(0, draw.keys)}`;
  return createTransactionAction([{ type: 'put', key, value: drawValue(draw, 0, random), lease }]);
}

function drawTransaction(draw: OperationOptions, random: RandomSource): SimClientRequest {
  const compares = Array.from({ length: random.integer(0, 3) }, () => drawComparison(draw, random));
  return createTransactionAction(
    drawOperations(draw, 0, random),
    compares,
    random.next() < 0.5 ? [] : drawOperations(draw, 10, random),
  );
}

function drawComparison(
  { keys, known }: OperationOptions,
  random: RandomSource,
): TransactionKeyComparison {
  const key = `k${random.integer(0, keys)}`;
  const value = known.valueOf(key);
  const kind = random.next();
  if (kind < 0.7) return valueEquals(key, value);
  if (kind < 0.85) return { key, target: 'version', result: 'greater', operand: 0 };
  return { key, target: 'value', result: 'not-equal', operand: value ?? '' };
}

/** Draws one operation for each of some keys, or the deletion of a range. */
function drawOperations(
  draw: OperationOptions,
  firstNumber: number,
  random: RandomSource,
): readonly TransactionOperation[] {
  if (random.next() < 0.15) return drawRangeDeletion(draw, random);
  const { known, keys } = draw;
  const first = random.integer(0, keys);
  return Array.from(
    { length: Math.min(keys, random.integer(1, 4)) },
    (_, index): TransactionOperation => {
      const key = `k${(first + index) % keys}`;
      const kind = random.next();
      if (kind < 0.15) return { type: 'delete', ...singleKeyRange(key) };
      if (kind < 0.35) {
        return { type: 'range', query: { ...SIM_ALL_KEYS_QUERY, ...singleKeyRange(key) } };
      }
      const lease = random.next() < 0.4 ? known.lease : null;
      return { type: 'put', key, value: drawValue(draw, firstNumber + index, random), lease };
    },
  );
}

/**
 * The transaction reads all keys first, so that the linearizability checker knows which ones it
 * deletes.
 */
function drawRangeDeletion(
  { keys, keysEnd }: OperationOptions,
  random: RandomSource,
): readonly TransactionOperation[] {
  const start = `k${random.integer(0, keys)}`;
  const end = random.next() < 0.5 ? keysEnd : `k${random.integer(0, keys)}~`;
  return [
    { type: 'range', query: SIM_ALL_KEYS_QUERY },
    { type: 'delete', start, end },
  ];
}

function drawValue({ name, use }: OperationOptions, number: number, random: RandomSource): string {
  const text = `${name}.${number}:`;
  if (random.next() >= use.byteValues) return text;
  return bytesToText(
    Buffer.concat([Buffer.from(text), Buffer.from([0xff, random.integer(0, 256), 0x80])]),
  );
}
