import { expect, it } from 'vitest';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';
import { examine } from '../../support/findings.ts';

const MIB = 2 ** 20;
const SMALL = {
  data: 1,
  history: 2,
  log: 3,
  view: 1,
  settings: {},
  limit: 'the memory of this machine',
};

function findShortage({ data, history, log, view, settings, limit }: typeof SMALL) {
  const detail = `n1 uses 220 MiB of 256 MiB, ${limit}`;
  const shortage = {
    kind: 'memory',
    refusesWrites: true,
    detail,
    historyBytes: history * MIB,
    logBytes: log * MIB,
    views: [{ client: 'nightly', revision: 7, heldBytes: view * MIB }],
  } as const;

  const status = { shortage, dataBytes: data * MIB, memoryBytes: 270 * MIB, settings };
  return examine(withNode(fakeClusterStatus(1), 'n1', {}, status)).find(
    ({ kind }) => kind === 'shortage',
  );
}

it('names what holds the memory', () => {
  expect(findShortage({ ...SMALL, data: 10, history: 120, log: 40 })?.evidence).toContain(
    'n1 holds 10 MiB of keys and values, about 120 MiB of history and 40 MiB of log.',
  );
});

it('names a backup or an export only if its view holds much', () => {
  expect(findShortage({ ...SMALL, view: 100 })?.evidence).toContain(
    'A backup or an export (client "nightly", revision 7) holds about 100 MiB of old values on n1.',
  );
  expect(findShortage(SMALL)?.evidence.join()).not.toContain('backup');
});

it.each([
  [{ history: 120, settings: { historyChanges: 400_000 } }, 'remove historyChanges from'],
  [{ log: 120, settings: { snapshotEntries: 1_000_000 } }, 'remove snapshotEntries from'],
  [{ data: 150, settings: { historyChanges: 10 } }, 'delete keys'],
  [{ limit: 'the size of a file (ulimit -f)' }, 'delete keys'],
  [{ data: 100, view: 100 }, 'let that backup or export finish'],
  [{}, 'give n1 more memory'],
])('advises what frees the memory of %j', (held, advice) => {
  const fix = findShortage({ ...SMALL, ...held })?.fix ?? '';
  expect(fix).toContain(advice);
  expect(fix.includes('delete keys')).toBe(advice === 'delete keys');
});
