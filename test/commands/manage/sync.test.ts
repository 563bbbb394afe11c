import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { StatusLine } from '../../../src/commands/terminal/status-line.ts';
import { RpcSocket } from '../../../src/protocol/connection/rpc/rpc-socket.ts';
import type { RunningNode } from '../../../src/store/node/start-node.ts';
import { cli } from '../../cli/fake-io.ts';
import { createFolders, startFolder, succeed } from './node-folders.ts';

let dir = '';
const nodes: RunningNode[] = [];
const run = (...argv: string[]) => cli([...argv, '--cluster', dir], { opensRealClusters: true });
const stopAll = () => Promise.all(nodes.splice(0).map((node) => node.stop()));

async function start(ids: readonly string[], mayDial?: Promise<void>): Promise<void> {
  for (const id of ids) nodes.push(await startFolder(join(dir, id), mayDial));
}

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-sync-'));
  await createFolders(dir, 3);
});
afterEach(async () => {
  vi.restoreAllMocks();
  await stopAll();
  rmSync(dir, { recursive: true });
});

it('says once that it waits for a leader, and continues when there is one', async () => {
  const show = vi.spyOn(StatusLine.prototype, 'show');
  await start(['n1']);
  const syncing = run('sync');
  await expect.poll(() => show.mock.calls).not.toEqual([]);
  await start(['n2', 'n3']);
  expect(await syncing).toMatchObject({
    exit: 0,
    err: 'waiting up to 15 s for a leader to answer\n',
  });
});

async function succeedBesideEmptiedNode(...argv: string[]): Promise<void> {
  await stopAll();
  rmSync(join(dir, 'n3/data'), { recursive: true });
  const mayDial = Promise.withResolvers<void>();
  await start(['n1', 'n2', 'n3'], mayDial.promise);
  // n3 keeps the id of its node.json until the command has asked every node.
  const close = vi.spyOn(RpcSocket.prototype, 'close').mockClear();
  const running = run(...argv);
  await expect.poll(() => close.mock.calls.length).toBeGreaterThanOrEqual(3);
  mayDial.resolve();
  const { err, exit } = await running;
  expect(exit, err).toBe(0);
}

it('waits for an emptied node to join the restored cluster, as other commands do', async () => {
  const backup = join(dir, 'backup');
  await start(['n1', 'n2', 'n3']);
  for (const line of [
    ['put', 'a', '1'],
    ['backup', backup],
    ['del', 'a'],
    ['restore', backup, '--live', '--yes'],
  ]) {
    await succeed(...line, '--cluster', dir);
  }

  await succeedBesideEmptiedNode('sync');
  await succeedBesideEmptiedNode('get', 'a');
});
