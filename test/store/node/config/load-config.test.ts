import { execSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  copyFileSync,
  mkdtempSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { loadNodeConfig, NodeConfigError } from '../../../../src/store/node/config/load-config.ts';
import { needsRoot } from '../../../support/programs.ts';

let folder = '';
const tokenOf = (role: string): string => role.padEnd(40, '-');
const variable = (name: string): string => `\${${name}}`;

const config = {
  id: 'n1',
  clusterId: '0'.repeat(32),
  clusterName: 'test',
  listen: { host: '127.0.0.1', port: 7001 },
  members: [{ id: 'n1', url: 'ws://127.0.0.1:7001/' }],
  dataDir: 'data',
  tokens: { client: 'client.token', admin: 'admin.token', peer: 'peer.token' },
  faults: { enabled: false, planFile: null },
};

function write(value: unknown): string {
  const file = join(folder, 'node.json');
  writeFileSync(file, typeof value === 'string' ? value : JSON.stringify(value));
  return file;
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "raftkv's config-"));
  for (const role of ['client', 'admin', 'peer']) {
    writeFileSync(join(folder, `${role}.token`), `${tokenOf(role)}\n`, { mode: 0o600 });
  }
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

describe('loadConfig', () => {
  it('reads the file and the secrets it names, relative to itself', async () => {
    const loaded = await loadNodeConfig(write(config));
    expect(loaded.dataDir).toBe(join(folder, 'data'));
    expect(loaded.tokens).toEqual({
      client: tokenOf('client'),
      admin: tokenOf('admin'),
      peer: tokenOf('peer'),
    });
  });

  it('takes names, addresses and paths from the environment', async () => {
    const file = write({
      ...config,
      id: variable('NAME'),
      listen: { host: '127.0.0.1', port: variable('PORT') },
      members: [{ id: variable('NAME'), url: `ws://127.0.0.1:${variable('PORT')}/` }],
      dataDir: `${variable('STATE')}/data`,
    });

    expect(
      await loadNodeConfig(file, { env: { NAME: '7', PORT: '7005', STATE: '/var/lib/a"b' } }),
    ).toMatchObject({
      config: {
        id: '7',
        listen: { port: 7005 },
        members: [{ id: '7', url: 'ws://127.0.0.1:7005/' }],
      },
      dataDir: '/var/lib/a"b/data',
    });

    await expect(loadNodeConfig(file, { env: { PORT: '7005', STATE: '' } })).rejects.toThrow(
      /not set or empty: NAME, STATE$/,
    );
  });

  it.each([
    ['no JSON', '{'],
    ['an unknown member', { ...config, surprise: 1 }],
    ['a port that is none', { ...config, listen: { host: '127.0.0.1', port: 70_000 } }],
    [
      'a url that is not for WebSockets',
      { ...config, members: [{ id: 'n1', url: 'http://127.0.0.1:7001/' }] },
    ],
    ['a node outside its own cluster', { ...config, id: 'n2' }],
    ['no members', { ...config, members: [] }],
  ])('refuses %s with a ConfigError that names the file', async (_what, value) => {
    const file = write(value);
    await expect(loadNodeConfig(file)).rejects.toThrow(NodeConfigError);
    await expect(loadNodeConfig(file)).rejects.toThrow(file);
  });

  it('refuses a secret that others may read, and says how to mend it', async () => {
    chmodSync(join(folder, 'admin.token'), 0o644);
    await expect(loadNodeConfig(write(config))).rejects.toThrow('chmod 600');
  });

  it("refuses another user's secret for a node, but not for a command", needsRoot(), async () => {
    chownSync(join(folder, 'admin.token'), 54_321, 54_321);
    await expect(loadNodeConfig(write(config))).rejects.toThrow('belongs to another user');
    expect((await loadNodeConfig(write(config), { anyOwner: true })).tokens.admin).toBe(
      tokenOf('admin'),
    );
  });

  it('refuses several such secrets at once, with a command that a shell can run', async () => {
    for (const name of ['client.token', 'peer.token']) chmodSync(join(folder, name), 0o644);
    const failure = await loadNodeConfig(write(config)).catch(String);
    // `doctor` puts the message into a sentence, so the end of the command must be marked.
    execSync(/`(chmod .*)`/.exec(String(failure))?.[1] ?? expect.fail(String(failure)));
    expect((await loadNodeConfig(write(config))).tokens.peer).toBe(tokenOf('peer'));
  });

  it('names all mistakes at once, those in the files it names included', async () => {
    writeFileSync(join(folder, 'client.token'), 'short');
    rmSync(join(folder, 'peer.token'));
    const { dataDir: _, ...rest } = config;
    const file = write({ ...rest, listen: { host: '127.0.0.1', port: '7001' }, surprise: 1 });
    const message = await loadNodeConfig(file).then(String, (error: Error) => error.message);
    for (const part of [
      'listen.port: ',
      'dataDir: is missing',
      'surprise',
      'client.token line 1 holds no token',
      'peer.token: ENOENT',
    ]) {
      expect(message).toContain(part);
    }
  });

  it('refuses to listen for other machines without certificates, and members that are there twice', async () => {
    const [member] = config.members;
    const file = write({
      ...config,
      listen: { host: '0.0.0.0', port: 7001 },
      members: [member, member],
    });
    await expect(loadNodeConfig(file)).rejects.toThrow(
      /n1 is listed twice; tls: .*raftkv-tui init/,
    );
  });

  it('refuses a certificate with the key of another', async () => {
    const pem = (name: string): string => join(import.meta.dirname, '../../net/fixtures', name);
    copyFileSync(pem('n2.key.pem'), join(folder, 'node.key'));
    chmodSync(join(folder, 'node.key'), 0o600);
    const tls = { certFile: pem('n1.pem'), keyFile: 'node.key', caFile: pem('ca.pem') };
    await expect(loadNodeConfig(write({ ...config, tls }))).rejects.toThrow(
      /node\.key is not the key of .*n1\.pem/,
    );
    copyFileSync(pem('n1.key.pem'), join(folder, 'node.key'));
    chmodSync(join(folder, 'node.key'), 0o600);
    expect((await loadNodeConfig(write({ ...config, tls }))).tls?.key).toContain('PRIVATE KEY');
  });

  it('needs no word about faults', async () => {
    const { faults: _, ...rest } = config;
    const { planFile, operationLog } = await loadNodeConfig(write(rest));
    expect({ planFile, operationLog }).toEqual({ planFile: null, operationLog: null });
  });

  // The bug: an empty token was accepted, and any client could connect.
  it.each([
    ['empty', ''],
    ['short', 'x'.repeat(31)],
    ['not for a header', `${'x'.repeat(40)}\u0007`],
  ])('refuses a token that is %s, for it would let anybody in', async (_what, token) => {
    writeFileSync(join(folder, 'admin.token'), token);
    await expect(loadNodeConfig(write(config))).rejects.toThrow('holds no token');
  });

  it('advises the token of the other members for an empty file, since they would refuse a new one', async () => {
    writeFileSync(join(folder, 'peer.token'), '');
    await expect(loadNodeConfig(write(config))).rejects.toThrow(
      /peer\.token is empty.*copy that file from another member/,
    );
  });

  // The bug: with one token for two roles, a client's token also gave an administrator's rights.
  it('refuses one token for two roles', async () => {
    writeFileSync(join(folder, 'admin.token'), tokenOf('client'));
    await expect(loadNodeConfig(write(config))).rejects.toThrow('must differ');
  });

  it('takes a secret that is a link or open to its group, with a warning', async () => {
    renameSync(join(folder, 'peer.token'), join(folder, 'elsewhere'));
    symlinkSync('elsewhere', join(folder, 'peer.token'));
    chmodSync(join(folder, 'admin.token'), 0o640);
    const { tokens, warnings } = await loadNodeConfig(write(config));
    expect(tokens.peer).toBe(tokenOf('peer'));
    expect(warnings).toEqual([
      `the secret ${join(folder, 'admin.token')} is open to its group`,
      `the secret ${join(folder, 'peer.token')} is a link`,
    ]);
  });
});
