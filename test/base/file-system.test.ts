import {
  mkdirSync,
  mkdtempSync,
  promises,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { fsyncDir, isDeviceName, rename, warnOfExposedTokens } from '../../src/base/file-system.ts';
import { evaluateAsWindows } from '../support/as-windows.ts';

let dir = '';
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-files-'));
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(dir, { recursive: true });
});

/** `fail` makes the next calls of a function throw these codes. */
const onWindows = (body: string): Record<string, unknown> =>
  evaluateAsWindows(
    `const fs = require('node:fs');
    const files = await import('./base/file-system.ts');
    process.chdir(${JSON.stringify(dir)});
    const codeOf = (work) => Promise.resolve().then(work).then(() => 'ok', ({ code }) => code);
    const fail = (owner, name, ...codes) => {
      const real = owner[name];
      owner[name] = function (...args) {
        if (codes.length > 0) throw Object.assign(new Error(), { code: codes.shift() });
        return real.apply(this, args);
      };
      require('node:module').syncBuiltinESMExports();
    };
    ${body}`,
    { HOME: join(dir, 'ann') },
  );

describe('on Windows', () => {
  it('a rename or deletion waits for a reader, but not for ever, and not after another error', () => {
    writeFileSync(join(dir, 'a'), '');
    const results = onWindows(`
      fail(fs.promises, 'rename', 'EIO', 'EPERM', 'EBUSY');
      fail(fs, 'renameSync', ...Array(30).fill('EPERM'));
      fail(fs.promises, 'rm', 'EBUSY', 'ENOTEMPTY');
      return {
        broken: await codeOf(() => files.rename('a', 'b')),
        busy: await codeOf(() => files.rename('a', 'b')),
        held: await codeOf(() => files.renameSync('b', 'c')),
        released: await codeOf(() => files.renameSync('b', 'c')),
        removed: await codeOf(() => files.removeFolder('c')),
      };`);

    expect(results).toEqual({
      broken: 'EIO',
      busy: 'ok',
      held: 'EPERM',
      released: 'ok',
      removed: 'ok',
    });

    expect(readdirSync(dir)).toEqual([]);
  });

  it('a folder replaces only an empty folder', () => {
    for (const name of ['new/a', 'full/b', 'empty']) {
      mkdirSync(join(dir, name), { recursive: true });
    }

    const results = onWindows(`
      const { rename } = fs.promises;
      fs.promises.rename = (from, to) => (fs.existsSync(to) ? Promise.reject({ code: 'EPERM' }) : rename(from, to));
      return { full: await codeOf(() => files.rename('new', 'full')), empty: await codeOf(() => files.rename('new', 'empty')) };`);

    expect(results).toEqual({ full: 'ENOTEMPTY', empty: 'ok' });
    expect(readdirSync(dir, { recursive: true }).toSorted()).toEqual([
      'empty',
      'empty/a',
      'full',
      'full/b',
    ]);
  });

  it('a failed sync is ignored only for a folder that cannot be synced, and is never repeated', () => {
    writeFileSync(join(dir, 'a'), '');
    const results = onWindows(`
      const file = await fs.promises.open('a');
      await file.close();
      const results = {};
      for (const code of ['EPERM', 'EINVAL', 'EIO', 'ENOSPC']) {
        fail(Object.getPrototypeOf(file), 'sync', code, code);
        results[code] = [await codeOf(() => files.fsyncFile('a')), await codeOf(() => files.fsyncDir('a'))];
      }
      return results;`);

    expect(results).toEqual({
      EPERM: ['EPERM', 'ok'],
      EINVAL: ['EINVAL', 'ok'],
      EIO: ['EIO', 'EIO'],
      ENOSPC: ['ENOSPC', 'ENOSPC'],
    });
  });

  it('tokens outside the profile cause a warning, also behind a link', () => {
    for (const name of ['ann/clusters', 'anna']) mkdirSync(join(dir, name), { recursive: true });
    symlinkSync('../anna', join(dir, 'ann/link'));
    const results = onWindows(`
      const warnings = {};
      for (const path of ['ann/clusters', 'anna', 'ann/link']) files.warnOfExposedTokens(path, { write: (text) => (warnings[path] = text) });
      return warnings;`);
    const warning = expect.stringContaining('is outside your profile');
    expect(results).toEqual({ anna: warning, 'ann/link': warning });
  });

  it('some names are devices', () => {
    expect(
      onWindows("return ['con', 'config', 'nul', 'com1', 'com10'].filter(files.isDeviceName)"),
    ).toEqual(['con', 'nul', 'com1']);
  });
});

it('other systems get none of the exceptions for Windows', async () => {
  const refusal = Object.assign(new Error('refused'), { code: 'EPERM' });
  vi.spyOn(promises, 'rename').mockRejectedValueOnce(refusal);
  await expect(rename(dir, dir)).rejects.toBe(refusal);
  vi.spyOn(promises, 'open').mockRejectedValueOnce(refusal);
  await expect(fsyncDir(dir)).rejects.toBe(refusal);
  warnOfExposedTokens('/', { write: expect.unreachable });
  expect(isDeviceName('con')).toBe(false);
});
