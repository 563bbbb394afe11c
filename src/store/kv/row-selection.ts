/** Filters and sorts the rows of a range as etcd does. Rows that sort equal keep their order. */
import { compareKeys } from '../../protocol/keys/key-order.ts';
import type { RowSelection, StoredKeyValue } from './commands.ts';
import { bytesOf } from './memory/value-bytes.ts';

const NUMBERS = {
  version: 'version',
  'create-revision': 'createRevision',
  'mod-revision': 'modRevision',
} as const;

export function isSelected(
  { createRevision, modRevision }: StoredKeyValue,
  { created, modified }: RowSelection,
): boolean {
  return (
    createRevision >= created[0] &&
    createRevision <= created[1] &&
    modRevision >= modified[0] &&
    modRevision <= modified[1]
  );
}

export function sortRows(
  rows: readonly StoredKeyValue[],
  { sortBy }: RowSelection,
  isReverse: boolean,
): StoredKeyValue[] {
  const sign = isReverse ? -1 : 1;
  if (sortBy === 'key') return rows.toSorted((a, b) => sign * compareKeys(a.key, b.key));
  if (sortBy !== 'value') {
    const name = NUMBERS[sortBy];
    return rows.toSorted((a, b) => sign * (a[name] - b[name]));
  }
  return rows
    .map((kv) => ({ kv, bytes: bytesOf(kv.value) }))
    .sort((a, b) => sign * Buffer.compare(a.bytes, b.bytes))
    .map(({ kv }) => kv);
}
