/**
 * Binds `raftkv-tui/testing` to vitest. `testCluster` is for tests that need a running cluster; a home is for those that start,
 * stop or damage clusters themselves.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, onTestFinished } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import { createTestHome, type TestHome } from '../../src/cli/testing/test-home.ts';
import {
  startCluster as startTestCluster,
  type TestCluster,
  type TestClusterOptions,
} from '../../src/cli/testing/testing-library.ts';
import { ClusterClient } from '../../src/client/client.ts';
import { readAccessToken } from '../../src/ops/cluster/files/directory.ts';
import { findCluster } from '../../src/ops/cluster/files/find-cluster.ts';
import type { StartClusterOptions } from '../../src/ops/cluster/launch/launch.ts';
import { listClusters, type StartedCluster, startCluster, stopCluster } from '../../src/ops/cluster/launch/lifecycle.ts';
import { openLocalCluster } from '../../src/ops/cluster/open-driver.ts';

const NODE_START_MS = 3_000;

/** A cluster that is closed at the end of the test. */
export async function testCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  const cluster = await startTestCluster(options);
  onTestFinished(() => cluster.close());
  return cluster;
}

export class Home {
  #folder: TestHome | null = null;
  readonly #closers: (() => Promise<void> | void)[] = [];

  get path(): string {
    return this.#folder?.path ?? '';
  }

  async create(): Promise<void> {
    this.#folder = await createTestHome();
  }

  /** Starts a detached cluster, or those of its nodes that are down. */
  start(options: StartClusterOptions = {}): Promise<StartedCluster> {
    return startCluster({ home: this.path, count: 3, ...options });
  }

  stop(name = 'default'): Promise<readonly string[]> {
    return stopCluster({ home: this.path, name });
  }

  /** A client that is closed at the end of the test. */
  async client(name = 'default'): Promise<ClusterClient> {
    const { dir, file } = await findCluster({ home: this.path, name });
    const client = new ClusterClient({ endpoints: file.nodes, token: await readAccessToken(dir, 'client') });
    this.atEnd(() => client.close());
    return client;
  }

  /** Until every node has an entry on its disk: one that has none counts as lost when it comes back. */
  async filled(name = 'default'): Promise<void> {
    const client = await this.client(name);
    const { file } = await findCluster({ home: this.path, name });
    for (const { id } of file.nodes) await until(async () => ((await client.status(asNodeId(id))).commitIndex > 0 ? true : null));
  }

  atEnd(close: () => Promise<void> | void): void {
    this.#closers.unshift(close);
  }

  /** Closes what the last test opened, and heals all faults of the clusters that run. */
  async heal(): Promise<void> {
    for (const close of this.#closers.splice(0)) await close();
    for (const { name, nodes } of await listClusters(this.path)) {
      if (nodes.every(({ state }) => state === 'down')) continue;
      const driver = await openLocalCluster(name, { home: this.path, watch: false });
      if (driver.status().faults.length > 0) await driver.act({ type: 'heal', fault: null });
      await driver.close();
    }
  }

  async clear(): Promise<void> {
    for (const close of this.#closers.splice(0)) await close();
    await this.#folder?.remove();
  }
}

class SharedHome extends Home {
  /** Nodes that the test before has started may not serve yet: each is given a moment. */
  override async start(options: StartClusterOptions = {}): Promise<StartedCluster> {
    const started = await super.start(options);
    const client = await this.client(started.file.name);
    await Promise.all(
      started.file.nodes.map(({ id }) => client.status(asNodeId(id), { deadlineMs: NODE_START_MS }).catch(() => null)),
    );
    return started;
  }
}

/** A fresh home for each test of a file. */
export function freshHome(): Home {
  const home = new Home();
  beforeEach(() => home.create());
  afterEach(() => home.clear());
  return home;
}

/**
 * One home for all tests of a file: `start` resumes the cluster that the test before has left, with its data and without faults. It
 * saves the start of a process for each node and test.
 */
export function sharedHome(): Home {
  const home = new SharedHome();
  beforeAll(() => home.create());
  afterEach(() => home.heal());
  afterAll(() => home.clear());
  return home;
}

/** Asks again every `pauseMs` until the answer is not null; the test's own time limit ends it. */
export async function until<T>(ask: () => Promise<T | null> | T | null, pauseMs = 20): Promise<T> {
  for (;;) {
    const answer = await ask();
    if (answer !== null) return answer;
    await sleep(pauseMs);
  }
}

/** The one of `among` that leads and that all of them follow. */
export function leaderOf(client: ClusterClient, among: readonly NodeId[]): Promise<NodeId> {
  return until(async () => {
    const answers = await Promise.all(among.map((id) => client.status(id, { deadlineMs: 500, retry: false }).catch(() => null)));
    const leader = answers[0]?.leader ?? null;
    const agreed = answers.every((status) => status?.leader === leader);
    return agreed && leader !== null && among.includes(leader) ? leader : null;
  });
}

export const ids = (count: number): readonly NodeId[] => Array.from({ length: count }, (_, place) => asNodeId(`n${place + 1}`));
