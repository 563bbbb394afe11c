import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { parseLimitedTokens } from '../../../src/store/node/config/access-tokens.ts';
import { fingerprintTokens } from '../../../src/store/node/config/fingerprints.ts';
import { loadNodeConfig } from '../../../src/store/node/config/load-config.ts';
import { cli } from '../../cli/fake-io.ts';

let dir = '';
const token = (...args: string[]) => cli(['token', ...args, '--cluster', dir]);

beforeEach(async () => {
  dir = join(mkdtempSync(join(tmpdir(), 'raftkv-token-')), 'kv');
  await cli(['init', '--for', 'kubernetes', '--nodes', '1', '--out', dir]);
});
afterEach(() => rmSync(join(dir, '..'), { recursive: true }));

/** Returns the added tokens that the node would accept after `sync`. */
async function sync() {
  expect((await cli(['sync', '--offline', '--cluster', dir])).out).toContain(
    'without asking the nodes',
  );
  return (await loadNodeConfig(join(dir, 'kv-0', 'node.json'))).accessTokens.filter(
    ({ name, role }) => name !== role,
  );
}

it('adds, lists and removes tokens, which reach the nodes with sync', async () => {
  const added = (await token('add', 'billing', '--write', 'a "b"\n/', '--read-all')).out.trim();
  await token('add', 'full');
  const rules = [
    { right: 'write', prefix: 'a "b"\n/' },
    { right: 'read', prefix: '' },
  ];

  expect(await sync()).toMatchObject([
    { name: 'full' },
    { name: 'billing', token: added, limits: { rules } },
  ]);

  expect(readFileSync(join(dir, 'client.token'), 'utf8')).not.toContain(added);
  expect(readFileSync(join(dir, 'kustomization.yaml'), 'utf8')).toContain('- limited.token');
  const fingerprint = expect.stringMatching(/^\w{12}$/);
  expect(JSON.parse((await token('ls', '--json')).out).tokens).toContainEqual({
    name: 'billing',
    role: 'client',
    fingerprint,
    rules,
  });

  for (const name of ['billing', 'full']) await token('remove', name);
  expect(await sync()).toEqual([]);
});

it('says that a reader may read all keys, and how to sync before the first start', async () => {
  const { err } = await token('add', 'billing', '--read-all');
  expect(err).toContain('which may read all keys');
  expect(err).toContain('--offline');
  expect((await token('ls')).out).toContain('read all keys');
});

it('writes a line that grants no other keys wherever it is cut', async () => {
  await token('add', 'billing', '--write', 'svc/billing/', '--read', 'config/');
  const text = readFileSync(join(dir, 'limited.token'), 'utf8');
  const granted = [...text].flatMap((_, length) => {
    try {
      return parseLimitedTokens(text.slice(0, length)).flatMap(({ limits }) => limits?.rules ?? []);
    } catch {
      return [];
    }
  });
  expect([...new Set(granted.map(({ prefix }) => prefix))]).toEqual(['svc/billing/', 'config/']);
});

it.each(['write svc/billing/ read config/', 'write "svc/billing/" read "config/"'])(
  'gives %s the fingerprint of 0.7.0',
  (rules) => {
    const tokens = parseLimitedTokens(`${'a'.repeat(43)} ${'b'.repeat(43)} billing ${rules}`);
    expect(fingerprintTokens(tokens)).toMatchObject([{ fingerprint: '9618321378e4' }]);
  },
);

it('revokes the tokens of a deleted file', async () => {
  await token('add', 'billing', '--read', 'a/');
  expect(await sync()).toHaveLength(1);
  rmSync(join(dir, 'limited.token'));
  expect(await sync()).toEqual([]);
});

it("refuses a name that is taken, rules for an admin, and the removal of the nodes' own token", async () => {
  expect((await token('add', 'admin')).err).toContain('already a token "admin"');
  expect((await token('add', 'ann', '--role', 'admin', '--read', 'a/')).err).toContain(
    'only a client token can have rules',
  );
  expect((await token('remove', 'client')).err).toContain(
    'Nodes and commands log in with "client"',
  );
});
