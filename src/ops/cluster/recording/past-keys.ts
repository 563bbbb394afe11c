/**
 * Reads keys as they were at a recorded moment. The nodes keep old revisions, and the recording tells which revision
 * was the newest then.
 */
import { asRevision } from '../../../base/brand.ts';
import { RpcError } from '../../../base/errors.ts';
import type { KeyHistoryWithOptionalOrigins, KvClient, ReadOptions } from '../../../client/kv-client.ts';

/** The read operations that also work on old revisions of keys. */
export type KvReadClient = Pick<KvClient, 'get' | 'range' | 'history'>;

/**
 * Timeout in milliseconds for a first attempt to read an old revision, from any node. If it fails, the read is repeated with the
 * caller's own options.
 */
const FIRST_MS = 1_000;

/** Creates a key-value client that rejects all reads with `reason`. This text should also name an alternative. */
export function createRejectingReadClient(reason: string): KvReadClient {
  const refuse = (): Promise<never> => Promise.reject(new Error(reason));
  return { get: refuse, range: refuse, history: refuse };
}

/** Creates a client that reads keys from `kv` as of revision `at`, or as of an older revision if the caller names one. */
export function createReadClientAtRevision(kv: KvReadClient, at: number): KvReadClient {
  return {
    get: async (key, options = {}) => exactly((each) => kv.get(key, each), asOf(options, at)),
    range: async (query, options = {}) => exactly((each) => kv.range(query, each), asOf(options, at)),
    history: async (key, page = {}, options = {}) => {
      const before = Math.min(page.before ?? at + 1, at + 1);
      const { revision: _, ...rest } = options;
      const ask = async (each: ReadOptions): Promise<KeyHistoryWithOptionalOrigins> => {
        const found = await kv.history(key, { ...page, before }, each);
        if (found.revision < at) throw new RpcError('INVALID_PARAMS', { detail: `revision ${at} is yet to come on that node` });
        return { ...found, revision: asRevision(at) };
      };
      return exactly(ask, rest);
    },
  };
}

function asOf(options: ReadOptions, at: number): ReadOptions {
  if (options.revision !== undefined && options.revision > at)
    throw new RpcError('INVALID_PARAMS', { detail: `revision ${options.revision} was yet to come then; the newest was ${at}` });
  return { ...options, revision: options.revision ?? at };
}

/** Reads an old revision from any node that has applied it. Committed data never change, so no majority is needed. */
async function exactly<T>(ask: (options: ReadOptions) => Promise<T>, options: ReadOptions): Promise<T> {
  if (options.node !== undefined) return ask(options);
  try {
    return await ask({ ...options, consistency: 'stale', deadlineMs: Math.min(FIRST_MS, options.deadlineMs ?? FIRST_MS) });
  } catch {
    return ask(options);
  }
}
