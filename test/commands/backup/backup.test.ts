/** A backup while the store changes: one moment of it, whole, or refused by name. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import { toAbortError } from '../../../src/client/call-errors.ts';
import { loadBackupFile } from '../../../src/commands/backup/backup-file.ts';
import { keepNewerBackup } from '../../../src/commands/backup/newer-backup.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { cli } from '../../cli/fake-io.ts';
import { changingStore, type WriteKey } from '../../support/changing-store.ts';
import { emitSignal } from '../../support/emit-signal.ts';
import { withMethods } from '../../support/fake-kv.ts';

let dir = '';
let file = '';
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-backup-'));
  file = join(dir, 'a.backup');
});
afterEach(() => rmSync(dir, { recursive: true }));

const fill = (write: WriteKey, keys: number): void => {
  for (let i = 0; i < keys; i += 1) write(`k${String(i).padStart(5, '0')}`, `value ü ${i}`);
};

describe('backup', () => {
  it('is the store at one revision, whatever is written meanwhile', async () => {
    const store = changingStore(50_000, (write, page) => {
      // Keys move between pages that are read and pages that are yet to come.
      for (const key of ['k00000', 'k02400', 'k01200x']) {
        write(key, page % 2 === 0 ? null : `${page}`);
      }
    });

    fill(store.write, 2_500);
    const whole = store.machine.hash();
    const run = await cli(['backup', file, '--json'], { cluster: store.cluster });
    const made = JSON.parse(run.out);
    expect(made).toMatchObject({
      file,
      keys: 2_500,
      revision: 2_500,
      hash: expect.stringMatching(/^[0-9a-f]{14}$/),
    });

    expect(store.machine.hash()).not.toBe(whole);
    const checked = JSON.parse((await cli(['backup', '--verify', file, '--json'])).out);
    expect(checked).toMatchObject({
      valid: true,
      keys: 2_500,
      revision: 2_500,
      hash: made.hash,
      time: made.time,
    });

    const again = await cli(['backup', `${file}2`, '--rev', '2500', '--json'], {
      cluster: store.cluster,
    });

    expect(JSON.parse(again.out)).toMatchObject({ keys: 2_500, revision: 2_500, hash: made.hash });
  });

  it('keeps each valid backup of a higher revision under another name, and replaces any other backup', async () => {
    const backUp = (keys: number) => {
      const { cluster, write } = changingStore(50_000, () => {});
      fill(write, keys);
      return cli(['backup', file, '--json', '--quiet'], { cluster });
    };

    writeFileSync(file, '');
    for (const name of ['a.backup.revision-3', 'a.backup.revision-3-2']) {
      for (const keys of [3, 3]) expect(await backUp(keys)).toMatchObject({ exit: 0, err: '' });
      const good = readFileSync(file);
      const { err, exit, out } = await backUp(0);
      expect([exit, JSON.parse(out)]).toMatchObject([
        0,
        { keys: 0, kept: { keys: 3, revision: 3 } },
      ]);
      expect(err).toContain(name);
      expect(readFileSync(join(dir, name))).toEqual(good);
    }

    expect(readdirSync(dir)).toHaveLength(3);
  });

  it('begins anew when its revision is forgotten, and leaves the old file when all are', async () => {
    const changeLastKey = (write: WriteKey): void => {
      for (let i = 0; i < 20; i += 1) write('k01499', String(i));
    };
    const once = changingStore(10, (write, page) =>
      page === 1 ? changeLastKey(write) : undefined,
    );
    fill(once.write, 1_500);
    expect(await cli(['backup', file], { cluster: once.cluster })).toMatchObject({
      exit: 0,
      out: expect.stringContaining('1520'),
    });

    const old = readFileSync(file);
    const always = changingStore(10, changeLastKey);
    fill(always.write, 1_500);
    const run = await cli(['backup', file], { cluster: always.cluster });
    expect(run).toMatchObject({ exit: 1, err: expect.stringContaining('is compacted') });
    expect([readFileSync(file).equals(old), readdirSync(dir)]).toEqual([true, ['a.backup']]);
    const piped = await cli(['backup', '-'], { cluster: always.cluster });
    expect(piped).toMatchObject({
      exit: 1,
      err: expect.stringContaining('the backup is incomplete'),
    });
  });

  it.each(['backup', 'export'])(
    '%s does not blame the cluster for Ctrl-C, and leaves no file',
    async (command) => {
      const { cluster, write } = changingStore(10, () => {
        emitSignal('SIGINT');
        throw toAbortError(
          new RpcError('NO_QUORUM', { detail: 'Cancelled; nothing was changed.' }),
        );
      });
      fill(write, 1_500);
      const run = await cli([command, join(dir, 'keys'), '--quiet'], { cluster });
      expect(run).toMatchObject({
        exit: 4,
        err: `raftkv-tui: Interrupted; ${join(dir, 'keys')} was not written.\n`,
      });
      expect(readdirSync(dir)).toEqual([]);
    },
  );

  it('saves values of any bytes, and the leases with which keys end', async () => {
    const { cluster, machine } = changingStore(10, () => {});
    const apply = (index: number, command: KvCommand) =>
      machine.apply(asLogIndex(index), encodeKvCommand(command));
    for (const index of [3, 5, 7]) {
      apply(index, { type: 'grant-lease', ttlMs: index * 1_000, request: null });
    }

    const success = [3, 7].map((lease) => ({
      type: 'put' as const,
      key: `lock/${lease}`,
      value: '\udcff',
      lease,
    }));

    apply(8, { type: 'transaction', compares: [], success, failure: [], request: null });
    const listLeases: typeof cluster.kv.listLeases = async ({ after = 0 } = {}) => {
      const rest = [...machine.leases.values()].filter(({ id }) => id > after);
      const leases = rest
        .slice(0, 1)
        .map(({ id, ttlMs }) => ({ id, ttlMs, remainingMs: 1, keyCount: 1 }));
      return { leases, more: rest.length > 1, count: machine.leases.size };
    };

    const run = await cli(['backup', file], {
      cluster: { ...cluster, kv: withMethods(cluster.kv, { listLeases }) },
    });

    expect(run).toMatchObject({ exit: 0 });
    const restored = (await loadBackupFile(file, { input: process.stdin, err: process.stderr }))
      .machine;
    expect(restored.get('lock/7')).toEqual(machine.get('lock/7'));
    expect(
      [...restored.leases.values()].map(({ id, ttlMs, keys }) => [id, ttlMs, [...keys]]),
    ).toEqual([
      [3, 3_000, ['lock/3']],
      [7, 7_000, ['lock/7']],
    ]);
  });

  it('stops checking the file that it would replace when it is interrupted', async () => {
    await cli(['backup', file], { cluster: changingStore(10, () => {}).cluster });
    const io = { input: process.stdin, err: process.stderr };
    await expect(keepNewerBackup(file, 0, io, AbortSignal.abort())).rejects.toThrow('interrupted');
  });

  it('shows the progress of a slow --verify, unless it is quiet', async () => {
    await cli(['backup', file], { cluster: changingStore(10, () => {}).cluster });
    let nowMs = 0;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => {
      nowMs += 5_000;
      return nowMs;
    });
    onTestFinished(() => clock.mockRestore());
    expect((await cli(['backup', '--verify', file])).err).toContain('100%  0 megabytes');
    expect((await cli(['backup', '--verify', file, '--quiet'])).err).toBe('');
  });

  it('saves an empty store', async () => {
    await cli(['backup', file], { cluster: changingStore(10, () => {}).cluster });
    expect((await cli(['backup', '--verify', file])).out).toMatch(
      /is valid: 0 keys at revision 0 \(taken at 2\d\d\d-/,
    );
  });

  it('is refused by name and place when a bit is flipped, when it is cut, and when something follows', async () => {
    const store = changingStore(10, () => {});
    fill(store.write, 300);
    await cli(['backup', file], { cluster: store.cluster });
    const whole = readFileSync(file);
    const isRefused = async (bytes: Buffer): Promise<void> => {
      writeFileSync(file, bytes);
      const run = await cli(['backup', '--verify', file]);
      expect(run).toMatchObject({ exit: 5, out: '' });
      expect(run.err).toMatch(
        /a\.backup is not a valid backup: (at byte \d+|within the first \d+ bytes): \w/,
      );
    };

    await fc.assert(
      fc.property(fc.nat(whole.length - 1), fc.nat(7), async (at, bit) => {
        const flipped = Buffer.from(whole);
        flipped[at] = (flipped[at] ?? 0) ^ (1 << bit);
        await isRefused(flipped);
        await isRefused(whole.subarray(0, at));
      }),
      { seed: 25, numRuns: 60 },
    );

    await isRefused(Buffer.concat([whole, Buffer.from('x')]));
  });

  it('refuses what makes no sense', async () => {
    expect(await cli(['backup', '--verify', join(dir, 'none')])).toMatchObject({
      exit: 2,
      err: expect.stringContaining('no such file'),
    });

    expect(await cli(['backup', file, '--rev', 'x'])).toMatchObject({
      exit: 2,
      err: expect.stringContaining('--rev cannot be "x"'),
    });

    expect(await cli(['backup', '-'], { tty: true })).toMatchObject({
      exit: 2,
      err: expect.stringContaining('cannot be written to a terminal'),
    });

    expect(await cli(['backup', '-', '--json'])).toMatchObject({ exit: 2 });
  });
});
