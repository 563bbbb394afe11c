/** Limits of the system that would end all nodes at once, since all hold the same. */

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { pause } from '../../src/base/wait.ts';
import {
  findCluster,
  findMemberProcesses,
} from '../../src/hosting/local/processes/find-cluster.ts';
import { needsBuild } from '../support/needs-build.ts';
import { freshHome, until } from './in-home.ts';

// Stripping the types of the source takes more memory than the limit below allows.
needsBuild();

const home = freshHome();
const PROGRAM = resolve(import.meta.dirname, '../../bin/raftkv-tui.js');
const FILE_KIB = 2_048;

it.skipIf(process.platform !== 'linux')(
  'refuses writes before the nodes reach the largest file that they may write',
  async () => {
    const env = { ...process.env, RAFTKV_HOME: home.path };
    const start = `ulimit -f ${FILE_KIB}; exec '${process.execPath}' '${PROGRAM}' start 3 --detach`;
    await promisify(execFile)('bash', ['-c', start], { env });
    const client = await home.client();
    const value = 'x'.repeat(50_000);
    let refusal: unknown = null;
    let written = 0;

    // Overwriting fills the log, not the store.
    for (let i = 0; i < 60; i += 1) await client.put('same', value);
    while (refusal === null && written < 100) {
      // The leader measures every 100 ms, and a fast machine could make all the remaining writes in
      // that time.
      if (written * value.length > 0.85 * FILE_KIB * 1_024) await pause(100);
      await client.put(`k${written}`, value, { deadlineMs: 1_000 }).then(
        () => (written += 1),
        (error: unknown) => {
          refusal = error;
        },
      );
    }

    expect(refusal).toMatchObject({
      kind: 'STORAGE_FULL',
      message: expect.stringContaining('the size of a file (ulimit -f)'),
    });

    expect(written).toBeGreaterThan(25);
    const { dir, file } = await findCluster({ home: home.path });
    expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual([
      'up',
      'up',
      'up',
    ]);

    expect((await client.get('k0')).kv?.value).toBe(value);
    // The leader measures every 100 ms, so the number of accepted writes depends on their speed.
    for (let i = 24; i < written; i += 1) await client.delete(`k${i}`);
    await client.put('after', value);
  },
);

// The process does not shrink when values are deleted, and the guard took its size for the memory
// in use.
it.skipIf(process.platform !== 'linux')(
  'accepts writes again after keys are deleted at a limit of memory',
  async () => {
    const env = { ...process.env, RAFTKV_HOME: home.path };
    const start = `ulimit -d 950000; exec '${process.execPath}' '${PROGRAM}' start 1 --detach`;
    await promisify(execFile)('bash', ['-c', start], { env });
    const client = await home.client();
    const value = 'x'.repeat(40_000);
    const fill = async (first = 0): Promise<number> => {
      for (let count = first; ; count += 8) {
        const puts = Array.from({ length: 8 }, (_, at) =>
          client.put(`big/${count + at}`, value, { deadlineMs: 3_000 }),
        );
        const errors = (await Promise.allSettled(puts)).flatMap((put) =>
          put.status === 'rejected' ? [put.reason] : [],
        );
        // Near its limit, the node accepts a retry whenever a snapshot has made room, and the
        // deadline may cut that attempt short.
        const refusal = errors.find((error) => error.kind !== 'UNKNOWN_OUTCOME');
        if (refusal === undefined) continue;
        expect(refusal).toMatchObject({
          kind: 'STORAGE_FULL',
          message: expect.stringContaining('ulimit -d'),
        });
        return count;
      }
    };

    const count = await fill();
    await client.deleteRange({ prefix: 'big/' });
    const readSnapshotIndex = async () => (await client.status(asNodeId('n1'))).snapshotIndex;
    const snapshotAtDelete = await readSnapshotIndex();
    await client.put('small', '1', { deadlineMs: 20_000 });
    let refilled = await fill();
    if (refilled <= count / 4) {
      // A snapshot that began before the delete keeps the deleted values until it is written, which
      // a busy machine delays.
      await until(async () => (await readSnapshotIndex()) > snapshotAtDelete);
      refilled = await fill(refilled);
    }

    // The memory can really be used again, and the node still refuses writes before it runs out.
    expect(refilled).toBeGreaterThan(count / 4);
  },
);

it.skipIf(process.platform !== 'linux')(
  'closes the views of waiting listings instead of refusing writes, and reports that of an export',
  async () => {
    const env = { ...process.env, RAFTKV_HOME: home.path };
    const start = `ulimit -d 950000; exec '${process.execPath}' '${PROGRAM}' start 1 --detach`;
    await promisify(execFile)('bash', ['-c', start], { env });
    const client = await home.client();
    const readShortage = async () => (await client.status(asNodeId('n1'))).shortage;
    const keyOf = (at: number): string => `big/${String(at).padStart(5, '0')}`;
    const put = (at: number) => client.put(keyOf(at), 'x'.repeat(2 ** 19), { deadlineMs: 30_000 });
    const fillUntilShort = async (first: number) => {
      for (let at = first; ; at += 1) {
        await put(at);
        const shortage = await readShortage();
        if (shortage !== undefined) return shortage;
      }
    };

    // The keys take a quarter of the memory, so it cannot hold three old copies of them too.
    const limitMiB = Number(/of (\d+) MiB/.exec((await fillUntilShort(0)).detail)?.[1]);
    const keys = Math.floor(limitMiB / 2);
    await client.deleteRange({ start: keyOf(keys) });
    const overwrite = async (): Promise<void> => {
      for (let at = 0; at < keys; at += 1) await put(at);
    };
    await overwrite();

    using readers = new DisposableStack();
    const overwriteUnder = async (...args: string[]) => {
      const reader = readers.use(spawn(process.execPath, [PROGRAM, ...args], { env }));
      await once(reader.stdout, 'readable');
      await overwrite();
      return reader;
    };

    const listing = await overwriteUnder('range');
    for (let more = 0; more < 2; more += 1) await overwriteUnder('range');
    listing.stdout.resume();
    expect(await text(listing.stderr)).toContain(
      "n1 has closed the listing's view for lack of memory",
    );

    await overwriteUnder('export', '-');
    const { views } = await fillUntilShort(keys);
    expect(views).toHaveLength(1);
    expect(views?.[0]?.heldBytes).toBeGreaterThan(keys * 2 ** 19);
  },
  180_000,
);

it.skipIf(process.platform !== 'linux')(
  'parses YAML in a thread under a limit of 1 GiB of memory',
  async () => {
    const runLimited = (line: string) =>
      promisify(execFile)(
        'bash',
        ['-c', `ulimit -c 0 -d 1048576; exec '${process.execPath}' '${PROGRAM}' ${line}`],
        {
          env: { ...process.env, RAFTKV_HOME: home.path },
        },
      );
    const file = join(home.path, 'large.yaml');
    writeFileSync(file, `a: 1\n${'#'.repeat(200_000)}\n`);

    await runLimited('start 1 --detach');
    expect(JSON.parse((await runLimited(`import '${file}' --json`)).stdout)).toMatchObject({
      imported: 1,
    });
  },
);
