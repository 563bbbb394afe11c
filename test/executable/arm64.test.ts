import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { findFreePorts } from '../../src/hosting/system/ports.ts';
import { ROOT } from '../docs/pages.ts';
import { freshHome, until } from '../process/in-home.ts';
import { runCommand } from '../process/run-command.ts';
import { needs } from '../support/programs.ts';

const home = freshHome();

it.runIf(process.env['NODE_RELEASE']?.includes('linux-arm64'))(
  'builds the file for arm64, whose node serves under qemu',
  needs('qemu-aarch64'),
  async () => {
    const file = join(home.path, 'raftkv-tui');
    const prod = join(home.path, 'prod');
    await promisify(execFile)(process.execPath, [
      join(ROOT, 'build/executable.mjs'),
      file,
      'linux-arm64',
    ]);

    const [port] = await findFreePorts(1);
    await runCommand(['init', '--node', `n1=127.0.0.1:${port}`, '--out', prod], {});
    const args = [
      '-L',
      '/usr/aarch64-linux-gnu',
      file,
      'node',
      '--config',
      join(prod, 'n1/node.json'),
    ];

    const node = spawn('qemu-aarch64', args, {
      env: { PATH: process.env['PATH'], HOME: home.path },
    });

    const closed = once(node, 'close');
    onTestFinished(async () => {
      node.kill('SIGKILL');
      await closed;
    });

    let log = '';
    for (const stream of [node.stdout, node.stderr]) {
      stream.on('data', (text) => {
        log += text;
      });
    }

    await until(
      () => log.includes('"serving"') || node.exitCode !== null || node.signalCode !== null,
    );

    expect(log).toContain('"serving"');
    // The first calls can time out while the emulator translates their code.
    await until(
      async () => (await runCommand(['put', 'color', 'red', '--cluster', prod], {})).exit === 0,
    );

    expect(await runCommand(['get', 'color', '--cluster', prod], {})).toMatchObject({
      exit: 0,
      out: 'red',
    });
  },
);
