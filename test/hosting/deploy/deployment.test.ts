/**
 * What `init` writes for each platform, and how updates of the folder keep it current. Real nodes
 * run it in test/process.
 */

import { spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { nextMemberId, podOf, recognizePods } from '../../../src/cluster/platform/pod-names.ts';
import { applyCommands, retireCommand } from '../../../src/hosting/deploy/deployment.ts';
import { planFolderUpdate } from '../../../src/hosting/deploy/folder-update.ts';
import { readConnectionConfig } from '../../../src/hosting/deploy/operator-folder.ts';
import { createFolderDialer } from '../../../src/hosting/deploy/published-ports.ts';
import { runCommand } from '../../process/run-command.ts';
import { needs } from '../../support/programs.ts';

let root = '';
const at = (path: string): string => join(root, 'kv', path);
const text = (path: string): string => readFileSync(at(path), 'utf8');
const cli = (line: string, ...more: string[]) =>
  runCommand([...line.split(' '), ...more], { XDG_CONFIG_HOME: root });
const init = (flags: string) => cli(`init ${flags} --out`, at(''));
const namesOf = (id: string): string =>
  new X509Certificate(text(`${id}/node.crt`)).subjectAltName ?? '';

/** Updates the folder as a member change does. Each member is `id=host:port`. */
async function changeMembers(...addresses: readonly string[]): Promise<readonly string[]> {
  const members = addresses
    .map((each) => each.split('='))
    .map(([id = '', address]) => ({ id, url: `wss://${address}/` }));
  const access = await readConnectionConfig(at(''));
  const { notes, write } = await planFolderUpdate(
    at(''),
    { ...access, members },
    { previous: access.members },
  );
  await write();
  return notes;
}

const pods = (...numbers: (number | string)[]): string[] =>
  numbers.map(
    (number) => `kv-${number}=kv-${Number.parseInt(String(number), 10)}.kv-peers.shop.svc:7000`,
  );
const podTemplate = (): string | undefined =>
  / template:\n(?: {10}.*\n)+/.exec(text('kustomization.yaml'))?.[0];
const budget = (): number =>
  Number(/maxUnavailable, value: (\d)/.exec(text('kustomization.yaml'))?.[1]);

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'raftkv-deployment-'));
});
afterEach(() => rmSync(root, { recursive: true }));

const PROGRAM = join(import.meta.dirname, '../../../bin/raftkv-tui.js');

it('puts the names of a load balancer into every certificate, also those of later members', async () => {
  await init('--node n1=host1:7000 --host-name KV.example.org --host-name 2001:db8::0:1');
  expect(await cli('renew --host-name 10.0.0.9 --cluster', at(''))).toMatchObject({ exit: 0 });
  await changeMembers('n1=host1:7000', 'n2=host2:7000');
  for (const id of ['n1', 'n2']) {
    expect(namesOf(id)).toContain(
      'DNS:kv.example.org, IP Address:2001:DB8:0:0:0:0:0:1, IP Address:10.0.0.9',
    );
    expect(JSON.parse(text(`${id}/node.json`)).hostNames).toEqual([
      'kv.example.org',
      '[2001:db8::1]',
      '10.0.0.9',
    ]);
  }
});

it.each([
  ['--node n1=a:1 --node n2=b:1 --host-name n2', 'n2 is the name of another member'],
  ['--node n1=a:1 --host-name lb:7000', '--host-name cannot be'],
  ['--for systemd', 'needs a --node'],
  ['--for systemd --node n1=a:1 --image a', '--image needs'],
  ['--for kubernetes --rootless', '--rootless needs'],
  ['--for compose --manual-rollout', '--manual-rollout needs'],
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
  const { status, stderr } = spawnSync('systemd-analyze', ['verify', at('n1/raftkv.service')], {
    encoding: 'utf8',
  });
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
  await init('--for kubernetes --namespace shop --image mine:1');
  await changeMembers(...pods(1, 2, 3, 4));
  expect(text('kustomization.yaml')).toMatch(/replicas: 4\s+ordinals:\s+start: 1\n/);
  expect(text('kubernetes.yaml')).toContain('image: "mine:1"');
  expect(namesOf('kv-4')).toContain('DNS:kv.shop.svc.cluster.local');
  await expect(changeMembers(...pods(1, 3, 4))).rejects.toThrow(`${pods(2)} would be missing`);
  await expect(changeMembers(...pods(1, 2, 3, 4), 'n9=host9:7000')).rejects.toThrow(
    `${pods(5)} would be missing`,
  );
});

it('asks for a restart only if the values in node.json differ', async () => {
  await init('--for systemd --node n1=host1:7000 --host-name kv');
  const config = JSON.parse(text('n1/node.json'));
  const comparison = text('n1/install.sh')
    .match(/^step\(\).*?\n|^is_changed=false\n.*?(?=^printf)/gms)
    ?.join('')
    ?.replaceAll('/etc/raftkv', root);

  const isChangedFrom = (installed: string): string => {
    writeFileSync(join(root, 'node.json'), installed);
    const script = `runner=$1 script=$2\n${comparison}echo $is_changed`;
    return spawnSync('sh', ['-euc', script, 'sh', process.execPath, PROGRAM], {
      cwd: at('n1'),
      encoding: 'utf8',
    }).stdout.trim();
  };

  expect(isChangedFrom(JSON.stringify({ hostNames: [], ...config }))).toBe('false');
  expect(isChangedFrom(JSON.stringify({ ...config, hostNames: [] }))).toBe('true');
  expect(isChangedFrom('{')).toBe('true');
});

it.each([
  ['--for compose', '.env'],
  ['--for kubernetes --image registry.example.org/kv:1', 'kubernetes.yaml'],
])('says how to build the image that init %s names', async (flags, file) => {
  const [, image = 'none', folder = ''] =
    /docker build --tag (\S+) (\S+)/.exec((await init(flags)).out) ?? [];
  expect(text(file)).toContain(image);
  expect(existsSync(join(folder, 'Dockerfile'))).toBe(true);
  expect(JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).files).toContain(
    'Dockerfile',
  );
});

it('keeps the pod template through changes of the members and tokens, while the budget follows the voters', async () => {
  await init('--for kubernetes --namespace shop --nodes 2');
  const template = podTemplate();
  const budgets = [budget()];
  await cli('token add billing --read a/ --cluster', at(''));
  for (const members of [pods(0, 1, 2), pods(0, 1, 2, 3, 4)]) {
    expect(await changeMembers(...members)).toEqual([]);
    budgets.push(budget());
  }

  await (
    await planFolderUpdate(at(''), await readConnectionConfig(at('')), { learners: ['kv-4'] })
  ).write();

  await cli('sync --offline --cluster', at(''));
  expect([...budgets, budget()]).toEqual([0, 1, 2, 1]);
  expect(template).toContain('optional: true');
  expect(podTemplate()).toBe(template);
  await expect(changeMembers(...pods(7, 8, 9))).rejects.toThrow('Add kv-6 instead');
});

it('gives a later member of a pod the files of that pod, and a data folder of its own', async () => {
  await init('--for kubernetes --namespace shop');
  await changeMembers(...pods(0, 1, '2b'));
  expect(text('kustomization.yaml')).toContain('kv-2.node.json=kv-2b/node.json');
  expect(JSON.parse(text('kv-2b/node.json'))).toMatchObject({
    joins: true,
    dataDir: '/var/lib/raftkv/data-kv-2b',
  });

  expect(recognizePods((await readConnectionConfig(at(''))).members)).toEqual({
    platform: 'kubernetes',
    namespace: 'shop',
  });

  const used: string[] = [];
  while (used.length < 60) used.push(nextMemberId('a-1b-2', (id) => used.includes(id)));
  expect(new Set(used.map(podOf))).toEqual(new Set(['a-1b-2']));
});

it('fills the gaps that a recovery has left, one pod at a time', async () => {
  await init('--for kubernetes --namespace shop --nodes 5');
  const access = await readConnectionConfig(at(''));
  await (
    await planFolderUpdate(
      at(''),
      { ...access, members: access.members.filter((_, at) => at % 2 === 0) },
      {},
    )
  ).write();

  await expect(changeMembers(...pods(0, 2, 4), 'n9=host9:7000')).rejects.toThrow(
    'would be missing',
  );

  await changeMembers(...pods(0, '1b', 2, 4));
  expect(text('kustomization.yaml')).toContain('replicas: 5');
});

it('keeps the layout of a StatefulSet of release 0.5.0, and warns of its restarts', async () => {
  await init('--for kubernetes --namespace shop --nodes 1');
  writeFileSync(at('deployment.json'), '{"platform":"kubernetes","namespace":"shop"}');
  expect((await changeMembers(...pods(0, 1))).join()).toContain('restarts every pod');
  expect(text('kustomization.yaml')).not.toMatch(/optional|kv-2|limited|PodDisruptionBudget/);
});

it('warns of those restarts when the first limited token changes the template too, and says how to prevent them', async () => {
  await init('--for kubernetes --namespace shop --nodes 1');
  writeFileSync(at('deployment.json'), '{"platform":"kubernetes","namespace":"shop"}');
  const sync = async () => (await cli('sync --offline --cluster', at(''))).out;
  await sync();
  expect(await sync()).not.toContain('restarts');
  const printed = (await cli('token add billing --read a/ --cluster', at(''))).out + (await sync());
  expect(printed).toMatch(
    /restarts every pod.*patch statefulset kv .*OnDelete.*can-stop POD .* && kubectl -n shop delete pod POD/s,
  );
});

it('warns if sync changes the services of running nodes, but not of a new or removed one', async () => {
  await init('--for compose');
  expect(await changeMembers('n1=n1:7001', 'n2=n2:7002', 'n4=n4:7004')).toEqual([]);
  writeFileSync(
    at('compose.yaml'),
    text('compose.yaml').replaceAll('start_period: 15m', 'start_period: 30s'),
  );
  const { out } = await cli('sync --offline --cluster', at(''));
  expect(out).toMatch(
    /restart them all at once.*can-stop NODE --wait 2m && docker compose up --detach --wait NODE/s,
  );
});

it('advises Compose lines for member changes that touch no other running service', () => {
  const compose = { platform: 'compose' } as const;
  const n4 = { id: 'n4', host: 'n4', port: 7004 };
  expect(applyCommands(compose, 'dev', [n4])).toEqual([
    '(cd dev && docker compose up --detach n4)',
  ]);
  expect(retireCommand(compose, '/cluster', n4)).toBe(
    'docker compose up --detach --no-recreate --remove-orphans',
  );
});

it('names the Compose project of a new folder for good, and never that of an older one', async () => {
  await init('--for compose --nodes 1 --name My.Store');
  const rewriteVariables = async (): Promise<string> => {
    rmSync(at('.env'));
    await cli('sync --offline --cluster', at(''));
    return text('.env');
  };

  expect(text('compose.yaml')).toMatch(/\/etc\/raftkv:ro,z.*\/cluster:z/s);
  const variables = text('.env');
  expect(variables).toMatch(/^COMPOSE_PROJECT_NAME=raftkv-my-store-\w{6}$/m);
  expect(await rewriteVariables()).toBe(variables);
  writeFileSync(at('deployment.json'), '{"platform":"compose"}');
  expect(await rewriteVariables()).not.toContain('COMPOSE_PROJECT_NAME');
  expect(text('compose.yaml')).not.toMatch(/[:,]z"/);
});

it('dials a node of Compose at the port that it publishes, and then by its name', async () => {
  await init('--for compose --node n1=n1:7000 --node n2=n2:7000');
  const tried: string[] = [];
  const dial = await createFolderDialer(at(''), async ({ url }) => {
    tried.push(new URL(url).hostname);
    const code = url.includes('127.0.0.1') ? 'ECONNREFUSED' : 'ENOTFOUND';
    throw Object.assign(new Error(code), { code });
  });

  const request = {
    token: '',
    ca: null,
    timeoutMs: 1,
    onNotification: () => {},
    onClose: () => {},
  };

  await expect(dial({ ...request, url: 'wss://n1:7000/' })).rejects.toThrow('ECONNREFUSED');
  await expect(dial({ ...request, url: 'wss://n2:7000/' })).rejects.toThrow('ENOTFOUND');
  expect(tried).toEqual(['127.0.0.1', 'n1', 'n2']);
});

it('gives etcdctl the port that Compose publishes', async () => {
  await init('--for compose --nodes 2 --etcd-api');
  expect((await cli('env --cluster', at(''))).out).toContain('ETCDCTL_ENDPOINTS=127.0.0.1:2379;');
});

it.each([
  ['--for kubernetes', false],
  ['--for kubernetes --manual-rollout', true],
])('keeps the update strategy of init %s through a member change', async (flags, isManual) => {
  await init(`${flags} --namespace shop --nodes 1`);
  await changeMembers(...pods(0, 1));
  expect(text('kubernetes.yaml').includes('\n  updateStrategy:\n    type: OnDelete\n')).toBe(
    isManual,
  );
  expect(text('kubernetes.yaml').includes('starts a rollout')).toBe(!isManual);
});

it('claims five times the quota and 1 GB for each pod', async () => {
  await init('--for kubernetes --namespace shop --quota 4GiB');
  expect(text('kubernetes.yaml')).toContain('storage: 21Gi');
});
