/**
 * Command lines that are run with `--json`, so that output-fields.ts can compare their fields with
 * those of the last release. Each line starts from the state that the lines above it leave. The
 * records name the lines, so change a line only together with its record.
 */
import assert from 'node:assert/strict';
import { globSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestHome } from '../../src/cli/testing/test-home.ts';
import { reservePorts } from '../../src/hosting/system/ports.ts';
import { EmbeddedCluster } from '../process/embedded-cluster.ts';
import { runCommand } from '../process/run-command.ts';
import { startEmbeddedNode } from '../support/node-group.ts';
import { listFieldsOf } from './output-fields.ts';

const KEY_LINES = [
  'put a/1 one',
  'cas a/1 one two',
  'cas a/1 one three',
  'get a/1',
  'get missing',
  'get a/1 --rev 99',
  'range --prefix a/',
  'range --count',
  'keys a/',
  'search two',
  "txn 'value(a/1) = two' then 'put b/1 x' 'get a/1' 'del b/0'",
  'copy a/ c/ --prefix --dry-run',
  'copy a/1 a/2',
  'diff a/1',
  'rename a/2 a/3',
  'del a/3',
  'history a/3',
  'history --prefix a/',
  'watch a/1 --rev 2 --previous --limit 1',
  'revert a/3 --dry-run',
  'revert a/3',
  'del --prefix b/ --dry-run',
  'del --prefix b/ --in-batches --yes',
  'usage',
  'lease grant 1h',
  'put job/{hex} ann --lease {lease}',
  'get job/{hex}',
  'lease ttl {lease} --keys',
  'lease keep-alive {lease} --once',
  'lease ls',
  'locks',
  'claim job --owner',
  'lock job --try',
  'lease revoke {lease}',
  "sh --keep-going -c retry -c 'get a/1' -c 'output json'",
  'import {work}/in.env --dry-run',
  'import {work}/in.env',
  'import {work}/in.env --prefix a/ --prune --max-deletes 9',
  'export {work}/out.ndjson',
  'backup {work}/keys.backup',
  'backup --verify {work}/keys.backup',
  'compact 2',
  'get a/1 --rev 1',
  'put',
];

const CLUSTER_LINES = [
  'nodes',
  'clients',
  'member ls',
  'can-stop {follower}',
  'ls',
  'why',
  'why leader',
  'why 2',
  'why log matching',
  'fault link n1 n2 --delay 1ms',
  'fault link n1 n2 --delay 2ms --instead',
  'fault undo',
  'fault cut client:other n1',
  'fault lose-reply client:other',
  'fault clock {follower} --rate 1.1',
  'fault disk {follower} --slow 1..2',
  'fault ls',
  'fault heal',
  'config theme',
  'config',
  'config keys',
  'learn ls',
  'scenario ls',
];

/** A node is down during these, so that they have a finding to report. */
const TROUBLED_LINES = ['status', 'doctor', 'doctor --members', 'can-stop {leader}'];

const PROCESS_LINES = [
  'start 3 --detach --etcd-api --snapshot-entries 4 --operation-log',
  'put a one',
  'env',
  'token add billing --write billing/',
  'token ls',
  'token remove billing --yes',
  'certificate app --out {work}/tls',
  'bench --seconds 1 --clients 1 --rate 50',
  'backup {work}/keys.backup',
  'transfer {follower}',
  'elect {follower}',
  'fault stall {follower} 100ms',
  'fault pause {follower}',
  'fault resume all',
  'fault isolate {follower}',
  'fault partition minority',
  'fault heal',
  'fault restart {follower}',
  'fault kill {follower}',
  'fault heal',
  'fault power-loss {follower}',
  'fault heal',
  'fault rot {follower}',
  'fault heal',
  'refill {follower} --yes',
  'member add --learner',
  'member remove n4 --yes',
];

const STOPPED_LINES = ['stop', 'status', 'doctor', 'inspect {home}/default/n1 --entries 2'];

/** Two of the three nodes have lost their data before these. */
const RECOVERY_LINES = [
  'recover --yes',
  'restore {work}/keys.backup 1 --cluster second',
  'separate --cluster second --yes',
  'rm --cluster second --yes',
];

const INIT_LINES = [
  'init --node n1={address} --out {work}/prod',
  'init --for systemd --node n1=host1:7000 --out {work}/systemd',
  'init --for compose --out {work}/compose',
  'init --for kubernetes --image example/raftkv --out {work}/kubernetes',
];

const OPERATOR_LINES = [
  'put a one --cluster {work}/prod',
  'status --cluster {work}/prod',
  'cluster add shop {work}/prod',
  'cluster forget shop',
  'backup {work}/prod.backup --cluster {work}/prod',
  'restore {work}/prod.backup --live --replace --yes --cluster {work}/prod',
  'sync --yes --cluster {work}/prod',
  'token add billing --write billing/ --cluster {work}/prod',
  'renew --yes --cluster {work}/prod',
  'member add n2=127.0.0.1:1 --learner --yes --cluster {work}/prod',
  'member update n2=127.0.0.1:2 --yes --cluster {work}/prod',
];

const LAB_LINES = [
  'simulate --seed 1',
  'scenario figure-8',
  'learn skip-list --answers b,a',
  'torture --seconds 3 --seed 1 --nodes 3 --faults kill --least 1 --out {work}/torture',
  'check {work}/torture/history.ndjson',
  'explore --only 1 -- true',
];

export const ALL_LINES = [
  KEY_LINES,
  CLUSTER_LINES,
  TROUBLED_LINES,
  PROCESS_LINES,
  STOPPED_LINES,
  RECOVERY_LINES,
  INIT_LINES,
  OPERATOR_LINES,
  LAB_LINES,
].flat();

/** Runs lines in one home, and collects their fields. */
class Tour {
  readonly fields: string[] = [];
  /** What `{name}` in a line stands for. */
  readonly words: Record<string, string>;
  readonly #home: string;

  constructor(home: string) {
    this.#home = home;
    this.words = { home, work: join(home, '.work') };
    mkdirSync(join(home, '.work'));
    writeFileSync(join(home, '.work/in.env'), 'PORT=80\n');
  }

  async run(lines: readonly string[]): Promise<void> {
    for (const line of lines) {
      if (/\{(leader|follower)\}/.test(line)) await this.#findRoles();
      const results = await this.#print(line);
      if (line.startsWith('lease grant')) this.#noteLease(results[0].lease);
      this.fields.push(...results.flatMap((result) => listFieldsOf(`${line} > `, result)));
    }
  }

  /** Notes the names of the files, with their numbers left out, and the fields of JSON files. */
  noteFiles(pattern: string): void {
    for (const path of globSync(pattern, { cwd: this.#home })) {
      const file = join(this.#home, path);
      if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) continue;

      const name = `file ${path.replaceAll(/\d+/g, '#')}`;
      this.fields.push(name);

      // A stop clears runs.json by making it invalid.
      if (!path.endsWith('.json') || path.endsWith('runs.json')) continue;
      this.fields.push(...listFieldsOf(`${name} > `, JSON.parse(readFileSync(file, 'utf8'))));
    }
  }

  async #print(line: string) {
    const args = (line.match(/'[^']*'|\S+/g) ?? []).map((word) =>
      word.replaceAll("'", '').replaceAll(/\{(\w+)\}/g, (_, name) => this.words[name] ?? ''),
    );
    const home = this.#home;
    const env = { RAFTKV_HOME: home, XDG_CONFIG_HOME: join(home, '.work'), XDG_STATE_HOME: home };
    const { err, out } = await runCommand(['--json', ...args], env);

    // Some commands print one indented value, and others one value on each line.
    const texts = /^[[{]\n/.test(out) ? [out] : out.split('\n').filter(Boolean);
    try {
      assert(texts.length > 0);
      return texts.map((text) => JSON.parse(text));
    } catch {
      throw new Error(`'${line}' has printed no JSON: ${out}${err}`);
    }
  }

  #noteLease(lease: number): void {
    Object.assign(this.words, { lease: String(lease), hex: lease.toString(16) });
  }

  /** A write waits until there is a leader. */
  async #findRoles(): Promise<void> {
    await this.#print('put ready yes --deadline 60s');
    const [{ leader }] = await this.#print('status');
    Object.assign(this.words, { leader, follower: leader === 'n3' ? 'n2' : 'n3' });
  }
}

async function inNewHome(walk: (tour: Tour) => Promise<void>): Promise<string[]> {
  const home = await createTestHome();
  try {
    const tour = new Tour(home.path);
    await walk(tour);
    return tour.fields;
  } finally {
    await home.remove();
  }
}

/** Each tour returns its fields. The first two are quick, since they start no process. */
export const TOURS = {
  async embedded(): Promise<string[]> {
    const cluster = await EmbeddedCluster.start();
    try {
      const tour = new Tour(cluster.home);
      await tour.run([...KEY_LINES, ...CLUSTER_LINES]);
      await cluster.stopNode((await cluster.leader()) === 'n3' ? 'n2' : 'n3');
      await tour.run(TROUBLED_LINES);
      return tour.fields;
    } finally {
      await cluster.close();
    }
  },

  operator: () =>
    inNewHome(async (tour) => {
      const ports = await reservePorts();
      tour.words['address'] = `127.0.0.1:${ports.basePort}`;
      try {
        await tour.run(INIT_LINES);
        const node = await startEmbeddedNode(
          `${tour.words['work']}/prod/n1/node.json`,
          `${tour.words['work']}/node.log`,
        );
        await tour.run(OPERATOR_LINES).finally(() => node.stop());
        tour.noteFiles('.work/{prod,systemd,compose,kubernetes}/**');
      } finally {
        await ports.release();
      }
    }),

  processes: () =>
    inNewHome(async (tour) => {
      await tour.run(PROCESS_LINES);
      tour.noteFiles('default/{*,n[1-3]/*}');
      await tour.run(STOPPED_LINES);
      tour.noteFiles('default/n[1-3]/data/{*,snap/*,wal/*}');

      for (const id of ['n2', 'n3']) {
        rmSync(`${tour.words['home']}/default/${id}/data`, { recursive: true });
      }
      await tour.run(RECOVERY_LINES);
    }),

  lab: () =>
    inNewHome(async (tour) => {
      await tour.run(LAB_LINES);
      tour.noteFiles('.work/{torture/report.json,raftkv-tui/lessons.json}');
    }),
};
