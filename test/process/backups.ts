/** What the tests of backup and recovery share. */
import { expect, onTestFinished } from 'vitest';
import { RaftKvClient } from '../../src/cli/client-library.ts';
import type { ClusterClient } from '../../src/client/cluster-client.ts';
import { readRangePages } from '../../src/client/reading/range-reader.ts';
import { runCommand } from './run-command.ts';

/** The printed JSON of a command that succeeds. */
export async function jsonOf(home: string, ...args: string[]): Promise<Record<string, unknown>> {
  const { err, exit, out } = await runCommand([...args, '--json'], {
    RAFTKV_HOME: home,
    XDG_CONFIG_HOME: home,
    XDG_STATE_HOME: home,
  });
  expect(exit, err).toBe(0);
  return JSON.parse(out);
}

export async function clientOf(home: string, cluster: string): Promise<ClusterClient> {
  const client = await RaftKvClient.local({ home, cluster });
  onTestFinished(() => client.close());
  return client;
}

export async function contentOf(client: ClusterClient): Promise<readonly (readonly string[])[]> {
  const found: (readonly string[])[] = [];
  for await (const page of readRangePages(client, {})) {
    found.push(...page.kvs.map(({ key, value }) => [key, value]));
  }
  return found.toSorted();
}
