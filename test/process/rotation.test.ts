/**
 * Tokens and certificates are replaced while a cluster over TLS works under load: no call fails.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'node:tls';
import { expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { realClock } from '../../src/base/clock.ts';
import { ClusterClient } from '../../src/client/cluster-client.ts';
import { createMachineFolders } from '../../src/hosting/deploy/machine-folders.ts';
import { issueNodeCertificate } from '../../src/hosting/system/certificates.ts';
import { findFreePorts } from '../../src/hosting/system/ports.ts';
import { CredentialWatch } from '../../src/store/node/config/credential-watch.ts';
import { loadNodeConfig } from '../../src/store/node/config/load-config.ts';
import { startEmbeddedNode } from '../support/node-group.ts';
import { freshHome, until } from './in-home.ts';

const home = freshHome();
const PROGRAM = resolve(import.meta.dirname, '../../bin/raftkv-tui.js');
/** Without it, the load takes a whole processor. */
const WRITE_PAUSE_MS = 10;

function run(config: string): ChildProcess {
  const child = spawn(process.execPath, [PROGRAM, 'node', '--config', config], { stdio: 'ignore' });
  home.atEnd(async () => {
    const ended = new Promise((done) => child.once('exit', done));
    child.kill('SIGKILL');
    await ended;
  });
  return child;
}

/** Runs a node in this process. It polls its credentials more often than a node process does. */
async function runEmbedded(config: string): Promise<void> {
  const node = await startEmbeddedNode(config, `${config}.log`);
  home.atEnd(() => node.stop());
  new CredentialWatch(config, await loadNodeConfig(config), node, () => {}).start({
    every: (_, poll) => {
      const cancel = realClock.every(100, poll);
      home.atEnd(cancel);
      return cancel;
    },
  });
}

function servedSerial(port: number, ca: string): Promise<string> {
  return new Promise((done, fail) => {
    const socket = connect({ port, host: '127.0.0.1', ca }, () => {
      done(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    }).once('error', fail);
  });
}

it('replaces the tokens and certificates of a cluster under load without a failed call', async () => {
  const ports = await findFreePorts(3);
  const machines = ports.map((port, i) => ({ id: `n${i + 1}`, host: '127.0.0.1', port }));
  const { dir, members } = await createMachineFolders({ out: join(home.path, 'prod'), machines });
  const nodes = members.map(({ id }) => ({ id, folder: join(dir, id) }));
  const n1 = run(join(dir, 'n1', 'node.json'));
  for (const { folder } of nodes.slice(1)) await runEmbedded(join(folder, 'node.json'));
  const ca = await readFile(join(dir, 'ca.crt'), 'utf8');
  const oldToken = (await readFile(join(dir, 'client.token'), 'utf8')).trim();
  const clientWith = (token: string) => {
    const client = new ClusterClient({ endpoints: members, token, tls: { ca } });
    home.atEnd(() => client.close());
    return client;
  };

  let client = clientWith(oldToken);
  await client.put('first', '0', { deadlineMs: 20_000 });
  const load = { stop: false, written: 0 };
  const writing = (async () => {
    while (!load.stop) {
      load.written += 1;
      await client.put('counter', String(load.written));
      await sleep(WRITE_PAUSE_MS);
    }
  })();

  const authority = { certificate: ca, key: await readFile(join(dir, 'ca.key'), 'utf8') };
  const before = await Promise.all(ports.map((port) => servedSerial(port, ca)));
  const fresh = 'fresh'.padEnd(64, '0');
  for (const { folder, id } of nodes) {
    const { certificate, key } = await issueNodeCertificate(authority, id, '127.0.0.1');
    await writeFile(join(folder, 'node.crt'), certificate);
    await writeFile(join(folder, 'node.key'), key, { mode: 0o600 });
    await writeFile(join(folder, 'client.token'), `${oldToken} old\n${fresh} new\n`, {
      mode: 0o600,
    });
  }

  // The other nodes notice the new files by themselves, and so does n1 the second time.
  n1.kill('SIGHUP');
  for (const [place, port] of ports.entries()) {
    await until(async () => ((await servedSerial(port, ca)) === before[place] ? null : true));
  }

  const renewed = clientWith(fresh);
  await Promise.all(
    members.map(({ id }) => until(() => renewed.status(asNodeId(id)).catch(() => null))),
  );

  client = renewed;
  const lastOld = load.written;
  await until(async () => load.written > lastOld || null);
  for (const { folder } of nodes) {
    await writeFile(join(folder, 'client.token'), `${fresh} new\n`, { mode: 0o600 });
  }

  for (const { id } of members) {
    const isRefused = () =>
      clientWith(oldToken)
        .status(asNodeId(id), { deadlineMs: 1_000, retry: false })
        .then(
          () => false,
          (error) => error.kind === 'UNAUTHENTICATED',
        );
    await until(isRefused, 200);
  }

  load.stop = true;
  await writing;
  expect(await renewed.get('counter')).toMatchObject({ kv: { value: String(load.written) } });
}, 90_000);
