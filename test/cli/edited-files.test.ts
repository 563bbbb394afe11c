/** Files that people edit mean the same, however an editor saves them. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  readUserSettings,
  userConfigDir,
  userSettingsPath,
} from '../../src/commands/terminal/settings-file.ts';
import { createMachineFolders } from '../../src/hosting/deploy/machine-folders.ts';
import { parseMachineAddresses } from '../../src/hosting/system/machine-address.ts';
import { readPrivateFile } from '../../src/hosting/system/private-files.ts';
import { loadNodeConfig } from '../../src/store/node/config/load-config.ts';
import { fakeCluster } from '../commands/fake-cluster.ts';
import { cli } from './fake-io.ts';

let dir = '';
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-edited-'));
});
afterEach(() => rmSync(dir, { recursive: true }));

describe.each<[string, (text: string) => string | Buffer]>([
  ['a byte-order mark and CR', (text) => `\ufeff${text.replaceAll('\n', '\r')}`],
  ['UTF-16 and CRLF', (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')],
  ['trailing spaces', (text) => text.replaceAll('\n', ' \t\u00a0\n')],
])('with %s', (_, save) => {
  it('a node reads its configuration, tokens and certificates', async () => {
    await createMachineFolders({
      out: join(dir, 'prod'),
      machines: parseMachineAddresses(['n1=127.0.0.1:7000']),
    });

    const path = (name: string): string => join(dir, 'prod', 'n1', name);
    const before = await loadNodeConfig(path('node.json'));
    const tokens = `# the team\n${before.tokens.client}\n`;
    writeFileSync(path('client.token'), save(tokens));
    for (const name of ['node.json', 'node.crt', 'node.key']) {
      writeFileSync(path(name), save(readFileSync(path(name), 'utf8')));
    }

    expect(await loadNodeConfig(path('node.json'))).toEqual({
      ...before,
      credentialFiles: expect.any(Map),
    });

    expect(await readPrivateFile(path('client.token'), 1_000)).toBe(tokens);
  });

  it('preferences are read and changed', async () => {
    const env = { XDG_CONFIG_HOME: dir };
    mkdirSync(userConfigDir(env));
    writeFileSync(userSettingsPath(env), save('{\n"cluster": "prod"\n}\n'));
    expect(readUserSettings(env).cluster).toBe('prod');
    expect(await cli(['config', 'set', 'ascii', 'true'], { env })).toMatchObject({ exit: 0 });
    expect(readUserSettings(env)).toMatchObject({ cluster: 'prod', ascii: true });
  });

  it('the mistake of a scenario is found in its line', async () => {
    writeFileSync(join(dir, 'a.txt'), save('# a comment\n\nnonsense\n'));
    expect((await cli(['scenario', join(dir, 'a.txt')])).err).toContain('a.txt:3:');
  });
});

describe('in Windows-1252', () => {
  it('a scenario is refused, and --update leaves it as it is', async () => {
    const file = join(dir, 'names.txt');
    const bytes = Buffer.from('cluster 3\nput Müller 1\nget Müller\n----\n', 'latin1');
    writeFileSync(file, bytes);
    const { exit, err } = await cli(['scenario', file, '--update']);
    expect([exit, err]).toEqual([2, expect.stringContaining('names.txt: line 2 is not UTF-8')]);
    expect(readFileSync(file)).toEqual(bytes);
  });

  it('a node takes comments in its credentials, but refuses its configuration', async () => {
    const machines = parseMachineAddresses(['n1=127.0.0.1:7000']);
    await createMachineFolders({ out: join(dir, 'prod'), machines });
    const path = (name: string): string => join(dir, 'prod', 'n1', name);
    const { tokens } = await loadNodeConfig(path('node.json'));
    for (const name of ['ca.crt', 'node.crt', 'node.key', 'client.token']) {
      writeFileSync(path(name), `# Zürich\n${readFileSync(path(name), 'utf8')}`, 'latin1');
    }
    expect(await loadNodeConfig(path('node.json'))).toMatchObject({ tokens });

    writeFileSync(path('node.json'), '{\n"dataDir": "Zürich"}', 'latin1');
    await expect(loadNodeConfig(path('node.json'))).rejects.toThrow(
      'node.json: line 2 is not UTF-8',
    );
  });
});

it('runs a script in UTF-16, but stores a value with its byte-order mark', async () => {
  const cluster = fakeCluster();
  await cli(['sh'], { cluster, input: Buffer.from('\ufeffput a ü\r\n', 'utf16le') });
  await cli(['put', 'b', '-'], { cluster, input: '\ufeffü\r\n' });
  expect([...cluster.store.values()].map(({ value }) => value)).toEqual(['ü', '\ufeffü\r\n']);
});

it('runs scripts that were joined, each with its byte-order mark', async () => {
  const cluster = fakeCluster();
  const { exit } = await cli(['sh'], { cluster, input: '\ufeffput a 1\n\ufeffput b 2\n' });
  expect([exit, cluster.store.size]).toEqual([0, 2]);
});

it.each([
  ['txn', 'a line of standard input has more than', () => 'x'.repeat(7_000_000)],
  ['sh', 'a line of standard input has more than', () => `put a ${'x'.repeat(7_000_000)}\n`],
  ['txn', 'more than 384 statements', () => `\n${'put a 1\n'.repeat(1_000)}`],
])('%s stops reading: %s', async (command, cause, input) => {
  const cluster = fakeCluster();
  expect(await cli([command], { cluster, input: input() })).toMatchObject({
    exit: 2,
    err: expect.stringContaining(cause),
  });
  expect(cluster.store.size).toBe(0);
});
