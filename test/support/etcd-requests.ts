/**
 * Seeded requests of etcd's API over few keys and leases, so that they meet. They avoid the
 * differences in docs/reference/etcd-api.md.
 */
import type { RandomSource } from '../../src/base/random.ts';
import type * as etcd from '../../src/protocol/etcd/generated/messages.ts';
import type { Init } from '../../src/protocol/etcd/schema.ts';

const TEXT_KEYS = [
  '\0',
  'a',
  'a\0',
  'a/1',
  'a/2',
  'a/3',
  'b',
  'b/x',
  '¿',
  '¿x',
  'À',
  '\ud7ff',
  '\uffff',
  '😀',
  '\u{10ffff}',
].map((key) => Buffer.from(key));
const KEYS = [
  ...TEXT_KEYS,
  ...['612fff', '80', 'c2', 'c361', 'c3ff', 'f09f98', 'ffff'].map((it) => Buffer.from(it, 'hex')),
];
const BOUNDS = [
  ...KEYS,
  ...['a/', 'a0'].map((it) => Buffer.from(it)),
  ...['c2', 'c2c0', 'eda0', 'efbfc0', 'f0', 'ff'].map((it) => Buffer.from(it, 'hex')),
];
const VALUES = [
  ...['', '0', '1', 'é', '\0'].map((it) => Buffer.from(it)),
  Buffer.of(0xff),
  Buffer.of(0xc3),
  Buffer.alloc(2_500, 'x'),
  Buffer.alloc(2_500, 0xfe),
];
const LEASES = [3, 40, 2 ** 48, 2n ** 63n - 1n, -5];
const NONE = Buffer.alloc(0);

export class EtcdRequests {
  readonly #random: RandomSource;
  /** The store's revision, which the caller keeps up to date. */
  revision = 1;

  constructor(random: RandomSource) {
    this.#random = random;
  }

  is(chance: number): boolean {
    return this.#random.next() < chance;
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.integer(0, items.length)] as Item;
  }

  key(): Buffer {
    return this.pick(KEYS);
  }

  lease(): etcd.Int64 {
    return this.pick(LEASES);
  }

  /** Mostly recent, sometimes in the future. */
  someRevision(): number {
    return Math.max(1, this.revision + 2 - this.#random.integer(0, this.pick([6, 30, 200])));
  }

  rangeEnd(): Buffer {
    if (this.is(0.4)) return NONE;
    return this.is(0.25) ? Buffer.of(0) : this.pick(BOUNDS);
  }

  #bounds(): { readonly key: Buffer; readonly range_end: Buffer } {
    const someKey = (): Buffer => (this.is(0.8) ? this.key() : this.pick(BOUNDS));
    return { key: this.is(0.005) ? NONE : someKey(), range_end: this.rangeEnd() };
  }

  range(): Init<etcd.RangeRequest> {
    const filter = (): number => {
      if (this.is(0.1)) return this.someRevision();
      return this.is(0.01) ? -1 : 0;
    };

    const sort_target = this.is(0.5)
      ? 'KEY'
      : this.pick(['VERSION', 'CREATE', 'MOD', 'VALUE'] as const);

    const limit = this.pick([0, 0, 0, 1, 2, 5, -1]);
    const sort_order = this.pick(
      sort_target === 'KEY' || limit <= 0
        ? (['NONE', 'ASCEND', 'DESCEND'] as const)
        : (['ASCEND', 'DESCEND'] as const),
    );

    return {
      ...this.#bounds(),
      limit,
      sort_target,
      sort_order,
      serializable: this.is(0.3),
      keys_only: this.is(0.2),
      count_only: this.is(0.1),
      revision: this.is(0.3) ? this.someRevision() : this.pick([0, 0, 0, -1]),
      min_mod_revision: filter(),
      max_mod_revision: filter(),
      min_create_revision: filter(),
      max_create_revision: filter(),
    };
  }

  put(): Init<etcd.PutRequest> {
    const ignore_value = this.is(0.08);
    const ignore_lease = this.is(0.08);
    return {
      key: this.is(0.005) ? NONE : this.key(),
      prev_kv: this.is(0.3),
      ignore_value,
      ignore_lease,
      value: ignore_value && this.is(0.9) ? NONE : this.pick(VALUES),
      lease: this.is(ignore_lease ? 0.05 : 0.2) ? this.lease() : 0,
    };
  }

  deleteRange(): Init<etcd.DeleteRangeRequest> {
    return { ...(this.is(0.7) ? { key: this.key() } : this.#bounds()), prev_kv: this.is(0.5) };
  }

  txn(writes = this.is(0.75), depth = 0): Init<etcd.TxnRequest> {
    const some = <Item>(draw: () => Item): Item[] =>
      Array.from({ length: this.#random.integer(0, 4 - depth) }, draw);
    const op = (): Init<etcd.RequestOp> => {
      if (depth < 2 && this.is(0.15)) return { request_txn: this.txn(writes, depth + 1) };
      if (!writes || this.is(0.4)) {
        return {
          request_range: {
            ...this.range(),
            revision: !writes && this.is(0.3) ? this.someRevision() : 0,
          },
        };
      }

      return this.is(0.75)
        ? { request_put: this.put() }
        : { request_delete_range: this.deleteRange() };
    };

    return {
      compare: some(() => this.#compare()).slice(0, 2),
      success: some(op),
      failure: some(op),
    };
  }

  #compare(): Init<etcd.Compare> {
    const revision = this.pick([0, -1, 2n ** 62n, this.someRevision(), this.someRevision()]);
    const operands = {
      VERSION: { version: this.pick([0, 1, 2, 3, -1]) },
      CREATE: { create_revision: revision },
      MOD: { mod_revision: revision },
      VALUE: { value: this.pick(VALUES) },
      LEASE: { lease: this.is(0.4) ? 0 : this.lease() },
    };

    const targets = ['VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE'] as const;
    const target = this.pick(targets);
    return {
      ...(this.is(0.7) ? { key: this.key() } : this.#bounds()),
      ...operands[this.is(0.97) ? target : this.pick(targets)],
      target,
      result: this.pick(['EQUAL', 'NOT_EQUAL', 'GREATER', 'LESS'] as const),
    };
  }
}
