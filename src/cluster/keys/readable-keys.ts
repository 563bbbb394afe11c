/**
 * A node refuses a range that reaches beyond a limited token's rules. Commands and the console read
 * the allowed parts instead.
 */
import { RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { dispatch } from '../../client/call.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { RpcMethodParamsInput, RpcMethodResult } from '../../protocol/calls/methods.ts';
import { compareKeys } from '../../protocol/keys/key-order.ts';
import { rangeQueryOf, resolveKeyRange } from '../../protocol/keys/key-range.ts';
import type { NamedRules } from '../../protocol/keys/key-rights.ts';
import { prefixFinder } from '../../protocol/keys/usage.ts';
import type { KeyStorageUsageByPrefix } from '../driver.ts';
import { readablePrefixes } from './readable-prefixes.ts';

type Query = RpcMethodParamsInput<'kv.range'>;
type Page = RpcMethodResult<'kv.range'>;

export function limitToReadableKeys(kv: KvClient, token: NamedRules | undefined): KvClient {
  if (token === undefined) return kv;
  return kv.wrap((call) =>
    dispatch(
      {
        'kv.range': (query, options) =>
          readParts(query, readablePrefixes(token, query.prefix ?? ''), (part) =>
            call('kv.range', part, options),
          ),
        'view.open': (params, options) => {
          const [prefix, ...others] = readablePrefixes(token, params.prefix ?? '');
          // The caller then reads ranges at one revision.
          if (others.length > 0) {
            throw new RpcError('METHOD_NOT_FOUND', { detail: 'A view has only one prefix.' });
          }
          return call('view.open', { ...params, prefix }, options);
        },
      },
      call,
    ),
  );
}

async function readParts(
  query: Query,
  prefixes: readonly string[],
  read: (query: Query) => Promise<Page>,
): Promise<Page> {
  const wanted = prefixes.filter((prefix) => {
    const { start, end } = resolveKeyRange(rangeQueryOf({ ...query, prefix }));
    return end === null || compareKeys(start, end) < 0;
  });

  const [first, ...others] = query.reverse ? wanted.toReversed() : wanted;
  if (first === undefined) return read({ ...query, start: prefixes[0], end: prefixes[0] });

  let page = await read({ ...query, prefix: first });
  // The next stale read may reach a node that does not have this revision yet.
  const at = query.consistency === 'stale' ? {} : { revision: page.revision };
  for (const prefix of others) {
    const limit = page.more ? 0 : (query.limit || LIMITS.rangeRows) - page.kvs.length;
    const next = await read({
      ...query,
      ...at,
      prefix,
      limit,
      countOnly: query.countOnly || limit === 0,
    });
    const kvs = [...page.kvs, ...next.kvs];
    const count = page.count + next.count;
    const aliases = next.leaseAliases && {
      leaseAliases: { ...page.leaseAliases, ...next.leaseAliases },
    };
    page = { ...page, ...aliases, kvs, count, more: !query.countOnly && kvs.length < count };
  }

  return page;
}

export async function readReadableUsage(
  token: NamedRules | undefined,
  {
    parent,
    separators = '/:.',
  }: { readonly parent: string; readonly separators: string | undefined },
  read: (prefix: string) => Promise<KeyStorageUsageByPrefix>,
): Promise<KeyStorageUsageByPrefix> {
  const [first = parent, ...others] = readablePrefixes(token, parent);
  if (first === parent) return read(parent);

  const reports = await Promise.all([read(first), ...others.map(read)]);
  const prefixOf = prefixFinder(parent, separators);
  const groups = Map.groupBy(
    reports.flatMap(({ rows }) => rows),
    ({ prefix }) => prefixOf(prefix),
  );

  const rows = [...groups].map(([prefix, parts]) => {
    const byWriter = Map.groupBy(
      parts.flatMap(({ writers }) => writers),
      ({ name, session }) => session ?? name,
    );

    const writers = [...byWriter.values()].map((all) => ({
      session: null,
      name: null,
      ...all[0],
      writes: sum(all, 'writes'),
    }));

    const totals = {
      keys: sum(parts, 'keys'),
      bytes: sum(parts, 'bytes'),
      writes: sum(parts, 'writes'),
    };

    return { prefix, ...totals, writers: writers.sort((a, b) => b.writes - a.writes) };
  });

  return {
    ...reports[0],
    keys: sum(reports, 'keys'),
    rows: rows.sort((a, b) => b.bytes - a.bytes),
  };
}

function sum<Field extends string>(
  items: readonly Readonly<Record<Field, number | null>>[],
  field: Field,
): number {
  return items.reduce((total, item) => total + (item[field] ?? 0), 0);
}
