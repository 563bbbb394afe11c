import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { asRevision } from '../../../src/base/brand.ts';
import {
  bytesToText,
  maxJsonBytesOf,
  measureByteText,
  writeBytesAsJson,
} from '../../../src/base/byte-text.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { MAX_COPIED_BYTES, ValueBytes } from '../../../src/store/kv/memory/value-bytes.ts';
import { maxJsonStringBytes } from '../../../src/store/kv/range.ts';
import { estimateReplyUtf16Units } from '../../../src/store/kv/session-table.ts';
import { createSnapshotChunkSource } from '../../../src/store/kv/snapshot.ts';
import { ALL_KEYS, AppliedStore } from '../../support/applied-store.ts';
import { anyCodePoint } from '../../support/code-points.ts';

const BINARY = '\udcff';
const anyBytes = fc
  .array(
    fc.oneof(
      fc.uint8Array(),
      fc.string({ unit: anyCodePoint }).map((text) => Buffer.from(text)),
    ),
  )
  .map((parts) => Buffer.concat(parts));

describe('a snapshot', () => {
  it.each([2 ** 48 - 2, 2 ** 48, Number.MAX_SAFE_INTEGER - 10])(
    'stores ids, revisions and sequence numbers from %d upwards',
    (large) => {
      const store = new AppliedStore();
      store.index = large;
      store.machine = new KvMachine({ ...store.machine.parts(), revision: asRevision(large) });
      store.apply({ type: 'open-session' });
      store.apply({ type: 'grant-lease', ttlMs: 5_000, request: null });
      store.put(['leased'], BINARY, large + 2);
      const put = {
        type: 'put',
        key: 'a',
        value: '',
        request: { session: large + 1, sequence: large + 2, acknowledged: large },
      } as const;

      store.apply(put);
      store.apply({ type: 'compact', revision: asRevision(large + 2), request: null });
      store.restart();
      expect(store.apply(put)).toEqual({ type: 'put', revision: large + 2 });
      expect(store.machine.get('leased')).toMatchObject({
        lease: large + 2,
        modRevision: large + 1,
      });
    },
  );

  it('fits the largest replies of a session into frames', () => {
    const store = new AppliedStore();
    store.apply({ type: 'open-session' });
    store.put(['a', 'b'], BINARY.repeat(LIMITS.valueBytes - 100));
    const read = (sequence: number) =>
      store.transact({
        success: [{ type: 'range', query: ALL_KEYS }],
        request: { session: 1, sequence, acknowledged: 0 },
      });

    const replies = [read(1), read(2)];
    expect(replies.map(({ type }) => type)).toEqual(['transaction', 'transaction']);
    store.put(['a', 'b'], '');
    expect(store.restart()).toBeLessThanOrEqual(LIMITS.snapshotFrameBytes);
    expect([read(1), read(2)]).toEqual(replies);
  });

  it('encodes the large binary values of one reply in different turns', () => {
    const store = new AppliedStore();
    store.apply({ type: 'open-session' });
    store.put(['a', 'b', 'c'], BINARY.repeat(200_000));
    store.transact({
      success: [{ type: 'range', query: ALL_KEYS }],
      request: { session: 1, sequence: 1, acknowledged: 0 },
    });
    using source = createSnapshotChunkSource(store.machine, LIMITS.snapshotChunkBytes);
    expect([1, 2, 3, 4].map(() => source.next()?.length === 0)).toEqual([true, true, true, false]);
  });

  it('writes binary values as JSON.stringify does', async () => {
    await fc.assert(
      fc.property(anyBytes, (bytes) => {
        const json = Buffer.alloc(3 + maxJsonBytesOf(bytes));
        expect(json.toString('utf8', 3, writeBytesAsJson(bytes, json, 3))).toBe(
          JSON.stringify(bytesToText(bytes)),
        );
      }),
    );
  });
});

describe('a binary value', () => {
  it('has the same size as its text', async () => {
    const check = (bytes: Uint8Array): void => {
      const text = bytesToText(bytes);
      expect(measureByteText(bytes)).toEqual({
        units: text.length,
        maxJsonBytes: maxJsonStringBytes(text),
      });
    };
    for (let byte = 0; byte < 256; byte += 1) check(Uint8Array.of(byte));
    await fc.assert(fc.property(anyBytes, check));
  });

  it('is not decoded for a transaction that reads it', () => {
    const store = new AppliedStore();
    store.apply({ type: 'open-session' });
    store.put(['a'], BINARY.repeat(10_000));
    using decode = vi.spyOn(ValueBytes.prototype, 'toString');
    const request = { session: 1, sequence: 1, acknowledged: 0 };
    expect(store.transact({ success: [{ type: 'range', query: ALL_KEYS }], request }).type).toBe(
      'transaction',
    );
    expect(decode).not.toHaveBeenCalled();
  });
});

describe.each([
  ['text', 'x'],
  ['binary', BINARY],
])('a large %s value', (_, unit) => {
  it('is neither decoded nor copied for metadata or a delete', () => {
    const store = new AppliedStore();
    const { machine } = store;
    machine.limitHistory({ changes: 100, units: 1e9 });
    store.put(['a', 'b'], unit.repeat(10_000));
    const stored = machine.get('a')?.value;
    using decode = vi.spyOn(ValueBytes.prototype, 'toString');
    const keys = { ...ALL_KEYS, keysOnly: true };
    machine.range(keys);
    store.transact({
      compares: [{ key: 'a', target: 'version', result: 'equal', operand: 1 }],
      success: [
        { type: 'range', query: keys },
        { type: 'delete', start: '', end: null },
      ],
    });

    machine.prefixUsage({ prefix: '', separators: '/' });
    expect([machine.size, machine.rangeAt(keys, asRevision(1)).kvs.length]).toEqual([0, 2]);
    expect(decode).not.toHaveBeenCalled();
    expect(stored).toBeInstanceOf(ValueBytes);
    expect(machine.getAt('a', asRevision(1))?.value).toBe(stored);
  });

  it('is decoded at most once for all swaps that fail on it, and their replies survive a restart', () => {
    const store = new AppliedStore();
    const current = `€${unit.repeat(10_000)}`;
    store.apply({ type: 'open-session' });
    store.put(['a'], current);
    const swap = (sequence: number) =>
      store.apply({
        type: 'cas',
        key: 'a',
        expect: '',
        value: '',
        request: { session: 1, sequence, acknowledged: 0 },
      });

    using decode = vi.spyOn(ValueBytes.prototype, 'toString');
    expect([1, 2, 3].map(swap).map(estimateReplyUtf16Units)).toEqual([10_001, 10_001, 10_001]);
    expect(decode).toHaveBeenCalledTimes(unit === BINARY ? 0 : 1);
    store.put(['a'], '');
    store.restart();
    expect(JSON.stringify(swap(2))).toBe(
      JSON.stringify({ type: 'cas', swapped: false, current, revision: 1 }),
    );
  });

  it('keeps its content and hash when it crosses the size from which it is shared', () => {
    const store = new AppliedStore();
    const values = [1, 0, 1, 2, -1, 1].map((more) => unit.repeat(MAX_COPIED_BYTES + more));
    for (const [at, value] of values.entries()) {
      store.put(['a'], value);
      expect(store.machine.getAt('a', asRevision(at))?.value.toString()).toBe(values[at - 1]);
      expect(store.machine.hash()).toBe(store.machine.recomputedHash());
      store.restart();
    }
  });
});

it.each([0, 1, 20])(
  'a lease deletes its keys in order, with %i other keys between them',
  (count) => {
    const store = new AppliedStore();
    store.apply({ type: 'grant-lease', ttlMs: 5_000, request: null });
    store.put(['a', ...Array.from({ length: count }, (_, at) => `c${at}`)], '');
    store.put(['\u{10000}', 'b', '\uffff'], '', 1);
    store.apply({ type: 'revoke-lease', lease: 1, request: null });
    expect(store.machine.history.changesOf(3)).toMatchObject([
      { key: 'b' },
      { key: '\uffff' },
      { key: '\u{10000}' },
    ]);
  },
);

it.each([false, true])(
  'a page at an old revision crosses thousands of newer keys (reverse: %s)',
  (reverse) => {
    const store = new AppliedStore();
    store.put(['a', 'k12/5', 'k3', 'z'], 'old');
    const query = { ...ALL_KEYS, reverse };
    const before = store.machine.range(query);
    store.apply({ type: 'delete', key: 'k12/5', request: null });
    for (let batch = 0; batch < 50; batch += 1) {
      store.put(
        Array.from({ length: 100 }, (_, at) => `k${batch}/${at}`),
        'new',
      );
    }

    using get = vi.spyOn(store.machine.parts().versions, 'get');
    expect(store.machine.rangeAt(query, before.revision)).toEqual(before);
    expect(get.mock.calls.length).toBeLessThan(20);
  },
);
