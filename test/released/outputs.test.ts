/**
 * A failure of a tour means that users' scripts would break. A deliberate break removes its line of
 * outputs/, in the commit that adds its upgrade step to the changelog.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { argvName } from '../../src/commands/command.ts';
import { listAvailableCommands } from '../../src/commands/registry.ts';
import {
  findLostFields,
  listFieldsOf,
  readRecord,
  recordFields,
  recordOf,
} from './output-fields.ts';
import { ALL_LINES, TOURS } from './tours.ts';

/** CONTRIBUTING.md names those of them that print JSON. */
const WITHOUT_TOUR = [
  // These print no JSON.
  ...['complete-line', 'completion', 'guard', 'install-step', 'node', 'reset', 'unpack'],
  // These need etcd, a terminal, a recording or a halted cluster.
  ...['attach', 'debug', 'defragment', 'disarm', 'replay', 'snapshot', 'trust'],
];

/** Only on Linux can commands find the pid of a node that runs inside the test's process. */
const QUICK_TOURS: readonly (keyof typeof TOURS)[] =
  process.platform === 'linux' ? ['embedded', 'operator'] : ['operator'];

// test/process/released-outputs.test.ts runs the other tours.
it.each(QUICK_TOURS)(
  'keeps the released fields of the tour %s',
  async (name) => {
    const released = readRecord(recordOf(name));

    expect(released.length).toBeGreaterThan(100);
    expect(await findLostFields(released, TOURS[name])).toEqual([]);
  },
  180_000,
);

it('has a line for every command', () => {
  const missing = listAvailableCommands('argv', null)
    .map(argvName)
    .filter((name) => !ALL_LINES.some((line) => `${line} `.startsWith(`${name} `)));

  expect(missing.toSorted()).toEqual(WITHOUT_TOUR.toSorted());
});

it('notices a lost field, type or fixed value, but not a field that comes and goes', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'raftkv-outputs-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'tour.txt');
  let runs = 0;
  const printing = (fields: object) => async () =>
    listFieldsOf('get ', { ...fields, ...(++runs % 2 === 0 && { rare: 1 }) });
  const findLost = (fields: object) => findLostFields(readRecord(file), printing(fields));

  await recordFields(file, printing({ count: 1, kvs: [{ type: 'put' }], lease: null }));

  expect(await findLost({ count: 2, kvs: [{ type: 'put' }], lease: 7, more: true })).toEqual([]);
  expect(await findLost({ count: '1', kvs: [{ type: 'PUT' }] })).toEqual([
    'get .count: number',
    'get .kvs[].type = "put"',
    'get .lease',
  ]);
});
