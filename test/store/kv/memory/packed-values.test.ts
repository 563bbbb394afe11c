import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asRevision } from '../../../../src/base/brand.ts';
import { StateHashSum } from '../../../../src/base/state-hash.ts';
import type { KeyValue } from '../../../../src/protocol/keys/key-value.ts';
import type { StoredKeyValue } from '../../../../src/store/kv/commands.ts';
import { createMemoryPageFromBuffer } from '../../../../src/store/kv/memory/block-allocator.ts';
import { packKeyValue } from '../../../../src/store/kv/memory/packed-key-value.ts';
import { PackedValues } from '../../../../src/store/kv/memory/packed-values.ts';
import { hashKeyValue } from '../../../../src/store/kv/state-parts.ts';
import { anyKey, anyText } from '../text-arbitraries.ts';

const value = fc.oneof(
  anyText,
  fc.tuple(anyText, fc.nat({ max: 400 })).map(([text, times]) => text.repeat(times)),
);
const kv: fc.Arbitrary<KeyValue> = fc.record({
  key: anyKey,
  value,
  createRevision: fc.maxSafeNat().map(asRevision),
  modRevision: fc.maxSafeNat().map(asRevision),
  version: fc.maxSafeNat(),
});
/** Null clears the slot. */
const steps = fc.array(fc.tuple(fc.nat({ max: 20 }), fc.option(kv, { freq: 4 })), {
  maxLength: 100,
});

const asText = (found: StoredKeyValue): KeyValue => ({ ...found, value: String(found.value) });

function set(packed: PackedValues, slot: number, payload: KeyValue): void {
  const { bytes, ...record } = packKeyValue(payload);
  packed.write(slot, payload.key, { ...record, keyAt: null }, createMemoryPageFromBuffer(bytes));
}

describe('packed values', () => {
  it('are what was put in, whatever is put in and taken out beside them; the sum is that of their parts', async () => {
    await fc.assert(
      fc.property(steps, (todo) => {
        const sum = new StateHashSum();
        const packed = new PackedValues(sum);
        const expected = new Map<number, KeyValue>();
        for (const [slot, payload] of todo) {
          if (payload !== null) {
            set(packed, slot, payload);
            expected.set(slot, payload);
          } else if (expected.delete(slot)) {
            packed.clear(slot);
          }
        }

        const parts = new StateHashSum();
        for (const [slot, payload] of expected) {
          expect(asText(packed.get(slot, payload.key))).toEqual(payload);
          expect(packed.modRevision(slot)).toBe(payload.modRevision);
          parts.add(hashKeyValue(payload));
        }

        expect(sum.value()).toBe(parts.value());
      }),
      { numRuns: 300 },
    );
  });

  it('come back from the bytes that a snapshot takes of them', async () => {
    await fc.assert(
      fc.property(kv, fc.nat({ max: 9 }), (payload, slot) => {
        const one = new StateHashSum();
        const other = new StateHashSum();
        const from = new PackedValues(one);
        const to = new PackedValues(other);
        set(from, 3, payload);
        const { bytes, ...record } = from.record(3);
        to.write(slot, payload.key, { ...record, keyAt: null }, createMemoryPageFromBuffer(bytes));

        expect(asText(to.get(slot, payload.key))).toEqual(payload);
        expect(other.value()).toBe(one.value());
      }),
    );
  });
});
