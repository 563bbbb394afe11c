/**
 * The commands, mounts, users and probes that `init` writes for Compose and Kubernetes, through
 * failures and new secrets.
 */

import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { splitAtShellBlocks } from '../docs/examples.ts';
import { readPage } from '../docs/pages.ts';
import { needsBuild } from '../support/needs-build.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { type Container, Containers, ENTRYPOINT, rk, sh, untilSuccess } from './containers.ts';
import { DESK } from './network.ts';
import { containerOfPod, mountSecret, POD_NAMES, probe } from './pods.ts';
import { needsSandbox } from './sandbox.ts';

const OPERATOR = '1500:1500';
const YAML_TO_JSON = `/usr/bin/python3 -c 'import json, sys, yaml; print(json.dumps(list(yaml.safe_load_all(sys.stdin))))'`;

const PROGRAMS = ['openssl', 'python3-yaml'];
const NEEDS_COMPOSE = needsSandbox(...PROGRAMS, 'docker-compose');

const findCompose = (): string =>
  spawnSync('docker', ['compose', 'version']).status === 0 ? 'docker compose' : 'docker-compose';

/** Compose 1 prints the short form of a mount, and later versions print the long one. */
type Mount =
  string | { readonly source: string; readonly target: string; readonly read_only?: boolean };

const toShortForm = (mount: Mount): string =>
  typeof mount === 'string'
    ? mount
    : `${mount.source}:${mount.target}:${mount.read_only ? 'ro' : 'rw'}`;

const mountsOf = (site: Containers, volumes: readonly Mount[]): readonly string[] =>
  volumes
    .map(toShortForm)
    .map((mount) => mount.replace(/^[^/:]+/, (name) => site.imageVolume(name)).replace(/,z$/, ''));

/** Waits until a node serves the certificate that is now in its folder. */
function untilServed(site: Containers, id: string, port: number, dir: string): Promise<unknown> {
  const certificate = fs.readFileSync(join(dir, id, 'node.crt'), 'utf8').trim();
  const connect = `${site.network.enter(id).join(' ')} openssl s_client -connect 127.0.0.1:${port} </dev/null`;
  return untilSuccess(async () => expect(await sh(connect)).toContain(certificate));
}

const PAGE_LINES = splitAtShellBlocks(readPage('docs/operate/containers.md')).flatMap((part) =>
  typeof part === 'string' ? [] : part,
);
const shown = (start: string): string =>
  PAGE_LINES.find((line) => line.startsWith(start)) ?? expect.fail(`The page lacks: ${start}`);

/** Runs a line at the desk, in a shell that has the page's function `kv`. */
const type = (site: Containers, line: string): Promise<string> =>
  site.run({ ...site.desk, command: ['sh', '-c', `${shown('kv()')}\n${line}`] });

/**
 * Loses the first two of three volumes and then all, and follows the page's lines that begin with
 * `program`.
 */
async function expectRecovery(
  site: Containers,
  nodes: readonly Container[],
  program: string,
  flags = '',
): Promise<void> {
  const run = (words: string) => type(site, `${program} ${words} ${flags}`);
  const untilAllHave = (keys: number) =>
    untilSuccess(async () =>
      expect(JSON.parse(await run('status --json')).nodes).toMatchObject(
        nodes.map(() => ({ keys })),
      ),
    );

  await run('backup monday.backup');
  await run('put user:43 bo');
  await untilAllHave(2);
  await site.loseVolumes(nodes.slice(0, 2));
  expect(await type(site, `${shown(`${program} recover`)} --yes`)).toContain(
    `recovered 2 keys from ${nodes[2]?.machine}`,
  );

  expect(await run('get user:43')).toBe('bo');
  await site.loseVolumes(nodes);
  await type(site, `${shown(`${program} restore`)} --yes`);
  expect(await run('get user:42')).toBe('ann');
  await untilAllHave(1);
}

needsBuild();
vi.setConfig({ testTimeout: 240_000 });

it.runIf(RUNS_FULL_SEARCHES).concurrent(
  'runs the Compose file',
  NEEDS_COMPOSE,
  async ({ onTestFinished }) => {
    const ids = ['n1', 'n2', 'n3'];
    const site = new Containers(ids);
    onTestFinished(() => site.close());
    await site.run({ ...site.desk, command: rk('init --for compose --host-name kv --out dev') });
    const dir = join(site.root, 'desk/dev');
    const [{ services }] = JSON.parse(
      await sh(`${findCompose()} --profile tools config | ${YAML_TO_JSON}`, dir),
    );
    const aliases = ids.flatMap((id) =>
      services[id].networks.default.aliases.map((name: string) => [name, id]),
    );
    const containerOf = (id: string, command?: readonly string[]): Container => {
      const service = services[id];
      return {
        machine: id === 'operator' ? DESK : id,
        names: Object.fromEntries(aliases),
        user: service.user,
        groups: service.group_add,
        mounts: mountsOf(site, service.volumes),
        workingDir: service.working_dir,
        command: command ?? [...ENTRYPOINT, ...service.command],
      };
    };
    const operator = (line: string) =>
      site.run(containerOf('operator', [...services.operator.entrypoint, ...line.split(' ')]));
    const untilHealthy = (id: string) =>
      untilSuccess(() => site.run(containerOf(id, services[id].healthcheck.test.slice(1))));

    expect(services.n1.user).toBe(OPERATOR);
    for (const id of ids) await site.start(containerOf(id));
    await untilHealthy('n1');
    const { leader } = JSON.parse(await operator('status --json'));
    await site.stop(leader, 'SIGKILL');
    expect(await operator('put user:42 ann')).toBe('OK\n');
    await site.start(containerOf(leader));
    await untilHealthy(leader);

    await operator('renew');
    for (const [at, id] of ids.entries()) await untilServed(site, id, 7001 + at, dir);
    const byName = rk('get user:42 --url wss://kv:7003 --ca ca.crt --token-file client.token');
    expect(await site.run(containerOf('n1', byName))).toBe('ann');
    expect(await site.run(containerOf('n2', rk('status')))).toContain('3/3 up');

    await site.forward({ 7001: 'n1', 7002: 'n2', 7003: 'n3' });
    const desk = (line: string) =>
      site.run({ ...site.desk, command: rk(`${line} --cluster ./dev`) });
    await untilSuccess(async () =>
      expect(await type(site, shown('raftkv-tui status'))).toContain('3/3 up'),
    );
    expect(await desk('sync')).toContain('n1  wss://n1:7001/');
    expect(site.log).not.toMatch(/secret|members\.json|cannot reload/);
    await expectRecovery(
      site,
      ids.map((id) => containerOf(id)),
      'raftkv-tui',
      '--cluster ./dev',
    );

    // After a member change, the nodes do not begin again by themselves.
    await desk('member remove n3');
    expect(await site.stop('n3', 'SIGTERM')).toBe(0);
    await site.loseVolumes([containerOf('n1'), containerOf('n2')]);
    expect(await type(site, '! raftkv-tui doctor --cluster ./dev')).toContain(
      'recover --live --empty',
    );
    await type(site, `${shown('raftkv-tui recover --live --empty')} --yes`);
    expect(await desk('put user:44 cy')).toBe('OK\n');
  },
);

it.runIf(RUNS_FULL_SEARCHES).concurrent(
  'runs a rootless Compose file',
  NEEDS_COMPOSE,
  async ({ onTestFinished }) => {
    const site = new Containers(['n1']);
    onTestFinished(() => site.close());
    await site.run({
      ...site.desk,
      command: rk('init --for compose --rootless --nodes 1 --out dev'),
    });

    // A rootless engine shows the operator's files as those of root, who has no capabilities in the
    // container.
    const [{ services }] = JSON.parse(
      await sh(
        `chown -R 0:0 . && ${findCompose()} config | ${YAML_TO_JSON}`,
        join(site.root, 'desk/dev'),
      ),
    );

    const { command, group_add: groups, user, volumes } = services.n1;
    const node = { machine: 'n1', names: {}, user, groups, mounts: mountsOf(site, volumes) };
    await site.start({ ...node, command: [...ENTRYPOINT, ...command] });
    await untilSuccess(async () =>
      expect(await site.run({ ...node, command: rk('put user:42 ann') })).toBe('OK\n'),
    );
  },
);

/**
 * Without a network, since some builds of kubectl first ask the user's own cluster for its version.
 */
const KUBECTL = 'unshare --net kubectl';
const hasKustomize =
  RUNS_FULL_SEARCHES &&
  spawnSync('sh', ['-c', `${KUBECTL} version --client | grep "Kustomize Version: v[5-9]"`])
    .status === 0;

it.runIf(hasKustomize).concurrent(
  'runs the StatefulSet',
  needsSandbox(...PROGRAMS, 'kubectl'),
  async ({ onTestFinished }) => {
    const site = new Containers(POD_NAMES);
    onTestFinished(() => site.close());
    const { desk } = site;
    await site.run({ ...desk, command: rk('init --for kubernetes --namespace shop --out kv') });
    const dir = join(site.root, 'desk/kv');
    /** Updates the mounted Secret, and resolves with the StatefulSet's spec. */
    const apply = async (mode?: number) => {
      const objects = JSON.parse(await sh(`${KUBECTL} kustomize . | ${YAML_TO_JSON}`, dir));
      const find = (kind: string) => objects.find((each: { kind: string }) => each.kind === kind);
      for (const pod of POD_NAMES) {
        mountSecret(site, pod, find('StatefulSet').spec.template.spec, find('Secret').data, mode);
      }
      return find('StatefulSet').spec;
    };
    const { podManagementPolicy, replicas, template } = await apply();
    const podOf = (id: string, command?: readonly string[]): Container => ({
      ...containerOfPod(site, id, template.spec),
      ...(command && { command }),
    });
    const untilReady = (id: string) => untilSuccess(() => probe(site, id, template.spec));
    const exec = (id: string, line: string) =>
      site.run(podOf(id, rk(`${line} --cluster /etc/raftkv/${id}`)));
    const findLeader = async (): Promise<string> =>
      JSON.parse(await exec('kv-1', 'status --json')).leader;

    expect({ podManagementPolicy, replicas }).toEqual({
      podManagementPolicy: 'Parallel',
      replicas: 3,
    });
    const first = POD_NAMES.slice(0, replicas);
    for (const id of first) await site.start(podOf(id));
    for (const id of first) await untilReady(id);
    const killed = await findLeader();
    await site.stop(killed, 'SIGKILL');
    expect(await exec(killed, 'put user:42 ann')).toBe('OK\n');
    await site.start(podOf(killed));
    await untilReady(killed);
    expect(site.log).not.toMatch(/secret|members\.json/);

    // The new files have the mode that a Secret has by default.
    await site.run({ ...desk, command: rk('renew --cluster ./kv') });
    await apply(0o644);
    for (const id of first) await untilServed(site, id, 7000, dir);
    const byService =
      'get user:42 --url wss://kv.shop.svc:7000 --ca kv-0/ca.crt --token-file kv-0/client.token';
    expect(await site.run(podOf('kv-0', rk(byService)))).toBe('ann');

    await site.forward({ 7000: (await findLeader()) === 'kv-1' ? 'kv-2' : 'kv-1' });
    await type(site, shown('kv member add'));
    expect(await apply()).toMatchObject({ replicas: 4, ordinals: { start: 0 }, template });
    await site.start(podOf('kv-3'));
    await untilReady('kv-3');
    await untilSuccess(() => type(site, 'kv member remove kv-0 --out kv'));
    expect(await apply()).toMatchObject({ replicas: 3, ordinals: { start: 1 } });
    await site.stop('kv-0', 'SIGTERM');
    await expectRecovery(
      site,
      ['kv-1', 'kv-2', 'kv-3'].map((id) => podOf(id)),
      'kv',
    );
  },
);
