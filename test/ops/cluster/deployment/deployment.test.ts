/** What `init` writes for each platform, and how updates of the folder keep it current. Real nodes run it in test/process. */

import { spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { planFolderUpdate } from '../../../../src/ops/cluster/files/folder-update.ts';
import { readConnectionConfig } from '../../../../src/ops/cluster/files/operator-folder.ts';
import { runCommand } from '../../../process/run-command.ts';
import { needs } from '../../../support/programs.ts';

let root = '';
const at = (path: string): string => join(root, 'kv', path);
const text = (path: string): string => readFileSync(at(path), 'utf8');
const cli = (line: string, ...more: string[]) => runCommand([...line.split(' '), ...more], { XDG_CONFIG_HOME: root });
const init = (flags: string) => cli(`init ${flags} --out`, at(''));
const namesOf = (id: string): string => new X509Certificate(text(`${id}/node.crt`)).subjectAltName ?? '';

/** Updates the folder as a member change does. Each member is `id=host:port`. */
async function changeMembers(...addresses: readonly string[]): Promise<void> {
  const members = addresses.map((each) => each.split('=')).map(([id = '', address]) => ({ id, url: `wss://${address}/` }));
  await (await planFolderUpdate(at(''), { ...(await readConnectionConfig(at(''))), members }, {})).write();
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'raftkv-deployment-'));
});
afterEach(() => rmSync(root, { recursive: true }));

it('puts the names of a load balancer into every certificate, also those of later members', async () => {
  await init('--node n1=host1:7000 --host-name KV.example.org --host-name 2001:db8::0:1');
  expect(await cli('renew --host-name 10.0.0.9 --cluster', at(''))).toMatchObject({ exit: 0 });
  await changeMembers('n1=host1:7000', 'n2=host2:7000');
  for (const id of ['n1', 'n2']) {
    expect(namesOf(id)).toContain('DNS:kv.example.org, IP Address:2001:DB8:0:0:0:0:0:1, IP Address:10.0.0.9');
    expect(JSON.parse(text(`${id}/node.json`)).hostNames).toEqual(['kv.example.org', '[2001:db8::1]', '10.0.0.9']);
  }
});

it.each([
  ['--node n1=a:1 --node n2=b:1 --host-name n2', 'n2 is the name of another member'],
  ['--node n1=a:1 --host-name lb:7000', '--host-name cannot be'],
  ['--for systemd', 'needs a --node'],
  ['--for systemd --node n1=a:1 --image a', '--image needs'],
  ['--for compose --namespace a', '--namespace needs'],
  ['--for compose --node n1=127.0.0.1:7000', 'a host name of its own'],
  ['--for compose --node n1=a:1 --node n2=a:2', 'a host name of its own'],
  ['--for kubernetes --node n1=a:1', 'with --nodes 1'],
  ['--for kubernetes --name My_Store', 'cannot name a StatefulSet'],
])('refuses init %s, and writes nothing', async (flags, reason) => {
  expect((await init(flags)).err).toContain(reason);
  expect(existsSync(at(''))).toBe(false);
});

it("gives a new member a unit and the service's data folder, and keeps an edited unit", async () => {
  await init('--for systemd --node n1=host1:7000');
  appendFileSync(at('n1/raftkv.service'), '# edited\n');
  await changeMembers('n1=host1:7000', 'n2=host2:7000');
  expect(text('n1/raftkv.service')).toBe(`${text('n2/raftkv.service')}# edited\n`);
  expect(text('n2/raftkv.service')).toContain(`\nExecStart=${process.execPath} `);
  expect(JSON.parse(text('n2/node.json')).dataDir).toBe('/var/lib/raftkv/data');
});

it('writes a unit that systemd accepts', needs('systemd-analyze'), async () => {
  await init('--for systemd --node n1=host1:7000');
  const { status, stderr } = spawnSync('systemd-analyze', ['verify', at('n1/raftkv.service')], { encoding: 'utf8' });
  // It also reports on the machine's own units.
  const complaints = stderr.split('\n').filter((line) => line.includes('raftkv'));
  expect({ status, complaints }).toEqual({ status: 0, complaints: [] });
});

it('keeps the services of Compose in step with the members', async () => {
  await init('--for compose --nodes 2 --image mine:1');
  await changeMembers('n2=n2:7002', 'n3=n3:7003');
  expect(text('compose.yaml').match(/^ {2}"n\d":/gm)).toEqual(['  "n2":', '  "n3":']);
  expect(text('.env')).toContain('RAFTKV_IMAGE=mine:1\n');
});

it('keeps the StatefulSet in step with the members, and refuses members that it cannot run', async () => {
  const pods = (...numbers: number[]): string[] => numbers.map((number) => `kv-${number}=kv-${number}.kv-peers.shop.svc:7000`);
  await init('--for kubernetes --namespace shop --image mine:1');
  await changeMembers(...pods(1, 2, 3, 4));
  expect(text('kustomization.yaml')).toMatch(/replicas: 4\s+ordinals:\s+start: 1\n/);
  expect(text('kubernetes.yaml')).toContain('image: "mine:1"');
  expect(namesOf('kv-4')).toContain('DNS:kv.shop.svc.cluster.local');
  await expect(changeMembers(...pods(1, 3, 4))).rejects.toThrow(`${pods(2)} would be missing`);
  await expect(changeMembers(...pods(1, 2, 3, 4), 'n9=host9:7000')).rejects.toThrow(`${pods(5)} would be missing`);
});

it('asks for a restart only if the values in node.json differ', async () => {
  await init('--for systemd --node n1=host1:7000 --host-name kv');
  const config = JSON.parse(text('n1/node.json'));
  const comparison = text('n1/install.sh')
    .match(/^is_changed=false\n(.*?)^printf/ms)?.[1]
    ?.replaceAll('/etc/raftkv', root);
  const isChangedFrom = (installed: string): string => {
    writeFileSync(join(root, 'node.json'), installed);
    const script = `is_changed=false\n${comparison}echo $is_changed`;
    return spawnSync('sh', ['-euc', script, 'sh', process.execPath], { cwd: at('n1'), encoding: 'utf8' }).stdout.trim();
  };
  expect(isChangedFrom(JSON.stringify({ hostNames: [], ...config }))).toBe('false');
  expect(isChangedFrom(JSON.stringify({ ...config, hostNames: [] }))).toBe('true');
  expect(isChangedFrom('{')).toBe('true');
});

it.each([
  ['--for compose', '.env'],
  ['--for kubernetes --image registry.example.org/kv:1', 'kubernetes.yaml'],
])('says how to build the image that init %s names', async (flags, file) => {
  const [, image = 'none', folder = ''] = /docker build --tag (\S+) (\S+)/.exec((await init(flags)).out) ?? [];
  expect(text(file)).toContain(image);
  expect(existsSync(join(folder, 'Dockerfile'))).toBe(true);
  expect(JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).files).toContain('Dockerfile');
});
