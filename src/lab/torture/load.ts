/**
 * Generates the load of one epoch of a torture test: each client sends one operation or one batch
 * of writes at a time, at a given rate, on keys that no other epoch uses.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { RandomSource } from '../../base/random.ts';
import type { OperationRecorder } from '../../check/operation-recorder.ts';
import type { KvClient, Written } from '../../client/kv-client.ts';
import { type CallLog, record } from '../../cluster/checks/record-calls.ts';
import { LeaseHolder } from './lease-holder.ts';
import type { OperationRateMeter } from './operation-rate-meter.ts';
import { historyLog, recordedClient } from './recorded-kv.ts';

/**
 * Range reads and transactions stay within one group of keys, which keeps the linearizability check
 * small.
 */
const GROUPS = ['a', 'b', 'c'];
const KEYS_OF_A_GROUP = 4;
const LONE_KEYS = 4;
/**
 * Long enough for an election. Every fourth client gives up early, so that outcomes stay unknown.
 */
const LONG_DEADLINE_MS = 2_000;
const SHORT_DEADLINE_MS = 80;
/** One in this many clients ends its calls by a signal instead of a deadline. */
const CLIENTS_PER_SIGNAL = 3;
const CLIENTS_PER_LEASE_HOLDER = 8;
/**
 * The share of steps in which a client makes several writes at once, which then travel as a batch.
 */
const BATCH_SHARE = 0.05;
const BATCH_WRITES = 3;
/** Keeps immediate refusals from causing a busy loop. */
const REFUSED_PAUSE_MS = 20;

export interface TortureLoadOptions {
  readonly clients: readonly KvClient[];
  readonly recorder: OperationRecorder;
  readonly meter: OperationRateMeter;
  readonly random: RandomSource;
  readonly perSecond: number;
  readonly epoch: number;
  readonly skipsLeases?: boolean;
  readonly onWritten: (written: Written) => void;
}

export const TORTURE_PREFIX = 'torture';

export function tortureEpochKeys(epoch: number): readonly string[] {
  const group = (name: string): string[] =>
    Array.from({ length: KEYS_OF_A_GROUP }, (_, at) => `${groupPrefix(epoch, name)}${at}`);
  const lone = Array.from({ length: LONE_KEYS }, (_, at) => `${TORTURE_PREFIX}/${epoch}/lone${at}`);
  return [...GROUPS.flatMap(group), ...lone];
}

function groupPrefix(epoch: number, name: string): string {
  return `${TORTURE_PREFIX}/${epoch}/${name}/`;
}

export class TortureLoad {
  readonly #options: TortureLoadOptions;
  readonly #keys: readonly string[];
  readonly #workers: Promise<void>[];
  readonly #leaseHolders: readonly LeaseHolder[];
  #stopped = false;
  #values = 0;

  constructor(options: TortureLoadOptions) {
    this.#options = options;
    this.#keys = tortureEpochKeys(options.epoch);
    this.#workers = options.clients.map((client, at) => this.#work(client, at));
    this.#leaseHolders = options.clients.flatMap((client, at) => this.#holdLeases(client, at));
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all([...this.#workers, ...this.#leaseHolders.map((holder) => holder.stop())]);
  }

  get leasedKeys(): readonly string[] {
    return this.#leaseHolders.flatMap(({ keys }) => keys);
  }

  #holdLeases(client: KvClient, at: number): readonly LeaseHolder[] {
    if (
      this.#options.skipsLeases === true ||
      at % CLIENTS_PER_LEASE_HOLDER !== 0 ||
      !client.hasTransactions
    ) {
      return [];
    }
    const { epoch, recorder } = this.#options;
    const kv = recordedClient(client, historyLog(recorder, `holder ${at}`), LONG_DEADLINE_MS);
    return [new LeaseHolder({ kv, recorder, prefix: `${TORTURE_PREFIX}/${epoch}/leased${at}.` })];
  }

  async #work(client: KvClient, at: number): Promise<void> {
    const { meter, recorder, clients, perSecond, random } = this.#options;
    const mine = random.fork(`client ${at}`);
    const spacingMs = (1_000 * clients.length) / perSecond;
    const log = historyLog(recorder, `c${at}`, meter);
    const deadlineMs = at % 4 === 3 ? SHORT_DEADLINE_MS : LONG_DEADLINE_MS;
    const limit = at % CLIENTS_PER_SIGNAL === 0 ? 'signal' : 'deadline';
    const kv = recordedClient(client, log, deadlineMs, limit);

    // A process of the history has one call at a time, so each write of a batch has a process of
    // its own.
    const batchWriters = Array.from({ length: BATCH_WRITES }, (_, place) =>
      recordedClient(client, historyLog(recorder, `c${at}w${place}`, meter), deadlineMs, limit),
    );

    const seen = new Map<string, string | null>();
    let due = performance.now() + mine.next() * spacingMs;
    while (!this.#stopped) {
      const wait = due - performance.now();
      if (wait > 0) await sleep(wait);
      if (this.#stopped) return;
      const step =
        mine.next() < BATCH_SHARE
          ? this.#writeBatch(batchWriters, mine)
          : this.#operation(kv, log, mine, seen);
      const answered = await step.then(
        () => true,
        () => false,
      );
      // The torture test does not make up for missed operations: bursts after faults would change
      // the load.
      due = Math.max(due + spacingMs, performance.now() + (answered ? 0 : REFUSED_PAUSE_MS));
    }
  }

  async #operation(
    kv: KvClient,
    log: CallLog<number>,
    random: RandomSource,
    seen: Map<string, string | null>,
  ): Promise<void> {
    const key = this.#keys[random.integer(0, this.#keys.length)] ?? '';
    if (random.next() < 0.08) return this.#putBoth(kv, log, random, seen);

    const choice = random.next();
    if (choice < 0.3) {
      const value = this.#freshValue(random);
      seen.set(key, value);
      this.#options.onWritten(await kv.put(key, value));
    } else if (choice < 0.65) {
      seen.set(key, (await kv.get(key)).kv?.value ?? null);
    } else if (choice < 0.82) {
      seen.set(key, (await kv.cas(key, seen.get(key) ?? null, this.#freshValue(random))).current);
    } else if (choice < 0.9) {
      seen.set(key, null);
      await kv.delete(key);
    } else {
      const prefix = groupPrefix(
        this.#options.epoch,
        GROUPS[random.integer(0, GROUPS.length)] ?? '',
      );
      await kv.range({ prefix, limit: random.next() < 0.3 ? 2 : 0, reverse: random.next() < 0.3 });
    }
  }

  /** The keys are of one group, so two of the writes often have the same key. */
  async #writeBatch(writers: readonly KvClient[], random: RandomSource): Promise<void> {
    const prefix = groupPrefix(this.#options.epoch, GROUPS[random.integer(0, GROUPS.length)] ?? '');
    const writes = writers.map(async (kv) => {
      const key = `${prefix}${random.integer(0, KEYS_OF_A_GROUP)}`;
      if (random.next() < 0.2) await kv.delete(key);
      else this.#options.onWritten(await kv.put(key, this.#freshValue(random)));
    });
    // All writes must end before the next step, also if one of them fails.
    await Promise.allSettled(writes);
    await Promise.all(writes);
  }

  /** Writes two keys of a group in one transaction, if the first still has the last value seen. */
  async #putBoth(
    kv: KvClient,
    log: CallLog<number>,
    random: RandomSource,
    seen: Map<string, string | null>,
  ): Promise<void> {
    const prefix = groupPrefix(this.#options.epoch, GROUPS[random.integer(0, GROUPS.length)] ?? '');
    const first = random.integer(0, KEYS_OF_A_GROUP);
    const keys = [`${prefix}${first}`, `${prefix}${(first + 1) % KEYS_OF_A_GROUP}`] as const;
    const value = this.#freshValue(random);
    const expected = seen.get(keys[0]) ?? null;
    const { results, succeeded } = await record(
      log,
      {
        op: 'txn',
        compare: [{ key: keys[0], value: expected, equal: true }],
        success: keys.map((key) => ({ op: 'put', key, value })),
        failure: keys.map((key) => ({ op: 'get', key })),
      },
      () =>
        kv.transaction({
          compare: [
            expected === null ? { key: keys[0], exists: false } : { key: keys[0], value: expected },
          ],
          success: keys.map((key) => ({ put: key, value })),
          failure: keys.map((key) => ({ get: key })),
        }),
      (result) => {
        const steps = result.results.map((step) =>
          step.kv === undefined ? {} : { value: step.kv?.value ?? null },
        );
        return {
          transaction: { succeeded: result.succeeded, results: steps },
          revision: result.revision,
        };
      },
    );

    for (const [at, key] of keys.entries()) {
      seen.set(key, succeeded ? value : (results[at]?.kv?.value ?? null));
    }
  }

  /**
   * Creates a value that is unique in the torture test. Lengths vary, so that log records end
   * anywhere in a disk sector.
   */
  #freshValue(random: RandomSource): string {
    this.#values += 1;
    return `${this.#options.epoch}.${this.#values}`.padEnd(random.integer(4, 200), '.');
  }
}
