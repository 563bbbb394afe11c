/** A local cluster gives its tokens, values and files to no one that the user has not named. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { asLogIndex, asNodeId } from '../../src/base/brand.ts';
import { HAS_PROC } from '../../src/base/platform.ts';
import { readAccessToken } from '../../src/hosting/local/folder/directory.ts';
import { startCluster } from '../../src/hosting/local/launch/lifecycle.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { createLocalClusterClient } from '../../src/hosting/local/processes/local-client.ts';
import { freshHome, until } from './in-home.ts';
import { runCommand } from './run-command.ts';

const home = freshHome();
const n1 = asNodeId('n1');
const cli = (line: string) => runCommand(line.split(' '), { RAFTKV_HOME: home.path });

it('sends no token to a program that has taken the port of a killed node', async () => {
  await startCluster({ home: home.path, count: 3, detach: true });
  const { dir, file } = await findCluster({ home: home.path });
  await using client = await createLocalClusterClient(dir, file, 'client');
  await cli('fault kill n3 --yes');

  let received = '';
  const other = createServer((socket) => {
    socket.on('error', () => {});
    socket.on('data', (data) => {
      received += data;
      socket.destroy();
    });
  });
  onTestFinished(() => void other.close());
  await once(other.listen(file.nodes[2]?.port, '127.0.0.1'), 'listening');

  // A node that has just started has tried each of its peers.
  await cli('fault restart n1');
  const linkToN3 = async () => (await client.status(n1)).links.find(({ peer }) => peer === 'n3');
  await until(async () => (await linkToN3())?.failure !== undefined);

  const headers = { authorization: `Bearer ${await readAccessToken(dir, 'client')}` };
  const relayed = new WebSocket(`${file.nodes[0]?.url}/members/n3`, { headers });
  expect(String(await once(relayed, 'error'))).toContain('502');

  const refused = await cli('fault restart n3');
  expect(received).toBe('');
  expect(refused.err).toContain('is in use by another program');

  await once(other.close(), 'close');
  await cli('fault restart n3');
  await until(async () => (await linkToN3())?.connected);
});

it('shows no compacted value in the log of a node', async () => {
  await startCluster({ home: home.path, count: 1, detach: true });
  const client = await home.client();
  const readLog = async () =>
    JSON.stringify(
      await client.call(
        'node.log',
        { from: asLogIndex(1), limit: 99, commands: true },
        { node: n1 },
      ),
    );

  await client.put('a', 'secret');
  await Promise.all([client.put('b', 'secret'), client.put('c', 'secret')]);
  await client.cas('a', 'secret', 'secret');
  await client.call('kv.txn', {
    compare: [{ key: 'a', target: 'value', result: 'equal', value: 'secret' }],
    success: [{ type: 'put', key: 'd', value: 'secret' }],
  });
  await client.put('kept', 'public');
  expect(await readLog()).toContain('secret');

  expect(await cli('compact --yes')).toMatchObject({ exit: 0 });
  expect(await readLog()).not.toContain('secret');
  expect(await readLog()).toContain('"isCompacted":true');
  expect(await readLog()).toMatch(/put a \\"…\\".*put kept \\"public\\"/);
});

it.runIf(HAS_PROC)('leaves the files of its caller to that caller', async () => {
  const program = join(import.meta.dirname, '../../bin/raftkv-tui.js');
  const script = `
    (flock 200 && "$0" "$1" start 1 --detach --quiet --home "$PWD") 200>job.lock >&2 || exit 2
    flock -n job.lock echo free || echo held`;
  const args = ['-c', script, process.execPath, program];
  expect((await promisify(execFile)('bash', args, { cwd: home.path })).stdout).toBe('free\n');
});
