import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { z } from 'zod';
import { asNodeId } from '../../src/base/brand.ts';
import { poll } from '../../src/base/wait.ts';
import { ClusterClient } from '../../src/client/cluster-client.ts';
import { readAccessToken, readClusterConfig } from '../../src/hosting/local/folder/directory.ts';
import { stopCluster } from '../../src/hosting/local/launch/lifecycle.ts';
import { findNodeProcess } from '../../src/hosting/local/processes/processes.ts';
import type { Measurable, Servers } from '../etcd/measure.ts';

const NODES = ['n1', 'n2', 'n3'].map(asNodeId);
const DEADLINE_MS = 120_000;

/**
 * Three local nodes that the commands of a given build start and load. `open` returns a client of
 * this build.
 */
export class BuildCluster implements Measurable {
  readonly #home: string;
  readonly #name: string;
  #build = '';

  constructor(home: string, name: string) {
    this.#home = home;
    this.#name = name;
  }

  get #dir(): string {
    return join(this.#home, this.#name);
  }

  /** `build` is the folder of a built clone. A stopped cluster may be started with another one. */
  async start(build: string): Promise<this> {
    this.#build = build;
    await this.#run('start', `${NODES.length}`, '--detach');
    return this;
  }

  /** Returns the records per second of the whole command, including the start of its process. */
  async import(file: string, flags: readonly string[]): Promise<number> {
    const startedAt = performance.now();
    const summary = await this.#run('import', file, ...flags, '--json');
    const { imported } = z.object({ imported: z.number() }).parse(JSON.parse(summary));
    return (1_000 * imported) / (performance.now() - startedAt);
  }

  async open(): Promise<ClusterClient> {
    const [config, token] = await Promise.all([
      readClusterConfig(this.#dir),
      readAccessToken(this.#dir, 'client'),
    ]);
    return new ClusterClient({
      endpoints: config?.nodes ?? [],
      token,
      defaultDeadlineMs: DEADLINE_MS,
    });
  }

  async servers(): Promise<Servers> {
    await using client = await this.open();
    const leader = await poll(async () => (await client.status(asNodeId('n1'))).leader, {
      timeoutMs: DEADLINE_MS,
    });
    if (leader === null) throw new Error('no node leads');
    const pidOf = async (id: string): Promise<number> =>
      (await findNodeProcess(this.#dir, id)).pid ?? 0;
    return {
      leader: await pidOf(leader),
      followers: await Promise.all(NODES.filter((id) => id !== leader).map(pidOf)),
    };
  }

  async stop(): Promise<void> {
    await stopCluster({ home: this.#home, name: this.#name });
  }

  async remove(): Promise<void> {
    await this.stop();
    rmSync(this.#dir, { recursive: true, force: true });
  }

  async #run(...args: readonly string[]): Promise<string> {
    const command = [
      join(this.#build, 'bin/raftkv-tui.js'),
      ...args,
      '--home',
      this.#home,
      '--cluster',
      this.#name,
    ];
    return (await promisify(execFile)(process.execPath, command)).stdout;
  }
}
