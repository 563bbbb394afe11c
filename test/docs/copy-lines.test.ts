import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Deployment } from '../../src/cluster/platform/platform.ts';
import { platformCommands, SYSTEMD } from '../../src/cluster/platform/platform-commands.ts';
import { readPage } from './pages.ts';

const NODES: readonly (readonly [Deployment, string])[] = [
  [{ platform: 'systemd' }, 'n1'],
  [{ platform: 'compose' }, 'n1'],
  [{ platform: 'kubernetes', namespace: 'shop' }, 'kv-0'],
];

it('shows the lines with which doctor has the operator copy a data folder', () => {
  const place = { host: 'host1', operatorDir: 'dev' };
  const advised = NODES.map(([deployment, id]) => platformCommands(deployment).copyData(id, place));

  expect(readPage('docs/operate/recovery.md').match(/^rm -rf .*/gm)).toEqual(advised);
});

it('gives a copy its name only if the stream is whole, so that the line can be repeated', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'raftkv-copy-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, 'data'));
  writeFileSync(join(cwd, 'data', 'log'), 'entries');
  const line = SYSTEMD.copyData('n1', { host: 'host1', operatorDir: '.' });
  const copyThrough = (link: string) =>
    spawnSync('bash', ['-c', `ssh() { tar "$4" -C data . | ${link}; }; ${line}`], { cwd }).status;

  // A plain archive is then cut at its second header, and a compressed one in the middle.
  const cut = 'dd bs=1 count=$([ "$4" = -c ] && echo 512 || echo 60)';
  expect(copyThrough(cut)).not.toBe(0);
  expect(existsSync(join(cwd, 'disks', 'n1'))).toBe(false);

  expect(copyThrough('cat')).toBe(0);
  expect(readdirSync(join(cwd, 'disks', 'n1'))).toEqual(['log']);
});
