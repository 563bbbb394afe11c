import { expect, it } from 'vitest';
import { asLogIndex, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import { addLogRowFacts } from '../../../src/cluster/status/add-facts.ts';
import { labelEntry } from '../../../src/console/widgets/log-label.ts';
import { describeBatch } from '../../../src/store/kv/command-description.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { EtcdStep, KvCommand } from '../../../src/store/kv/commands.ts';
import { formatRaftLogRow } from '../../../src/store/replica/log-row.ts';
import { withCommands } from '../../support/logged-commands.ts';

const label = (text: string): string => labelEntry(withCommands({ kind: 'command', text }));
const batch = (...puts: readonly (readonly [string, string])[]): string =>
  label(
    describeBatch(
      puts.map(([key, value]) => ({ type: 'put', key, value, request: null })),
      120,
    ),
  );

it("begins a batch with a key and its value, and prefers the user's write", () => {
  expect(batch(['a', '1'], ['b', '2'], ['c', '3'])).toBe('a=1 +2 writes');
  expect(batch(['traffic/1fce/k1', '#418'], ['color', 'red'])).toBe('color=red +1 write');
  expect(batch(['a', 'x'.repeat(200)], ['b', '2'])).toMatch(/^a="x+.* \+1 write$/);
});

it.each([
  [
    '3 writes: put traffic/1fce/k1 "#418" with lease 7, put traffic/1fce/k2 "#419" with lease 7, put traf…',
    'k1=#418 +2 writes',
  ],
  ['2 writes: delete a, delete b', 'delete a +1 write'],
  ['put name "Ann Lee"', 'name="Ann Lee"'],
  ['put photo (900 bytes)', 'photo=(900 bytes)'],
  ['put a=b "c"', 'put a=b "c"'],
])('shortens %s', (text, expected) => expect(label(text)).toBe(expected));

const KEYS = ['k1', 'k2', 'k3', 'k4', 'k5', 'k6', 'k7', 'k8'];
const compares = KEYS.map(
  (key) => ({ key, target: 'version', result: 'equal', operand: 1 }) as const,
);
const deletes = KEYS.map((key): EtcdStep => ({ type: 'delete', start: key, end: `${key}\0` }));
const put: EtcdStep = { type: 'put', key: 'x', value: '1', lease: null };
const transaction = (
  success: readonly EtcdStep[],
  failure: readonly EtcdStep[] = [],
): KvCommand => ({
  type: 'etcd-transaction',
  compares,
  success,
  failure,
  request: null,
});

it.each<[string, KvCommand]>([
  ['txn del k1 +7 writes', transaction(deletes)],
  ['txn x=(1 bytes)', transaction([{ ...put, value: '\udcff' }])],
  [`txn x="${'v'.repeat(33)}`, transaction([{ ...put, value: 'v'.repeat(200) }])],
  ['txn x=1', transaction([], [put])],
  [
    'txn x=1 +8 writes',
    transaction([{ type: 'nested', compares, success: [put], failure: [] }, ...deletes]),
  ],
  ['cas x=2', { type: 'cas', key: 'x', expect: '1', value: '2', request: null }],
])('shows a conditional command by what it writes: %s', (expected, command) => {
  const entry = {
    index: asLogIndex(1),
    term: asTerm(1),
    time: asWallClockTime(1),
    data: encodeKvCommand(command),
  };
  const row = formatRaftLogRow({ ...entry, kind: 'command' });
  expect(labelEntry(row).slice(0, 40)).toBe(expected);

  const ofLastRelease = row.commands?.map(({ firstWriteFields, ...command }) => command);
  expect(labelEntry(addLogRowFacts({ ...row, commands: ofLastRelease })).slice(0, 40)).toBe(
    expected,
  );
});
