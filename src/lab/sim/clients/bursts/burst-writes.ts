/**
 * Draws the writes of a burst. Each lists its keys itself, so that the check of their order shares
 * no code with the client.
 */
import type { RandomSource } from '../../../../base/random.ts';
import type { TransactionOperation } from '../../../../store/kv/commands.ts';
import type { SimClientRequest } from '../history.ts';
import { createTransactionAction } from '../store-use.ts';

/** These keys sort before those of the callers, whose ranges therefore do not include them. */
export const BURST_PREFIX = 'Burst/';
const KEYS = [...'01234567'].map((digit) => BURST_PREFIX + digit);
/** What these keys usually count against a quota. */
export const USUAL_BURST_BYTES = 600;

export interface BurstWrite {
  readonly action: SimClientRequest;
  readonly changes: readonly string[];
  readonly reads: readonly string[];
}

/**
 * `name` makes the values unique. Only puts and deletes can share a batch, so half of the bursts
 * have nothing else.
 */
export function drawBurst(name: string, random: RandomSource): readonly BurstWrite[] {
  const transactionShare = random.next() < 0.5 ? 0.5 : 0;
  const first = random.integer(0, KEYS.length - 2);
  const drawKey = (): string => BURST_PREFIX + (first + random.integer(0, 3));
  return Array.from({ length: random.integer(3, 8) }, (_, at): BurstWrite => {
    const key = drawKey();
    const value = `${name}.${at}`;
    if (random.next() < transactionShare) return drawTransaction(key, drawKey(), value, random);
    return drawPlainWrite(key, value, random.next() < 0.7);
  });
}

/**
 * Draws a batch on different keys, of which a full quota refuses the puts and passes the deletes.
 */
export function drawCleanup(name: string, random: RandomSource): readonly BurstWrite[] {
  return KEYS.filter(() => random.next() < 0.7).map((key, at) =>
    drawPlainWrite(key, `${name}.${at}`, random.next() < 0.5),
  );
}

function drawPlainWrite(key: string, value: string, isPut: boolean): BurstWrite {
  return {
    action: isPut ? { type: 'put', key, value } : { type: 'delete', key },
    changes: [key],
    reads: [],
  };
}

function drawTransaction(
  key: string,
  compared: string,
  name: string,
  random: RandomSource,
): BurstWrite {
  const putEach = (keys: readonly string[]): readonly TransactionOperation[] =>
    keys.map((each, at) => ({ type: 'put', key: each, value: `${name}.${at}`, lease: null }));
  const kind = random.next();
  if (kind < 0.3) {
    const exists = { key: compared, target: 'version', result: 'greater', operand: 0 } as const;
    return {
      action: createTransactionAction(putEach([key]), [exists]),
      changes: [key],
      reads: [compared],
    };
  }

  const start = BURST_PREFIX + random.integer(0, 3);
  const end = BURST_PREFIX + random.integer(5, KEYS.length + 1);
  const changes = KEYS.filter((each) => each >= start && each < end);
  return {
    action: createTransactionAction(
      kind < 0.65 ? putEach(changes) : [{ type: 'delete', start, end }],
    ),
    changes,
    reads: [],
  };
}

export function mustKeepOrder(one: BurstWrite, other: BurstWrite): boolean {
  const affects = (writer: BurstWrite, { changes, reads }: BurstWrite): boolean =>
    writer.changes.some((key) => changes.includes(key) || reads.includes(key));
  return affects(one, other) || affects(other, one);
}
