import { describe, expect, it } from 'vitest';
import { StateHashSum } from '../../../src/base/state-hash.ts';
import { LeaseTable } from '../../../src/store/kv/lease-table.ts';

describe('a lease table that is restored from a snapshot', () => {
  it('names a lease of which it has only keys, and lists leases in the order of their records', () => {
    const table = new LeaseTable(new StateHashSum());
    table.attach(9, 'a');
    table.restore(4, 1_000);
    expect(table.findUnrestored()).toBe(9);
    table.restore(9, 2_000);
    expect(table.findUnrestored()).toBeNull();
    expect([...table.all.values()].map(({ id, keys }) => [id, ...keys])).toEqual([[4], [9, 'a']]);
  });
});
