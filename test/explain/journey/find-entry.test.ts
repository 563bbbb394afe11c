import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import { findEntry } from '../../../src/explain/journey/find-entry.ts';
import type { LogRow } from '../../../src/protocol/status/status.ts';
import { encodeBatch } from '../../../src/store/kv/batch-text.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { formatRaftLogRow } from '../../../src/store/replica/log-row.ts';
import { fakeStatus } from '../../support/fake-status.ts';

/** The row of an entry with one put for each letter. */
function rowOf(index: number, keys: string): LogRow {
  const puts = [...keys].map((key) =>
    encodeKvCommand({ type: 'put', key, value: 'v', request: null }),
  );
  return formatRaftLogRow({
    index: asLogIndex(index),
    term: asTerm(1),
    kind: 'command',
    time: asWallClockTime(1),
    data: encodeBatch(puts),
  });
}

const indexOf = (key: string, rows: readonly LogRow[]): number | undefined =>
  findEntry({ entry: null, request: null, key }, fakeStatus(asNodeId('n1')), rows)?.index;

describe('a write without a session', () => {
  it('is found although it is not the first of its entry', () => {
    expect(indexOf('d', [rowOf(1, 'ab'), rowOf(2, 'cd')])).toBe(2);
  });

  it('is found in an entry whose row lists only the first writes', () => {
    expect(indexOf('z', [rowOf(1, 'ab'), rowOf(2, 'cdefghijkz')])).toBe(2);
  });

  it("is not taken for another client's write if an entry may hide it", () => {
    expect(indexOf('z', [rowOf(1, 'az'), rowOf(2, 'cdefghijkz')])).toBeUndefined();
  });
});
