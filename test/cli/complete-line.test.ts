import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { FAULT_SPECS, flagsOf, TOP_LEVEL_SPECS } from '../../src/cli/argv-position.ts';
import { VALUE_SOURCES } from '../../src/cli/completion-values.ts';
import { argvName } from '../../src/commands/command.ts';
import { createStoppedClusters } from './completion-home.ts';
import { cli } from './fake-io.ts';

const SPECS = [...TOP_LEVEL_SPECS, ...FAULT_SPECS];
let home = '';

beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), 'raftkv-completion-'));
  await createStoppedClusters(home);
});
afterAll(() => rm(home, { recursive: true, force: true }));

async function complete(line: string): Promise<readonly string[]> {
  const { out, err, exit } = await cli(['complete-line', '--', `raftkv-tui ${line}`], {
    env: { RAFTKV_HOME: home },
  });
  expect({ err, exit }).toEqual({ err: '', exit: 0 });
  return out.match(/^[^\t\n]+/gm) ?? [];
}

it.each([
  ['--cluster demo stat', 'status'],
  ['--cluster=demo --json fault ki', 'kill'],
  ['-w json put --tt', '--ttl'],
  ['status --cluster ', 'default demo'],
  ['status --cluster=dem', '--cluster=demo'],
  ['status --cluster ./', ':files'],
  ['status --home no-such-folder --cluster ', ':files'],
  ['attach de', 'default demo'],
  ['fault kill n', 'n1 n2'],
  ['fault kill --cluster "demo" n', 'n1 n7'],
  ['fault kill --cluster none n', ''],
  ['fault kill n1,!lea', 'n1,!leader'],
  ['fault partition n1 / n', 'n1 n2'],
  ['transfer --url ws://elsewhere n', ''],
  ['member rem', 'remove'],
  ['member remove ', 'n1 n2'],
  ['member add ', ''],
  ['backup file --from ', 'n1 n2'],
  ['learn s', 'split-vote stale-read skip-list'],
  ['debug try-f', 'try-figure-8'],
  ['scenario figure-8 l', expect.stringContaining('ls')],
  ['scenario my-own', ':files'],
  ['get k --consistency l', 'linearizable lease'],
  ['get k -w ', 'simple table json'],
  ['get ', ''],
  ['put k -- --', ''],
  ['import ', ':files'],
  ['node --config ', ':files'],
  ['torture --faults kill,net', 'kill,network'],
  ['torture --procedures resto', 'restore'],
  ['config th', 'theme'],
  ['config set theme m', 'mono'],
  ['config unset keys.undo-', 'keys.undo-key-change'],
  ['config cluster ', 'default demo'],
  ['completion ', 'bash zsh fish'],
  ['help inst', 'install'],
  ['help fault ki', 'kill'],
  ['bogus ', ''],
])('completes "%s"', async (line, words) => {
  expect((await complete(line)).join(' ')).toEqual(words);
});

it('offers every visible command, and no hidden one', async () => {
  const faults = (await complete('fault ')).map((name) => `fault ${name}`);
  expect(new Set([...(await complete('')), ...faults])).toEqual(
    new Set([...SPECS.map(argvName), 'fault', 'help']),
  );
  expect(await complete('gua')).toEqual([]);
});

it('has sources only for parameters and flags that exist', () => {
  const slots = SPECS.flatMap((spec) => [
    ...spec.params.map(({ name }) => `${spec.name} ${name}`),
    ...flagsOf(spec).map(({ name }) => `${spec.name} --${name}`),
  ]);
  expect(slots).toEqual(expect.arrayContaining([...VALUE_SOURCES.keys()]));
});
