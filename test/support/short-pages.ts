import type { KvClient } from '../../src/client/kv-client.ts';

/** Answers each range with at most `rows` keys, so that a few keys take several pages. */
export function withPageRows(kv: KvClient, rows: number): Pick<KvClient, 'range' | 'call'> {
  return {
    call: (method, params, options) => kv.call(method, params, options),
    range: (query, options) =>
      kv.range({ ...query, limit: Math.min(query.limit || rows, rows) }, options),
  };
}
