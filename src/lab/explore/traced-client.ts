/**
 * Wraps the client that a program gets, and the locks, leases, elections and watches that it
 * returns, so that each of the program's own calls passes through its tracer. The calls that the
 * client makes for itself do not.
 */

import { RpcError } from '../../base/errors.ts';
import { propertiesOf } from '../../base/properties.ts';
import { setRetry } from '../../client/call-errors.ts';
import { KeptLease } from '../../client/kept-leases.ts';
import { DEFAULT_LOCK_TTL_MS, OwnedName } from '../../client/lock/locks.ts';
import { Mirror } from '../../client/recipes/mirror.ts';
import { describeCall, describeResult, stringifyArguments } from './call-text.ts';
import { captureSite, type Site } from './source-line.ts';
import { noteIfAborted } from './store-errors.ts';

/** The use of a method by the program, to which requests and results belong. */
export interface CallOrigin {
  readonly text: string;
  readonly site: Site;
  readonly deadlineMs?: number | undefined;
  /** The node that the caller has chosen. */
  readonly node?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface CallPlan extends CallOrigin {
  readonly input: string;
  /**
   * The first request with one of these methods decides the call, and shares its number in a replay
   * line.
   */
  readonly requests: readonly string[];
  readonly isWrite: boolean;
  readonly key?: string | undefined;
}

export interface CallTracer {
  /** Attributes the requests that `run` causes to `origin`. */
  within<T>(origin: CallOrigin, run: () => T): T;
  /** Runs a call that has a number. */
  call<T>(plan: CallPlan, run: () => Promise<T>): Promise<T>;
  /**
   * Waits for something that the program receives, such as the event of a watch. It gets its number
   * when it arrives.
   */
  receive<T>(
    text: string,
    site: Site,
    arrival: Promise<T>,
    describe: (value: T) => string,
  ): Promise<T>;
  /**
   * Counts results that a callback gets, and calls it at once unless a fault at one of them holds
   * the program.
   */
  deliver(
    text: string,
    site: Site,
    results: readonly string[],
    callback: () => unknown,
  ): Promise<unknown>;
  /**
   * Gets the result of an update's function. Returns it as it is, or as a promise if a fault holds
   * the update.
   */
  holdUpdate(next: unknown): unknown;
  noteWatch(coversAllKeys: boolean): void;
  noteMirror(mirror: Mirror, origin: CallOrigin): void;
  noteKeptLease(ttlMs: number): void;
}

type Method = (...args: unknown[]) => never;

const READS = [
  'kv.get',
  'kv.range',
  'kv.history',
  'lease.keepAlive',
  'lease.timeToLive',
  'lease.list',
];
const WRITES = ['kv.put', 'kv.delete', 'kv.cas', 'kv.txn', 'kv.compact'];
const REVOKE = ['lease.revoke'];

const named = (requests: readonly string[], names: string): [string, readonly string[]][] =>
  names.split(' ').map((name) => [name, requests]);

/**
 * The calls that have a number. Users keep these numbers in replay lines. Faults strike the
 * requests of other methods too.
 */
const REQUESTS = new Map([
  ...named(
    READS,
    'get getBytes range history mirror leader keepLeasesAlive leaseTimeToLive listLeases',
  ),
  ...named(
    WRITES,
    'put delete cas transaction deleteRange update compact lock tryLock campaign lead retryUnknown',
  ),
  ...named(['lease.grant'], 'lease grantLease'),
  ...named(REVOKE, 'revokeLease release revoke end'),
]);
const ON_ONE_KEY = ['get', 'getBytes', 'put', 'delete', 'cas', 'update'];
const WITH_KEPT_LEASE = ['lease', 'lock', 'tryLock', 'campaign', 'lead'];

/** `subject` names a lock, lease or election in the text of its calls. */
export function trace<T extends object>(
  target: T,
  tracer: CallTracer,
  subject: readonly unknown[] = [],
): T {
  const methods = new Map<string | symbol, unknown>();
  return new Proxy(target, {
    get: (_, property) => {
      const value: unknown = Reflect.get(target, property);
      if (
        typeof value !== 'function' ||
        property === 'constructor' ||
        Object.hasOwn(target, property)
      ) {
        return value;
      }

      if (!methods.has(property)) {
        const disposal = ['release', 'revoke', 'end'].find((name) => name in target);
        const name = property === Symbol.asyncDispose ? disposal : property;
        methods.set(property, traceMethod(String(name), value.bind(target), tracer, subject));
      }

      return methods.get(property);
    },
  });
}

function traceMethod(
  name: string,
  method: Method,
  tracer: CallTracer,
  subject: readonly unknown[],
): unknown {
  if (name === 'election') {
    return (...args: unknown[]) => trace(method(...args), tracer, args.slice(0, 1));
  }

  const requests = REQUESTS.get(name);
  const isStream = ['watch', 'observe', 'entries'].includes(name);
  return function traced(...args: unknown[]): unknown {
    const site = captureSite(traced);
    const text = describeCall(name, [...subject, ...args]);
    const [first] = args;
    if (name === 'watch' || name === 'observe') {
      const { key, prefix } = propertiesOf(first);
      tracer.noteWatch(name === 'watch' && !key && !prefix);
    }

    if (name === 'mirror') tracer.noteWatch(first === '');
    const { node, signal, ttlMs = DEFAULT_LOCK_TTL_MS } = optionsIn(args);
    if (WITH_KEPT_LEASE.includes(name)) tracer.noteKeptLease(ttlMs);
    const origin = { text, site, node, signal, deadlineMs: deadlineIn(args) };
    if (name === 'watch') {
      return tracer.within(origin, () => traceWatch(origin, tracer, method, args));
    }
    if (isStream) return traceStream(origin, tracer, method(...args));
    if (requests === undefined) return tracer.within(origin, () => method(...args));

    const [, work] = args;
    if (name === 'mirror') args[1] = traceChanges(text, site, tracer, args[1]);
    if (name === 'update') args[1] = traceUpdate(tracer, work);
    if (name === 'lead' && typeof work === 'function') {
      args[1] = async (leadership: unknown) =>
        work(await tracer.receive(text, site, Promise.resolve(leadership), describeResult));
    }

    const key = ON_ONE_KEY.includes(name) ? String(first) : undefined;
    const plan = {
      ...origin,
      input: stringifyArguments(args),
      requests,
      isWrite: requests !== READS,
      key,
    };

    return traceCall(
      plan,
      tracer,
      () => method(...args),
      name === 'campaign' ? subject : args.slice(0, 1),
    );
  };
}

/** The options are not checked yet, but the client refuses a call with invalid ones. */
function optionsIn(
  args: readonly unknown[],
): Pick<CallOrigin, 'node' | 'signal'> & { readonly ttlMs?: number } {
  return propertiesOf(args.at(-1));
}

const isOptionalCallback = (value: unknown): value is Method | undefined =>
  value === undefined || typeof value === 'function';

function deadlineIn(args: readonly unknown[]): number | undefined {
  const { deadlineMs } = propertiesOf(args.at(-1));
  return typeof deadlineMs === 'number' ? deadlineMs : undefined;
}

async function traceCall(
  plan: CallPlan,
  tracer: CallTracer,
  run: () => Promise<unknown>,
  subject: readonly unknown[],
): Promise<unknown> {
  try {
    const result = await tracer.call(plan, run);
    if (result instanceof Mirror) tracer.noteMirror(result, plan);
    if (result instanceof KeptLease) return trace(result, tracer, [result.id]);
    return result instanceof OwnedName ? trace(result, tracer, subject) : result;
  } catch (error) {
    noteIfAborted(error, plan.signal);
    if (error instanceof RpcError && error.retry !== undefined) {
      const { retry } = error;
      setRetry(error, function retried(options): Promise<unknown> {
        const text = plan.text.replace(/^(?:retry )?/, 'retry ');
        const again = {
          ...plan,
          text,
          site: captureSite(retried),
          deadlineMs: options?.deadlineMs,
          signal: options?.signal,
        };
        return traceCall(again, tracer, () => retry(options), subject);
      });
    }
    throw error;
  }
}

/**
 * Only the first attempt of an update can be held. The function runs before the hold, since the
 * client never calls it after the update has timed out.
 */
function traceUpdate(tracer: CallTracer, change: unknown): unknown {
  // The client refuses this argument.
  if (typeof change !== 'function') return change;

  let attempts = 0;
  return (...args: unknown[]): unknown => {
    attempts += 1;
    const next: unknown = change(...args);
    return attempts === 1 && next !== undefined ? tracer.holdUpdate(next) : next;
  };
}

/**
 * Returns the options of a mirror, in which each change counts as a result, like the event of a
 * watch.
 */
function traceChanges(
  text: string,
  site: Site,
  tracer: CallTracer,
  options: unknown = {},
): unknown {
  const { onChange } = propertiesOf(options);
  // The client refuses these options.
  if (typeof options !== 'object' || options === null || !isOptionalCallback(onChange)) {
    return options;
  }

  return {
    ...options,
    onChange: (changes: readonly unknown[], mirror: unknown) =>
      tracer.deliver(text, site, changes.map(describeResult), () => onChange?.(changes, mirror)),
  };
}

/** The start of a watch counts as a result, so that faults can strike before its first event. */
function traceWatch(
  origin: CallOrigin,
  tracer: CallTracer,
  watch: Method,
  args: readonly unknown[],
): unknown {
  const [query, options = {}, ...rest] = args;
  const { onStart } = propertiesOf(options);
  // The client refuses these arguments.
  if (typeof options !== 'object' || !isOptionalCallback(onStart)) {
    return watch(...args);
  }

  let hasStarted = false;
  const noteStart = (node: string, revision: number): void => {
    if (!hasStarted) {
      void tracer.receive(
        origin.text,
        origin.site,
        Promise.resolve(),
        () => `started at revision ${revision}`,
      );
    }
    hasStarted = true;
    onStart?.(node, revision);
  };

  return traceStream(origin, tracer, watch(query, { ...options, onStart: noteStart }, ...rest));
}

function traceStream(
  origin: CallOrigin,
  tracer: CallTracer,
  stream: AsyncIterable<unknown>,
): AsyncIterableIterator<unknown> & AsyncDisposable {
  const iterator = stream[Symbol.asyncIterator]();
  const describe = ({ done, value }: IteratorResult<unknown>): string =>
    done === true ? 'ended' : describeResult(value);
  return {
    next: () =>
      tracer.receive(
        origin.text,
        origin.site,
        tracer.within(origin, () => iterator.next()),
        describe,
      ),
    return: async (value) => (await iterator.return?.(value)) ?? { done: true, value },
    throw: (error) => iterator.throw?.(error) ?? Promise.reject(error),
    [Symbol.asyncDispose]: async () => void (await iterator.return?.()),
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}
