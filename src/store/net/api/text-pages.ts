/**
 * Pages of a range for clients up to release 0.5.0. They accept binary keys in a response, but refuse to send one, and they ask
 * for the next page by the last key. So a page that is not the last must end with a text key.
 */

import { LIMITS } from '../../../base/limits.ts';
import { responseBytes } from '../../kv/range.ts';
import { leastTextFrom } from '../../kv/text-bounds.ts';
import type { RpcMethodParams, RpcMethodResult } from '../../wire/methods.ts';

type Params = RpcMethodParams<'kv.range'>;
type Page = RpcMethodResult<'kv.range'>;
type ReadPage = (params: Params) => Page | Promise<Page>;

const isText = ({ key }: { readonly key: string }): boolean => key.isWellFormed();

/** Where binary keys fill a whole page, those between it and the next text key are left out. `count` includes them. */
export async function readPageEndingInText(params: Params, read: ReadPage): Promise<Page> {
  const page = await read(params);
  if (!page.more) return page;
  const last = page.kvs.findLastIndex(isText);
  if (last >= 0) return { ...page, kvs: page.kvs.slice(0, last + 1) };
  for (let next = page; next.more; ) {
    const key = next.kvs.at(-1)?.key ?? '';
    const bound = params.reverse === true ? key : leastTextFrom(key);
    if (bound === null) break;
    next = await read({
      ...params,
      [params.reverse === true ? 'end' : 'start']: bound,
      limit: LIMITS.rangeRows,
      revision: page.revision,
    });
    const text = next.kvs.find(isText);
    if (text !== undefined) return { ...page, kvs: endWith(page.kvs, text) };
  }
  return { ...page, more: false };
}

/** Replaces the last row. A large row comes alone, so that the page fits into a frame. */
function endWith(rows: Page['kvs'], last: Page['kvs'][number]): Page['kvs'] {
  return responseBytes(last) > LIMITS.rangeBytes ? [last] : rows.with(-1, last);
}
