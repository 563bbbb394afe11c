/**
 * Reads keys as they were at a recorded moment. The nodes keep old revisions, and the recording
 * shows which revision was the newest then.
 */
import { asRevision } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import { type CallTable, dispatch, isReadOnly, type RouteOptions } from '../../client/call.ts';
import { KvClient } from '../../client/kv-client.ts';

export const NO_CHANGE = 'A past state is read-only.';
const NO_WATCH =
  'A past state cannot be watched. Return to live, or use history KEY to see how a key changed.';

/** After this time, a read from any node is repeated with the caller's own options. */
const ANY_NODE_MS = 1_000;

/**
 * A client that changes nothing and answers only `reads`. Other reads fail with `reason`, which
 * should name an alternative.
 */
export function pastClient(reason: string, reads: CallTable = {}): KvClient {
  return new KvClient({
    call: dispatch(reads, (method) =>
      Promise.reject(new Error(isReadOnly(method) ? reason : NO_CHANGE)),
    ),
    retryUnknown: () => Promise.reject(new Error(NO_CHANGE)),
    watch: () => {
      throw new Error(NO_WATCH);
    },
    hasTransactions: false,
  });
}

/** Reads `kv` as of revision `at`, or as of an older revision if the caller names one. */
export function atRevision(kv: KvClient, at: number): KvClient {
  const pinned = <Params extends { readonly revision?: number | undefined }>(
    params: Params,
  ): Params => {
    const { revision = at } = params;
    if (revision <= at) return { ...params, revision };
    throw new RpcError('INVALID_PARAMS', {
      detail: `revision ${revision} did not exist at that time; the newest was ${at}`,
    });
  };

  return pastClient('Only keys can be read from a past state.', {
    'kv.get': (params, options) =>
      fromAnyNode(pinned(params), options, (...args) => kv.call('kv.get', ...args)),
    'kv.range': (params, options) =>
      fromAnyNode(pinned(params), options, (...args) => kv.call('kv.range', ...args)),
    'kv.revisionAt': (params, options) => kv.call('kv.revisionAt', params, options),
    'kv.history': (params, options) =>
      fromAnyNode(
        { ...params, before: asRevision(Math.min(params.before ?? at + 1, at + 1)) },
        options,
        async (...args) => {
          const found = await kv.call('kv.history', ...args);
          if (found.revision < at) {
            throw new RpcError('INVALID_PARAMS', {
              detail: `that node has not reached revision ${at}`,
            });
          }
          return { ...found, revision: asRevision(at) };
        },
      ),
  });
}

/**
 * Committed data never change, so any node that has applied the revision can answer, without a
 * majority.
 */
function fromAnyNode<Params, Result>(
  params: Params,
  options: RouteOptions,
  read: (params: Params, options: RouteOptions) => Promise<Result>,
): Promise<Result> {
  if (options.node !== undefined) return read(params, options);
  const deadlineMs = Math.min(ANY_NODE_MS, options.deadlineMs ?? ANY_NODE_MS);
  return read({ ...params, consistency: 'stale' }, { ...options, deadlineMs }).catch(() =>
    read(params, options),
  );
}
