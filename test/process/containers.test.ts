/** The commands, mounts, users and probes that `init` writes for Compose and Kubernetes, through a killed leader and new secrets. */

import { execFile, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, vi } from 'vitest';
import { needsBuild } from '../support/needs-build.ts';
import { needs } from '../support/programs.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { type Container, Containers, ENTRYPOINT } from './containers.ts';
import { DESK } from './network.ts';
import { CAN_SANDBOX } from './sandbox.ts';

const OPERATOR = '1500:1500';
const YAML_TO_JSON = `/usr/bin/python3 -c 'import json, sys, yaml; print(json.dumps(list(yaml.safe_load_all(sys.stdin))))'`;

const CAN_RUN = RUNS_FULL_SEARCHES && CAN_SANDBOX;
const PROGRAMS = ['unshare', 'bwrap', 'ip', 'openssl', 'python3-yaml'];
const sh = async (line: string, cwd?: string): Promise<string> =>
  (await promisify(execFile)('bash', ['-o', 'pipefail', '-c', line], { cwd })).stdout;
const untilSuccess = (attempt: () => Promise<unknown>): Promise<unknown> =>
  vi.waitFor(attempt, { interval: 200, timeout: 60_000 });
const rk = (line: string): readonly string[] => [...ENTRYPOINT, ...line.split(' ')];

/** The operator's own computer, which resolves none of the cluster's names. */
function deskOf(site: Containers): Container {
  const mounts = [`${site.volume('desk', 1500, 1500, 0o700)}:/desk`];
  return { machine: DESK, names: {}, user: OPERATOR, groups: [], mounts, workingDir: '/desk', command: [] };
}

/** Waits until a node serves the certificate that is now in its folder. */
function untilServed(site: Containers, id: string, port: number, dir: string): Promise<unknown> {
  const certificate = fs.readFileSync(join(dir, id, 'node.crt'), 'utf8').trim();
  const connect = `${site.network.enter(id).join(' ')} openssl s_client -connect 127.0.0.1:${port} </dev/null`;
  return untilSuccess(async () => expect(await sh(connect)).toContain(certificate));
}

needsBuild();
vi.setConfig({ testTimeout: 240_000 });

it.runIf(CAN_RUN).concurrent('runs the Compose file', needs(...PROGRAMS, 'docker-compose'), async ({ onTestFinished }) => {
  const ids = ['n1', 'n2', 'n3'];
  const site = new Containers(ids);
  onTestFinished(() => site.close());
  await site.run({ ...deskOf(site), command: rk('init --for compose --host-name kv --out dev') });
  const dir = join(site.root, 'desk/dev');
  const [{ services }] = JSON.parse(await sh(`docker-compose --profile tools config | ${YAML_TO_JSON}`, dir));
  const aliases = ids.flatMap((id) => services[id].networks.default.aliases.map((name: string) => [name, id]));
  const containerOf = (id: string, command?: readonly string[]): Container => {
    const service = services[id];
    return {
      machine: id === 'operator' ? DESK : id,
      names: Object.fromEntries(aliases),
      user: service.user,
      groups: service.group_add,
      mounts: service.volumes.map((mount: string) => mount.replace(/^[^/:]+/, (name) => site.imageVolume(name))),
      workingDir: service.working_dir,
      command: command ?? [...ENTRYPOINT, ...service.command],
    };
  };
  const operator = (line: string) => site.run(containerOf('operator', [...services.operator.entrypoint, ...line.split(' ')]));
  const untilHealthy = (id: string) => untilSuccess(() => site.run(containerOf(id, services[id].healthcheck.test.slice(1))));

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
  expect(await site.stop('n1', 'SIGTERM')).toBe(0);
  expect(site.log).not.toMatch(/secret|members\.json|cannot reload/);
});

interface SecretVolume {
  readonly defaultMode: number;
  readonly items: readonly { readonly key: string; readonly path: string }[];
}

/** Writes a Secret as the kubelet does: into a new folder, to which it then points the link `..data`. */
function project(dir: string, data: Readonly<Record<string, string>>, { defaultMode, items }: SecretVolume, gid: number): void {
  const version = fs.mkdtempSync(join(dir, '..version-'));
  fs.chmodSync(version, 0o755);
  for (const { key, path } of items) {
    const file = join(version, path);
    fs.mkdirSync(dirname(file), { recursive: true });
    fs.writeFileSync(file, Buffer.from(data[key] ?? '', 'base64'), { mode: defaultMode });
    fs.chownSync(file, 0, gid);
  }
  fs.symlinkSync(version.slice(dir.length + 1), join(dir, '..next'));
  fs.renameSync(join(dir, '..next'), join(dir, '..data'));
  for (const name of fs.readdirSync(version))
    if (!fs.existsSync(join(dir, name))) fs.symlinkSync(`..data/${name}`, join(dir, name));
}

/** Without a network, since some builds of kubectl first ask the user's own cluster for its version. */
const KUBECTL = 'unshare --net kubectl';
const hasKustomize =
  CAN_RUN && spawnSync('sh', ['-c', `${KUBECTL} version --client | grep "Kustomize Version: v[5-9]"`]).status === 0;

it.runIf(hasKustomize).concurrent('runs the StatefulSet', needs(...PROGRAMS, 'kubectl'), async ({ onTestFinished }) => {
  const pods = ['kv-0', 'kv-1', 'kv-2', 'kv-3'];
  const site = new Containers(pods);
  onTestFinished(() => site.close());
  const desk = deskOf(site);
  await site.run({ ...desk, command: rk('init --for kubernetes --namespace shop --out kv') });
  const dir = join(site.root, 'desk/kv');
  const secretDir = site.volume('secret', 0, 0, 0o755);
  /** Updates the mounted Secret, and resolves with the StatefulSet's spec. */
  const apply = async (change: Partial<SecretVolume> = {}) => {
    const objects = JSON.parse(await sh(`${KUBECTL} kustomize . | ${YAML_TO_JSON}`, dir));
    const find = (kind: string) => objects.find((each: { kind: string }) => each.kind === kind);
    const { securityContext, volumes } = find('StatefulSet').spec.template.spec;
    project(secretDir, find('Secret').data, { ...volumes[0].secret, ...change }, securityContext.fsGroup);
    return find('StatefulSet').spec;
  };
  const { podManagementPolicy, replicas, serviceName, template } = await apply();
  const { runAsUser, runAsGroup, fsGroup } = template.spec.securityContext;
  const [{ args, ports, readinessProbe, volumeMounts }] = template.spec.containers;
  const podOf = (id: string, command?: readonly string[]): Container => ({
    machine: id,
    names: { 'kv.shop.svc': 'kv-1', ...Object.fromEntries(pods.map((pod) => [`${pod}.${serviceName}.shop.svc`, pod])) },
    user: `${runAsUser}:${runAsGroup}`,
    groups: [fsGroup],
    mounts: volumeMounts.map(({ name, mountPath, readOnly }: Record<string, string>) => {
      const source = name === 'config' ? secretDir : site.volume(id, 0, fsGroup, 0o2775);
      return `${source}:${mountPath}:${readOnly ? 'ro' : 'rw'}`;
    }),
    command: command ?? [...ENTRYPOINT, ...args.map((word: string) => word.replace('$(POD_NAME)', id))],
  });
  const untilReady = (id: string) => {
    const url = `https://${site.network.address(id)}:${ports[0].containerPort}${readinessProbe.httpGet.path}`;
    return untilSuccess(() => sh(`${site.network.enter(DESK).join(' ')} curl -fsk --noproxy '*' ${url}`));
  };
  const exec = (id: string, line: string) => site.run(podOf(id, rk(`${line} --cluster /etc/raftkv/${id}`)));
  const findLeader = async (): Promise<string> => JSON.parse(await exec('kv-1', 'status --json')).leader;

  expect({ podManagementPolicy, replicas }).toEqual({ podManagementPolicy: 'Parallel', replicas: 3 });
  const first = pods.slice(0, replicas);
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
  await apply({ defaultMode: 0o644 });
  for (const id of first) await untilServed(site, id, 7000, dir);
  const byService = 'get user:42 --url wss://kv.shop.svc:7000 --ca kv-0/ca.crt --token-file kv-0/client.token';
  expect(await site.run(podOf('kv-0', rk(byService)))).toBe('ann');

  // In the leader's network namespace, the desk sees what kubectl port-forward shows it.
  const forwarded = { ...desk, machine: await findLeader() };
  const flags = '--url wss://localhost:7000 --ca kv/ca.crt --token-file kv/admin.token --out kv';
  await site.run({ ...forwarded, command: rk(`member add kv-3=kv-3.kv-peers.shop.svc:7000 ${flags}`) });
  expect(await apply()).toMatchObject({ replicas: 4, ordinals: { start: 0 } });
  await site.start(podOf('kv-3'));
  await untilReady('kv-3');
  await untilSuccess(() => site.run({ ...forwarded, command: rk(`member remove kv-0 ${flags}`) }));
  expect(await apply()).toMatchObject({ replicas: 3, ordinals: { start: 1 } });
  expect(await exec('kv-3', 'get user:42')).toBe('ann');
});
