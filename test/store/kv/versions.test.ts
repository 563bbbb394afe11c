import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asRevision } from '../../../src/base/brand.ts';
import type { StoredKeyValue } from '../../../src/store/kv/commands.ts';
import { type RevisionPin, VersionedKeyStore } from '../../../src/store/kv/versions.ts';
import { byBytes, fewKeys } from './text-arbitraries.ts';

type Step =
  | { readonly type: 'put' | 'delete'; readonly key: string }
  | { readonly type: 'pin' }
  | { readonly type: 'unpin'; readonly which: number };

const write = fc.record({ type: fc.constantFrom('put' as const, 'delete' as const), key: fewKeys });
const steps = fc.array(
  fc.oneof<fc.WeightedArbitrary<Step>[]>(
    { weight: 8, arbitrary: write },
    { weight: 2, arbitrary: fc.constant<Step>({ type: 'pin' }) },
    { weight: 1, arbitrary: fc.nat().map((which): Step => ({ type: 'unpin', which })) },
  ),
  { maxLength: 120 },
);

function scan(
  versions: VersionedKeyStore,
  pin: RevisionPin,
  from = '',
  end: string | null = null,
): StoredKeyValue[] {
  const next = versions.walkAt(pin);
  const found: StoredKeyValue[] = [];
  for (let kv = next(from, end); kv !== null && 'key' in kv; kv = next(`${kv.key}\0`, end)) {
    found.push(kv);
  }
  return found;
}

function sorted(state: ReadonlyMap<string, StoredKeyValue>): StoredKeyValue[] {
  return [...state.values()].toSorted((a, b) => byBytes(a.key, b.key));
}

/** The store beside a plain map, which is copied for each pin. */
class Pair {
  readonly versions = new VersionedKeyStore();
  readonly state = new Map<string, StoredKeyValue>();
  readonly pins: {
    readonly pin: RevisionPin;
    readonly state: ReadonlyMap<string, StoredKeyValue>;
  }[] = [];
  #revision = 0;

  apply(step: Step): void {
    const { versions, state, pins } = this;
    switch (step.type) {
      case 'pin':
        pins.push({ pin: versions.pin(asRevision(this.#revision)), state: new Map(state) });
        return;
      case 'unpin': {
        const [gone] = pins.splice(step.which % pins.length, 1);
        if (gone !== undefined) versions.unpin(gone.pin);
        return;
      }
      case 'put':
        this.#revision += 1;
        versions.put(step.key, `v${this.#revision}`, asRevision(this.#revision));
        state.set(step.key, versions.get(step.key) ?? expect.unreachable());
        return;
      case 'delete':
        if (!versions.delete(step.key, asRevision(this.#revision + 1))) return;
        this.#revision += 1;
        state.delete(step.key);
    }
  }
}

describe('versions', () => {
  it('show each pin the state it pinned, whatever is written later', async () => {
    await fc.assert(
      fc.property(steps, (todo) => {
        const pair = new Pair();
        const { versions, state, pins } = pair;
        for (const step of todo) {
          pair.apply(step);
          if (pins.length === 0) expect(versions.pastVersions).toBe(0);
        }

        for (const { pin, state: pinned } of pins) {
          expect(scan(versions, pin)).toEqual(sorted(pinned));
          for (const key of ['a', 'b', '😀', ...state.keys()]) {
            expect(versions.getAt(key, pin)).toEqual(pinned.get(key) ?? null);
          }
        }
      }),
      { numRuns: 500 },
    );
  });

  it('can be written while a reader is scanning', () => {
    const versions = new VersionedKeyStore();
    for (const [i, key] of ['a', 'b', 'c', 'd'].entries()) {
      versions.put(key, 'old', asRevision(i + 1));
    }

    const pin = versions.pin(asRevision(4));
    const next = versions.walkAt(pin);
    expect(next('', null)).toMatchObject({ key: 'a' });
    versions.delete('b', asRevision(5));
    versions.put('bb', 'new', asRevision(6));
    versions.put('c', 'new', asRevision(7));
    expect(next('a\0', null)).toMatchObject({ key: 'b', value: 'old' });
    versions.delete('c', asRevision(8));
    versions.delete('d', asRevision(9));
    expect(next('b\0', null)).toMatchObject({ key: 'c', value: 'old' });
    expect(next('c\0', 'd')).toBeNull();
    expect(next('c\0', null)).toMatchObject({ key: 'd', value: 'old' });
    expect(next('d\0', null)).toBeNull();
  });

  it('are kept only while a pin needs them', () => {
    const versions = new VersionedKeyStore();
    versions.put('a', '1', asRevision(1));
    versions.put('a', '2', asRevision(2));
    expect(versions.pastVersions).toBe(0);
    const pin = versions.pin(asRevision(2));
    for (let n = 3; n < 100; n += 1) versions.put('a', String(n), asRevision(n));
    expect(versions.pastVersions).toBe(1);
    expect(versions.getAt('a', pin)?.value).toBe('2');
    versions.unpin(pin);
    versions.unpin(pin);
    expect([versions.pastVersions, versions.pins]).toEqual([0, 0]);
  });

  it('are kept for a snapshot only for keys that it has not read yet', () => {
    const versions = new VersionedKeyStore();
    for (const [i, key] of ['a', 'b', 'c', 'd'].entries()) {
      versions.put(key, 'old', asRevision(i + 1));
    }

    const view = versions.pin(asRevision(2));
    const pin = versions.pin(asRevision(4), true);
    const valueFrom = (from: string): string | null => {
      let value: string | null = null;
      versions.scanPacked(pin, from, (_, { bytes, valueAt, valueBytes }) => {
        value = bytes.toString('utf8', valueAt, valueAt + valueBytes);
        return false;
      });
      return value;
    };

    expect(valueFrom('')).toBe('old');
    expect(valueFrom('a\0')).toBe('old');
    versions.put('c', 'new', asRevision(5));
    expect(versions.pastVersions).toBe(1);

    // Gone by, but seen by the view.
    versions.put('a', 'new', asRevision(6));
    expect([versions.pastVersions, versions.getAt('a', view)?.value]).toEqual([2, 'old']);
    versions.unpin(view);
    expect(valueFrom('b\0')).toBe('old');
    versions.delete('b', asRevision(7));
    expect(versions.pastVersions).toBe(2);
    expect(valueFrom('c\0')).toBe('old');
    expect(valueFrom('d\0')).toBeNull();
  });

  it('of a released pin are removed a few with each write, unless other pins need them', () => {
    const versions = new VersionedKeyStore();
    let now = 0;
    const writeAll = (): void => {
      for (let i = 0; i < 100; i += 1) {
        now += 1;
        versions.put(`k${i}`, String(now), asRevision(now));
      }
    };

    writeAll();
    const first = versions.pin(asRevision(now));
    writeAll();
    const second = versions.pin(asRevision(now));
    writeAll();
    expect(versions.pastVersions).toBe(200);
    versions.unpin(first);
    for (let i = 0; i < 20; i += 1) {
      now += 1;
      versions.put('other', '', asRevision(now));
    }

    expect(versions.pastVersions).toBe(100);
    expect(scan(versions, second).map(({ value }) => Number(value))).toEqual(
      Array.from({ length: 100 }, (_, i) => 101 + i).toSorted((a, b) =>
        byBytes(`k${a - 101}`, `k${b - 101}`),
      ),
    );
  });

  it('wait for a running sweep before they cancel another reader', () => {
    const versions = new VersionedKeyStore(50);
    let now = 0;
    const put = (key: string): void => {
      now += 1;
      versions.put(key, '', asRevision(now));
    };

    for (let i = 0; i < 60; i += 1) put(`a${i}`);
    for (let i = 0; i < 10; i += 1) put(`z${i}`);
    versions.pin(asRevision(now));
    for (let i = 0; i < 10; i += 1) put(`z${i}`);
    const young = versions.pin(asRevision(now));
    for (let i = 0; i < 41; i += 1) put(`a${i}`);
    expect(versions.pins).toBe(1);

    // The sweep comes to what only the old reader saw after all that the young one sees.
    put('a41');
    expect([young.lapsed, versions.pastVersions]).toEqual([false, 52]);
    for (let i = 0; i < 10; i += 1) put('new');
    expect([young.lapsed, versions.pastVersions]).toEqual([false, 42]);
  });

  it('cancel the oldest reader at the limit, and other readers only if that is not enough', () => {
    const versions = new VersionedKeyStore(50);
    let now = 0;
    const put = (key: string): void => {
      now += 1;
      versions.put(key, '', asRevision(now));
    };

    for (let i = 0; i < 60; i += 1) put(`k${i}`);
    const old = versions.pin(asRevision(now));
    for (let i = 0; i < 50; i += 1) put(`k${i}`);
    const young = versions.pin(asRevision(now));
    expect([old.lapsed, young.lapsed]).toEqual([false, false]);
    put('k50');
    expect([old.lapsed, young.lapsed]).toEqual([true, false]);
    for (let i = 0; i < 30; i += 1) put('k0');
    expect(young.lapsed).toBe(false);
    expect(versions.pastVersions).toBeLessThan(5);
    for (let i = 0; i < 60; i += 1) put(`k${i}`);
    expect(young.lapsed).toBe(true);
    expect([versions.pins, versions.pastVersions]).toEqual([0, 0]);
  });
});
