/**
 * What YAML and flattened JSON share. Such a file is read whole before its first record is written,
 * because its last line can still refuse it. The limits bound the memory that this takes.
 */
import { formatByteSize } from '../../../base/text/byte-size.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import { excerpt, type Item, record, UnreadableError } from './items.ts';
import type { Remark } from './remarks.ts';

export const NESTED_LIMITS = {
  fileBytes: 16 * 2 ** 20,
  tokens: 1_500_000,
  depth: 64,
  parserHeapMb: 340,
  /** An alias counts with all that it stands for, here and in `characters`. */
  values: 250_000,
  characters: 32_000_000,
} as const;

/** A dry run shows its progress between two batches. */
const BATCH_RECORDS = 1_000;

export const TOO_DEEP = `the file is nested more than ${NESTED_LIMITS.depth} levels deep`;

export function describeExcess(limit: 'tokens' | 'values' | 'characters'): string {
  return `the file expands to more than ${formatWithCommas(NESTED_LIMITS[limit])} ${limit}; split it into several files`;
}

export function duplicateError(key: string, line: number, firstLine: number): UnreadableError {
  return new UnreadableError(
    `the key ${excerpt(key)} is already given on line ${formatWithCommas(firstLine)}`,
    line,
  );
}

export interface Leaf {
  readonly key: string;
  readonly value: string;
  readonly line: number;
  readonly remarks: readonly Remark[];
}

export type AddLeaf = (leaf: Leaf) => void;

/** Returns the leaves that `visit` adds, and refuses two paths that give one key. */
export function collectLeaves(visit: (add: AddLeaf) => void): readonly Leaf[] {
  const byKey = new Map<string, Leaf>();
  let characters = 0;
  visit((leaf) => {
    const { key, value, line } = leaf;
    characters += key.length + value.length;
    if (characters > NESTED_LIMITS.characters) {
      throw new UnreadableError(describeExcess('characters'), line);
    }
    if (byKey.size === NESTED_LIMITS.values) {
      throw new UnreadableError(describeExcess('values'), line);
    }
    const first = byKey.get(key);
    if (first !== undefined) throw duplicateError(key, line, first.line);
    byKey.set(key, leaf);
  });

  return [...byKey.values()];
}

export function* batchLeaves(leaves: readonly Leaf[]): Generator<readonly Item[]> {
  for (let at = 0; at < leaves.length; at += BATCH_RECORDS) {
    yield leaves.slice(at, at + BATCH_RECORDS).map(toItem);
  }
}

const toItem = ({ key, value, line, remarks }: Leaf): Item => ({
  line,
  ...record(key, value, remarks),
});

export async function readWhole(source: AsyncIterable<string>): Promise<string> {
  const pieces: string[] = [];
  let bytes = 0;
  for await (const piece of source) {
    bytes += Buffer.byteLength(piece);
    if (bytes > NESTED_LIMITS.fileBytes) {
      const limit = formatByteSize(NESTED_LIMITS.fileBytes);
      throw new UnreadableError(
        `the file exceeds ${limit}, the limit for YAML and --flatten; split it into several files`,
        1,
      );
    }
    pieces.push(piece);
  }

  return pieces.join('');
}
