import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { asRevision, asWallClockTime } from '../../../src/base/brand.ts';
import { bytesToText, textToBytes } from '../../../src/base/byte-text.ts';
import { kvKeySchema } from '../../../src/base/field-schemas.ts';
import { splitCommandLine } from '../../../src/base/text/command-line-words.ts';
import { quoteConsoleShellWord } from '../../../src/base/text/quote.ts';
import { findKeyProblem, sortKeys } from '../../../src/protocol/keys/key-order.ts';
import { rangeQueryOf } from '../../../src/protocol/keys/key-range.ts';
import { decodeKvCommand, encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { createSnapshotChunkSource, SnapshotRestorer } from '../../../src/store/kv/snapshot.ts';
import { SnapshotSummarizer } from '../../../src/store/kv/snapshot-summarizer.ts';
import { endWithTextKey } from '../../../src/store/net/api/text-pages.ts';
import {
  BackupEncoder,
  BackupVerifier,
} from '../../../src/store/storage/snapshots/backup-format.ts';
import { ALL_KEYS, AppliedStore } from '../../support/applied-store.ts';
import { searchSize } from '../../support/search-size.ts';

// The second half of U+1F4A9 is the same unit as the escape of the byte A9.
const part = fc.constantFrom(
  '00',
  '61',
  '7f',
  '80',
  'a9',
  'c3',
  'c3a9',
  'c2bf',
  'efbfbd',
  'f09f',
  'f09f92a9',
  'f09f9880',
  'ff',
);
const key = fc
  .tuple(fc.constantFrom('', 'ab', 'x'.repeat(33)), fc.array(part, { minLength: 1, maxLength: 3 }))
  .map(([head, parts]) => head + bytesToText(Buffer.from(parts.join(''), 'hex')));
const keys = fc.uniqueArray(key, { minLength: 60, maxLength: 120 });
const hexOf = (text: string): string => textToBytes(text).toString('hex');
const inByteOrder = (all: readonly string[]): string[] =>
  all.toSorted((a, b) => textToBytes(a).compare(textToBytes(b)));

function storeWith(all: readonly string[]): AppliedStore {
  const store = new AppliedStore();
  store.put(all, 'v');
  return store;
}

it('keeps keys in the order of their bytes, through deletes, snapshots and the history', async () => {
  await fc.assert(
    fc.property(keys, key, (all, prefix) => {
      expect(sortKeys(all)).toEqual(inByteOrder(all));
      const store = storeWith(all);
      for (const key of all.slice(0, 20)) store.apply({ type: 'delete', key, request: null });
      store.restart();
      store.put(all.slice(10, 30), 'w');
      const { machine } = store;
      const left = inByteOrder(all.slice(10));
      expect(machine.range(ALL_KEYS).kvs.map(({ key }) => key)).toEqual(left);
      expect(machine.rangeAt(ALL_KEYS, asRevision(1)).kvs.map(({ key }) => key)).toEqual(
        inByteOrder(all),
      );

      expect(machine.range({ ...ALL_KEYS, prefix }).count).toBe(
        left.filter((it) => hexOf(it).startsWith(hexOf(prefix))).length,
      );

      expect(machine.hash()).toBe(machine.recomputedHash());
    }),
    { numRuns: searchSize(500, 100) },
  );
});

it('writes any key as well-formed text, in the log and in the shell', async () => {
  await fc.assert(
    fc.property(key, (key) => {
      const command = { type: 'put', key, value: 'ÿ\u{1f4a9}', request: null } as const;
      expect(decodeKvCommand(encodeKvCommand(command).toWellFormed())).toEqual(command);
      expect(splitCommandLine(quoteConsoleShellWord(key).toWellFormed())[0]?.text).toBe(key);
    }),
  );
  expect(encodeKvCommand({ type: 'delete', key: '\udcffa\udcfe', request: null })).toBe(
    'x 2 8 1 d 0 0 0 ÿaþ',
  );
});

it.each([
  'x 0 d 0 0 0 k',
  'x 1 8 d 0 0 0 k',
  'x 1 9 d 0 0 0 ÿ',
  'x 2 8 0 d 0 0 0 Ã©',
  'x 99999999999 ',
])('cannot read %j', (entry) => {
  expect(decodeKvCommand(entry)).toBeNull();
});

it('accepts one spelling of each key, and counts its bytes', () => {
  const candidates = [
    '\udcff'.repeat(1_024),
    `é${'\udcff'.repeat(1_023)}`,
    '\udcc3\udca9',
    '\udc7f',
  ];

  expect(candidates.map((it) => kvKeySchema.safeParse(it).success)).toEqual([
    true,
    false,
    false,
    false,
  ]);

  expect(candidates.map((it) => findKeyProblem(it) === null)).toEqual([true, false, false, false]);
});

it('hashes each byte of a key', () => {
  const one = storeWith(['\udcfe']).machine;
  const other = storeWith(['\udcff']).machine;
  expect(one.hash()).not.toBe(other.hash());
  using source = createSnapshotChunkSource(one, 1_000);
  const summarizer = new SnapshotSummarizer();
  summarizer.add(source.next() ?? expect.unreachable());
  expect(summarizer.finish().stateHash).toBe(one.hash());
});

it('restores a backup, which has no record of binary keys', () => {
  const kvs = storeWith(['\udc80', 'é', '\udcff'])
    .machine.range(ALL_KEYS)
    .kvs.map((kv) => ({ ...kv, value: 'v' }));

  const encoder = new BackupEncoder(asRevision(1), asWallClockTime(1));
  const restorer = new SnapshotRestorer();
  const verifier = new BackupVerifier((chunk) => restorer.add(chunk));
  verifier.push(Buffer.concat([encoder.begin(), encoder.add(kvs), encoder.end().bytes]));
  const machine = restorer.finish({ keys: 3, sessions: 0, hash: verifier.end().stateHash });
  expect([machine.range(ALL_KEYS).kvs, machine.usesBinaryKeys, machine.hash()]).toEqual([
    kvs,
    true,
    machine.recomputedHash(),
  ]);
});

/** Lists keys as a client that can send only text, until the end or an error. */
function listWithTextBounds(
  { machine }: AppliedStore,
  limit: number,
  reverse: boolean,
): { listed: string[]; error?: unknown } {
  const listed: string[] = [];
  for (let bound = {}; ;) {
    const page = machine.range(rangeQueryOf({ ...bound, limit, reverse }));
    try {
      const { kvs, more } = endWithTextKey(page as never);
      listed.push(...kvs.map(({ key }) => key));
      if (!more) return { listed };
    } catch (error) {
      return { listed, error };
    }
    const last = listed.at(-1) ?? '';
    expect(last.isWellFormed()).toBe(true);
    bound = reverse ? { end: last } : { start: `${last}\0` };
  }
}

it('gives older clients every key, or an error where binary keys fill a page that is not the last', async () => {
  await fc.assert(
    fc.property(keys, fc.integer({ min: 1, max: 40 }), fc.boolean(), (all, limit, reverse) => {
      const { listed, error } = listWithTextBounds(storeWith(all), limit, reverse);
      const sorted = reverse ? inByteOrder(all).reverse() : inByteOrder(all);
      const rest = sorted.slice(listed.length);
      expect(listed).toEqual(sorted.slice(0, listed.length));
      if (error === undefined) return void expect(rest).toEqual([]);
      expect(error).toMatchObject({ kind: 'UPGRADE_NEEDED' });
      expect(rest.length).toBeGreaterThan(limit);
      expect(rest.slice(0, limit).filter((it) => it.isWellFormed())).toEqual([]);
    }),
  );
});
