/**
 * What simulated programs do with the published client. Each task checks against the reference
 * model what the client reports.
 */
import { assert } from '../../../../base/assert.ts';
import { sleep } from '../../../../base/clock.ts';
import { ClusterError } from '../../../../base/cluster-error.ts';
import { RpcError } from '../../../../base/errors.ts';
import type { RandomSource } from '../../../../base/random.ts';
import type { ClusterClient } from '../../../../client/cluster-client.ts';
import type { CallOptions } from '../../../../client/kv-client.ts';
import type { Leadership } from '../../../../client/lock/name-election.ts';
import { REPEATABLE_VALUE } from '../history.ts';
import type { StoreModel } from '../store-model.ts';
import type { ProgramKeys } from './program-keys.ts';

/** Tells the writes of one call from those that its client makes in the background. */
export interface OwnWrites {
  readonly method: 'kv.txn' | 'lease.grant' | 'lease.revoke';
  readonly lease?: number;
}

export interface TaskContext {
  readonly kv: ClusterClient;
  readonly model: StoreModel;
  readonly random: RandomSource;
  readonly keys: ProgramKeys;
  readonly ttlMs: number;
  readonly deadlineMs: number;
  /**
   * Makes one call with the task's deadline. Resolves with its error if a fault can explain that.
   */
  readonly call: <T>(
    method: string,
    run: (options: CallOptions) => Promise<T>,
  ) => Promise<T | Error>;
  /**
   * For a call without a unique value. If `run` resolves with a definite error, none of its writes
   * may ever change the store.
   */
  readonly checkOutcome: <T>(writes: OwnWrites, run: () => Promise<T>) => Promise<T>;
  /** Returns a value that no other write has. */
  readonly fresh: () => string;
  /**
   * Notes a value whose write has failed definitely, or a lease that the client must not leave
   * behind at its end.
   */
  readonly neverWritten: (value: string) => void;
  readonly holds: (lease: number) => void;
}

export type Task = (context: TaskContext) => Promise<void>;

const isUnknown = (ended: unknown): ended is RpcError =>
  ended instanceof RpcError && ended.outcome === 'unknown';

/** Makes a write, and calls `retry()` once if its outcome is unknown. */
async function write<T>(
  { call }: TaskContext,
  method: string,
  run: (options: CallOptions) => Promise<T>,
): Promise<T | Error> {
  const ended = await call(method, run);
  if (!isUnknown(ended)) return ended;
  const { retry } = ended;
  assert(retry !== undefined, 'an unknown outcome has retry()', () => method);
  return call(`retry of ${method}`, (options) => retry(options) as Promise<T>);
}

function checkWrite(
  context: TaskContext,
  value: string,
  ended: { readonly revision: number } | Error,
): void {
  if (ended instanceof Error) {
    if (!isUnknown(ended)) context.neverWritten(value);
    return;
  }
  const effect = context.model.effectOf(value);
  assert(effect === ended.revision, 'an acknowledged write took effect where it says', () => ({
    value,
    ended,
    effect,
  }));
}

/** The program checks the order of these values at the end of the run. */
const putInOrder: Task = async (context) => {
  const { fresh, keys, kv, random } = context;
  const values = Array.from({ length: random.integer(2, 7) }, fresh);
  const put = async (value: string): Promise<void> => {
    const transact = (options: CallOptions): Promise<{ readonly revision: number }> =>
      kv.transaction({ success: [{ put: keys.ordered, value }] }, options);
    const isPlain = random.next() < 0.7;
    checkWrite(
      context,
      value,
      await write(
        context,
        'put',
        isPlain ? (options) => kv.put(keys.ordered, value, options) : transact,
      ),
    );
  };

  await Promise.all(values.map(put));
};

/** The handler of programs that were written for release 0.4.0. */
const putWithRetryUnknown: Task = async (context) => {
  const { call, fresh, keys, kv, model, random } = context;
  const put = async (key: string): Promise<void> => {
    const value = fresh();
    const ended = await call('put', (options) => kv.put(key, value, options));
    if (!isUnknown(ended)) return checkWrite(context, value, ended);

    const retried = await kv.retryUnknown().catch((error: unknown) => {
      if (error instanceof ClusterError || error instanceof RpcError) return error;
      throw error;
    });

    if (retried instanceof RpcError) checkWrite(context, value, retried);
    if (retried instanceof Error) return;

    assert(
      model.effectOf(value) !== null,
      'retryUnknown() resolves the write that its caller means',
      () => ({ value, retried }),
    );
  };

  await Promise.all(keys.data.slice(random.integer(0, keys.data.length)).map(put));
};

const count: Task = async (context) => {
  const { fresh, keys, kv, model } = context;
  const name = fresh();
  const increment = (value: string | null): string =>
    `${Number.parseInt(value ?? '0', 10) + 1} by ${name}`;
  const updated = await context.checkOutcome({ method: 'kv.txn' }, () =>
    write(context, 'update', (options) => kv.update(keys.counter, increment, options)),
  );

  const own = model
    .versionsOf(keys.counter)
    .filter(({ kv: stored }) => stored?.value.endsWith(` by ${name}`));

  const facts = (): object => ({ updated, own });
  assert(own.length <= 1, 'an update is applied at most once', facts);
  if (updated instanceof Error) return;

  const isCounted =
    own[0]?.since === updated.revision &&
    own[0].kv?.version === Number.parseInt(updated.value ?? '', 10);

  assert(isCounted, 'an update changes the value that it has read', facts);
};

const read: Task = async ({ call, keys, kv, model, random }) => {
  const readFrom = random.next() < 0.3 ? 'any' : 'leader';
  const found = await call('get', (options) => kv.get(keys.counter, { ...options, readFrom }));
  if (found instanceof Error) return;
  assert(
    found.kv?.value === model.at(keys.counter, found.revision)?.value,
    'a read returns what was there',
    () => found,
  );
};

const register: Task = async (context) => {
  const { fresh, keys, kv, ttlMs } = context;
  const lease = await context.checkOutcome({ method: 'lease.grant' }, () =>
    write(context, 'lease', (options) => kv.lease({ ttlMs, ...options })),
  );
  if (lease instanceof Error) return;

  assert(
    lease.validUntil > kv.runtime.clock.now(),
    'a lease or lock is not lost when it is granted',
    () => lease.id,
  );

  context.holds(lease.id);
  const value = fresh();
  checkWrite(
    context,
    value,
    await write(context, 'put', (options) => kv.put(keys.leased, value, { ...options, lease })),
  );

  // In the other cases, `end()` must revoke it.
  if (context.random.next() < 0.8) await release(context, lease.id, () => lease.revoke());
};

/** These methods have the client's default deadline, which a queue of writes may extend. */
async function release(
  { checkOutcome, model }: TaskContext,
  lease: number,
  run: () => Promise<void>,
): Promise<void> {
  const toError = (error: unknown): RpcError | Promise<never> =>
    error instanceof RpcError ? error : Promise.reject(error);
  const ended = await checkOutcome({ method: 'lease.revoke', lease }, async () => {
    const first = await run().catch(toError);
    return first instanceof RpcError ? (first.retry ?? run)().catch(toError) : first;
  });
  assert(ended instanceof RpcError || !model.leases.has(lease), NOTHING_HELD, () => lease);
}

export const NOTHING_HELD = 'nothing stays held after a release or an orderly end';

const lock: Task = async (context) => {
  const { call, keys, kv, random, ttlMs } = context;
  const method = random.next() < 0.3 ? 'tryLock' : 'lock';
  const held = await call(method, (options) =>
    kv[method](keys.lock, { ...options, ttlMs, owner: REPEATABLE_VALUE }),
  );
  if (held === null || held instanceof Error) return;
  await actAsOwner(context, keys.lock, held);
  await release(context, held.fence.lease, () => held.release());
};

const lead: Task = async (context) => {
  const { call, deadlineMs, keys, kv, ttlMs } = context;
  const stop = new AbortController();
  const cancelTimer = kv.runtime.clock.after(deadlineMs, () => stop.abort());
  const election = kv.election(keys.election);
  const work = async (leadership: Leadership): Promise<boolean> => {
    await actAsOwner(context, keys.election, leadership);
    return true;
  };

  const options = { ttlMs, signal: stop.signal };
  const hasLed = await election.lead(REPEATABLE_VALUE, work, options).catch((error: unknown) => {
    if (!(error instanceof RpcError)) throw error;
  });

  cancelTimer();
  if (hasLed !== true) return;

  const leader = await call('leader', (reading) => election.leader(reading));
  if (leader === null || leader instanceof Error) return;

  const claims = context.model
    .allAt(leader.token)
    .filter(({ key }) => key.startsWith(`${keys.election}/`));

  assert(
    claims.some(({ createRevision }) => createRevision === leader.token),
    'the leader of an election has a claim',
    () => leader,
  );
};

/** Checks that the program owns the name, and writes under its fence. */
async function actAsOwner(
  context: TaskContext,
  name: string,
  { fence, key, signal, token }: Leadership,
): Promise<void> {
  const { fresh, keys, kv, model, random } = context;
  context.holds(fence.lease);
  assert(!signal.aborted, 'a lease or lock is not lost when it is granted', () => ({
    key,
    reason: String(signal.reason),
  }));

  const isOldestAt = (revision: number): boolean =>
    !model
      .allAt(revision)
      .some((claim) => claim.key.startsWith(`${name}/`) && claim.createRevision < token);

  assert(
    model.at(key, token)?.createRevision === token && isOldestAt(model.revision),
    'a lock has one holder',
    () => key,
  );

  await sleep(kv.runtime.clock, random.integer(0, 400));
  const value = fresh();
  const request = { compare: [fence], success: [{ put: keys.fenced, value }] };
  const ended = await write(context, 'transaction', (options) => kv.transaction(request, options));
  if (ended instanceof Error || ended.succeeded) checkWrite(context, value, ended);
  else context.neverWritten(value);
}

const watchOwnPut: Task = async (context) => {
  const { call, fresh, keys, kv } = context;
  const stop = new AbortController();
  const started = Promise.withResolvers<void>();
  const events = kv.watch(
    { key: keys.watched },
    { deadlineMs: context.deadlineMs, signal: stop.signal, onStart: () => started.resolve() },
  );

  const value = fresh();
  const untilSeen = async (): Promise<void> => {
    for await (const event of events) if (event.kv?.value === value) return;
  };

  const seen = untilSeen();
  seen.catch(() => {});
  const hasStarted = !(
    (await call('watch', () => Promise.race([started.promise, seen]))) instanceof Error
  );

  const ended = hasStarted
    ? await write(context, 'put', (options) => kv.put(keys.watched, value, options))
    : null;

  if (ended !== null) checkWrite(context, value, ended);
  if (ended !== null && !(ended instanceof Error)) {
    await call('event of a watch', ({ deadlineMs = 0 }) => {
      const timeout = sleep(kv.runtime.clock, deadlineMs, stop.signal).then(() =>
        Promise.reject(new RpcError('NO_QUORUM')),
      );
      return Promise.race([seen, timeout]);
    });
  }

  stop.abort();
};

export const TASKS = {
  putInOrder,
  putWithRetryUnknown,
  count,
  read,
  register,
  lock,
  lead,
  watchOwnPut,
} as const;
