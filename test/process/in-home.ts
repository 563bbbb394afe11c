/**
 * Binds `raftkv-tui/testing` to vitest. An empty home is for tests of the commands and functions
 * that create clusters.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeEach, onTestFinished } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import { createTestHome, type TestHome } from '../../src/cli/testing/test-home.ts';
import {
  startCluster,
  type TestCluster,
  type TestClusterOptions,
} from '../../src/cli/testing/testing-library.ts';
import { ClusterClient } from '../../src/client/cluster-client.ts';
import { readAccessToken } from '../../src/hosting/local/folder/directory.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';

/** A cluster that is closed at the end of the test. */
export async function testCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.close());
  return cluster;
}

/**
 * One cluster for all tests of a suite. Each test gets it healed, with the data that the test
 * before has left.
 */
export function shareBetweenTests<T extends { heal(): Promise<unknown>; close(): Promise<void> }>(
  start: () => Promise<T>,
): () => Promise<T> {
  let cluster: T | undefined;
  afterAll(() => cluster?.close());
  return async () => {
    await cluster?.heal();
    cluster ??= await start();
    return cluster;
  };
}

export const sharedCluster = (options: TestClusterOptions = {}) =>
  shareBetweenTests(() => startCluster(options));

export class Home {
  #folder: TestHome | null = null;
  readonly #closers: (() => Promise<void> | void)[] = [];

  get path(): string {
    return this.#folder?.path ?? '';
  }

  async create(): Promise<void> {
    this.#folder = await createTestHome();
  }

  /** A client that is closed at the end of the test. */
  async client(name = 'default'): Promise<ClusterClient> {
    const { dir, file } = await findCluster({ home: this.path, name });
    const client = new ClusterClient({
      endpoints: file.nodes,
      token: await readAccessToken(dir, 'client'),
    });
    this.atEnd(() => client.close());
    return client;
  }

  atEnd(close: () => Promise<void> | void): void {
    this.#closers.unshift(close);
  }

  async clear(): Promise<void> {
    for (const close of this.#closers.splice(0)) await close();
    await this.#folder?.remove();
  }
}

/** A fresh home for each test of a file. */
export function freshHome(): Home {
  const home = new Home();
  beforeEach(() => {
    // Registered first, so it runs after the test's own cleanup.
    onTestFinished(() => home.clear());
    return home.create();
  });
  return home;
}

type NotYet = null | undefined | false;

/**
 * Asks again every `pauseMs` while the answer is null, undefined or false. The test's own time
 * limit ends it.
 */
export async function until<T>(
  ask: () => Promise<T | NotYet> | T | NotYet,
  pauseMs = 50,
): Promise<T> {
  for (;;) {
    const answer = await ask();
    if (answer !== null && answer !== undefined && answer !== false) return answer;
    await sleep(pauseMs);
  }
}

/** The one of `among` that leads and that all of them follow. */
export function leaderOf(client: ClusterClient, among: readonly NodeId[]): Promise<NodeId> {
  return until(async () => {
    const answers = await Promise.all(
      among.map((id) => client.status(id, { deadlineMs: 500, retry: false }).catch(() => null)),
    );
    const leader = answers[0]?.leader ?? null;
    const agreed = answers.every((status) => status?.leader === leader);
    return agreed && leader !== null && among.includes(leader) ? leader : null;
  });
}

export const ids = (count: number): readonly NodeId[] =>
  Array.from({ length: count }, (_, place) => asNodeId(`n${place + 1}`));
