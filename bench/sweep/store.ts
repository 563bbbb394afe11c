/** One node, of this store or of etcd, that holds what the sweep's jobs need. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { findNodeProcess } from '../../src/hosting/local/processes/processes.ts';
import type { Cleanup } from '../cleanup.ts';
import { freePort } from '../etcd/contenders.ts';
import { EtcdCluster } from '../etcd/etcd-cluster.ts';
import { cpuMicros } from '../etcd/measure.ts';
import type { Situation } from './calls.ts';
import type { Contents, Job } from './jobs.ts';
import { recordsOf, type ValueKind } from './records.ts';

const RECENT_SHARE = 1 / 10;
const IDLE = { windowMs: 250, maxMicros: 10_000 };

export class SweptStore {
  /** The folder of a built clone, whose commands start and fill the store. */
  readonly clone: string;
  readonly env: NodeJS.ProcessEnv;
  pid = 0;
  situation: Situation;
  readonly #home: string;
  #target: readonly string[] = [];
  /** What b/ holds; null after a job has changed it. */
  #contents: Contents | null = 'nothing';
  /** Whether many keys were written since the last job began. */
  #hasWritten = false;

  constructor(clone: string, home: string, kind: ValueKind, keys: number) {
    this.clone = clone;
    this.#home = home;
    this.situation = { kind, keys, recentKeys: Math.ceil(keys * RECENT_SHARE), before: 0 };
    this.env = {
      ...process.env,
      RAFTKV_HOME: home,
      XDG_STATE_HOME: home,
      XDG_CONFIG_HOME: home,
      LANG: 'C.UTF-8',
    };
  }

  get program(): string {
    return join(this.clone, 'bin/raftkv-tui.js');
  }

  async start(): Promise<void> {
    await this.#run('start', '1', '--detach');
    this.pid = (await findNodeProcess(join(this.#home, 'default'), 'n1')).pid ?? 0;
    await this.#load();
  }

  /** Returns the URL for etcdctl. */
  async startEtcd(cleanup: Cleanup): Promise<string> {
    const etcd = EtcdCluster.launch(join(this.#home, 'etcd'), 1, await freePort(2), cleanup);
    const { pid, url } = await etcd.leader();
    this.pid = pid;
    this.#target = ['--endpoints', url];
    await this.#load();
    return url;
  }

  /** Gives the job what it needs, and returns its line without placeholders. */
  async prepare({ changesContents, line, needs }: Job): Promise<string> {
    if (needs !== undefined && needs !== this.#contents) await this.#fill(needs);
    if (this.#hasWritten) await this.#waitUntilIdle();
    this.#hasWritten = changesContents === true;
    if (changesContents) this.#contents = null;

    const { before, recentKeys } = this.situation;
    return line
      .replace('BEFORE', `${before}`)
      .replace('FIRST', `${before + 1}`)
      .replace('COUNT', `${recentKeys}`)
      .replace('ALL', this.#fileOf('all'))
      .replace('RECENT', this.#fileOf('recent'));
  }

  /** Snapshots and compactions follow many writes, and must not count for the next job. */
  async #waitUntilIdle(): Promise<void> {
    for (let isIdle = false; !isIdle;) {
      const before = cpuMicros([this.pid]);
      await sleep(IDLE.windowMs);
      isIdle = cpuMicros([this.pid]) - before <= IDLE.maxMicros;
    }
  }

  async #load(): Promise<void> {
    const { keys, kind, recentKeys } = this.situation;
    const lines = recordsOf(kind, keys).map((record) => `${JSON.stringify(record)}\n`);
    writeFileSync(this.#fileOf('all'), lines.join(''));
    writeFileSync(this.#fileOf('recent'), lines.slice(0, recentKeys).join(''));
    await this.#import('all', 'a/');
    this.#hasWritten = true;
  }

  async #fill(contents: Contents): Promise<void> {
    // A key makes sure that the delete finds something.
    await this.#run('put', 'b/', '');
    await this.#run('del', '--from', 'b/', '--to', 'd/', '--in-batches');
    const { revision } = JSON.parse(await this.#run('put', 'one', '1', '--json'));
    this.situation = { ...this.situation, before: revision };

    if (contents !== 'nothing') await this.#import(contents, 'b/');
    this.#hasWritten = true;
    this.#contents = contents;
  }

  async #import(records: 'all' | 'recent', prefix: string): Promise<void> {
    await this.#run('import', this.#fileOf(records), '--prefix', prefix, '--transactions');
    await this.#run('put', 'one', '1');
  }

  #fileOf(records: 'all' | 'recent'): string {
    return join(this.#home, `${records}.ndjson`);
  }

  async #run(...args: readonly string[]): Promise<string> {
    const words = [this.program, ...args, ...this.#target, '--yes'];
    return (await promisify(execFile)(process.execPath, words, { env: this.env })).stdout;
  }
}
