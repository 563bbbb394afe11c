import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { CliIo } from '../../../src/commands/terminal/io.ts';
import { openExportFile, openExportTarget } from '../../../src/commands/transfer/export-target.ts';
import { evaluateAsWindows } from '../../support/as-windows.ts';

const REFUSED = {
  NUL: "Windows reserves the name 'NUL' for a device",
  'con.tar.gz': "Windows reserves the name 'con' for a device",
  'at-17:15.backup': "a file name cannot contain ':' on Windows",
  'what?.csv': "a file name cannot contain '?' on Windows",
  'dot.': 'a file name cannot end with a dot or a space on Windows',
  'space ': 'a file name cannot end with a dot or a space on Windows',
};
const ACCEPTED = ['.env', 'C:keys.csv', 'config.nul', "zoë's keys.csv"];

let dir = '';
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-target-'));
});
afterEach(() => rmSync(dir, { recursive: true }));

it('on Windows, refuses a name that other programs cannot use, and leaves no file', () => {
  const reasons = evaluateAsWindows(`
    const { openExportTarget } = await import('./commands/transfer/export-target.ts');
    process.chdir(${JSON.stringify(dir)});
    const reasons = {};
    for (const name of ${JSON.stringify([...Object.keys(REFUSED), ...ACCEPTED])})
      reasons[name] = await openExportTarget(name, { out: process.stdout, err: process.stderr }, new AbortController().signal)
        .then((target) => target.finish(), (error) => error.next);
    return reasons;`);
  expect(reasons).toEqual(REFUSED);
  expect(readdirSync(dir).sort()).toEqual(ACCEPTED);
});

it('writes the same names on other systems', async () => {
  for (const name of Object.keys(REFUSED)) await (await openExportFile(join(dir, name))).finish();
  expect(readdirSync(dir).sort()).toEqual(Object.keys(REFUSED).sort());
});

it('on Windows, warns that PowerShell can damage standard output, unless that is a terminal', () => {
  const warnings = evaluateAsWindows(`
    const { openExportTarget } = await import('./commands/transfer/export-target.ts');
    const warnings = {};
    for (const name of ['pipe', 'terminal'])
      await openExportTarget('-', { out: { isTTY: name === 'terminal' }, err: { write: (text) => (warnings[name] = text) } });
    return warnings;`);
  expect(warnings).toEqual({ pipe: expect.stringMatching(/^warning: PowerShell .* Name a file/) });
});

it('can write a last line to a named pipe after an interruption', async () => {
  const path = join(dir, 'pipe');
  execFileSync('mkfifo', [path]);
  const received = readFile(path, 'utf8');
  const interrupt = new AbortController();
  const target = await openExportTarget(path, {} as CliIo, interrupt.signal);
  interrupt.abort();
  await target.write('last\n');
  await target.discard();
  expect(await received).toBe('last\n');
});
