/** Searches within the names of keys. The store finds only prefixes, so the console reads the names page by page. */
import { asRevision } from '../../base/brand.ts';
import type { KvClient, ReadOptions } from '../../client/kv-client.ts';
import { readRangePages } from '../../client/range-pages.ts';
import type { RangeResult } from '../../store/kv/commands.ts';
import { matchesFilterWords } from '../state/event-list.ts';
import type { KeySearchProgress } from '../state/messages.ts';

const MAX_MATCHES = 200;
const PAGE_ROWS = 1_000;
const PARALLEL_READS = 16;

/** Stops after `MAX_MATCHES` matches, or after `maxKeys` names. */
export async function searchKeys(
  kv: KvClient,
  { prefix, search, maxKeys }: { readonly prefix: string; readonly search: string; readonly maxKeys: number },
  options: ReadOptions,
): Promise<{ readonly result: RangeResult; readonly searched: KeySearchProgress }> {
  const names: string[] = [];
  let [keys, isComplete] = [0, true];
  let revision: number | null = null;
  for await (const page of readRangePages(kv, { prefix, keysOnly: true, limit: maxKeys }, options, PAGE_ROWS, false)) {
    revision ??= page.revision;
    keys += page.kvs.length;
    names.push(...page.kvs.map(({ key }) => key).filter((key) => matchesFilterWords(key, search)));
    isComplete = !page.more && names.length <= MAX_MATCHES;
    if (names.length >= MAX_MATCHES) break;
  }
  const kvs = [];
  for (let at = 0; at < Math.min(names.length, MAX_MATCHES); at += PARALLEL_READS) {
    const part = names.slice(at, Math.min(at + PARALLEL_READS, MAX_MATCHES));
    kvs.push(...(await Promise.all(part.map((key) => kv.get(key, options)))).flatMap((found) => found.kv ?? []));
  }
  return { result: { kvs, count: kvs.length, more: false, revision: asRevision(revision ?? 0) }, searched: { keys, isComplete } };
}
