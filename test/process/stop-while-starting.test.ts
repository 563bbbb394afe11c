import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import {
  findCluster,
  findMemberProcesses,
} from '../../src/hosting/local/processes/find-cluster.ts';
import { programFile } from '../../src/hosting/system/program.ts';
import { searchCases } from '../support/search-size.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { freshHome } from './in-home.ts';

const PROGRAM = programFile();
/** A disk that never opens what is in a node's store. */
const NO_FILES = `
const fs = require('node:fs');
const { open } = fs;
let told = false;
const tell = () => told || (told = process.stderr.write('opening'));
setInterval(() => {}, 1_000);
fs.open = (path, ...rest) => (String(path).includes('/data/') ? tell() : open(path, ...rest));
`;

const SIGNALS = searchCases<NodeJS.Signals>(['SIGINT', 'SIGTERM', 'SIGHUP'], ['SIGHUP']);

describe('a start', () => {
  const home = freshHome();

  it.each(SIGNALS)('stops the nodes that it has launched when it gets %s', async (signal) => {
    // The nodes never serve, so the start cannot succeed before the signal arrives.
    const hook = join(home.path, 'no-files.cjs');
    await writeFile(hook, `if (process.argv.includes('--config')) {${NO_FILES}}`);
    const start = spawn(
      process.execPath,
      [PROGRAM, 'start', '2', '--detach', '--home', home.path],
      {
        env: { ...process.env, NODE_OPTIONS: `--require "${hook}"` },
        stdio: ['ignore', 'ignore', 'pipe'],
      },
    );

    home.atEnd(() => void start.kill('SIGKILL'));
    let said = '';
    start.stderr.on('data', (chunk: Buffer) => {
      said += chunk.toString();
      // The terminal is closed as well: output from here on is lost.
      if (said.includes('nodes up') && start.kill(signal)) start.stderr.destroy();
    });

    expect(await once(start, 'exit')).toEqual([130, null]);
    const { dir, file } = await findCluster({ home: home.path });
    expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual([
      'down',
      'down',
    ]);
  });
});

// The bug: the node first read its whole store and served, and only then stopped. `stop` had killed
// it by then.
it('a node that is told to stop while it reads its store ends at once', async () => {
  const cluster = await embeddedCluster({ nodes: 1 });
  const { dir } = cluster;
  const client = await cluster.client();
  await client.put('a', '1');
  await cluster.stop();
  const hook = join(cluster.home, 'no-files.cjs');
  await writeFile(hook, NO_FILES);
  const node = spawn(
    process.execPath,
    ['--require', hook, PROGRAM, 'node', '--config', clusterFilePaths.config(dir, 'n1')],
    {
      stdio: ['ignore', 'ignore', 'pipe'],
    },
  );

  onTestFinished(() => void node.kill('SIGKILL'));
  let told = '';
  node.stderr.on('data', (chunk: Buffer) => {
    told += chunk.toString();
    if (told === 'opening') node.kill('SIGTERM');
  });

  expect(await once(node, 'close')).toEqual([0, null]);
  expect(told).toContain('"node":"n1","level":"info","message":"stopping"');
  await cluster.startNode('n1');
  expect((await client.get('a')).kv?.value).toBe('1');
});
