import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { notifySystemd } from '../../../../src/store/node/process/systemd.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'raftkv-systemd-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

it.each([
  ['ready', '--ready'],
  ['stopping', 'STOPPING=1'],
] as const)(
  'tells the supervisor that this very process is %s, as systemd 252 takes it',
  async (state, word) => {
    const program = join(folder, 'systemd-notify');
    writeFileSync(program, `#!/bin/sh\necho "$@ to $NOTIFY_SOCKET" > "${folder}/said"\n`);
    chmodSync(program, 0o755);
    notifySystemd(state, () => {}, {
      PATH: `${folder}:${process.env['PATH']}`,
      NOTIFY_SOCKET: '/run/notify',
    });
    await expect
      .poll(() => readFileSync(join(folder, 'said'), 'utf8'))
      .toBe(`${word} --pid=${process.pid} to /run/notify\n`);
  },
);

it('logs that the program is missing, and runs on', async () => {
  const log = vi.fn();
  notifySystemd('ready', log, { PATH: folder, NOTIFY_SOCKET: '/run/notify' });
  await expect
    .poll(() => log)
    .toHaveBeenCalledWith('warn', expect.stringContaining('systemd'), expect.anything());
});

it('does nothing without a supervisor', () => {
  const log = vi.fn();
  notifySystemd('ready', log, { PATH: folder });
  expect(log).not.toHaveBeenCalled();
});
