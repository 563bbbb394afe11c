/**
 * Checks the files of a real node with small segments, while it writes, takes snapshots and
 * compacts its log.
 */
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, it } from 'vitest';
import { FileChecker } from '../../../../src/store/node/health/file-checker.ts';
import { HealthMonitor } from '../../../../src/store/node/health/health-monitor.ts';
import type { NodeHost } from '../../../../src/store/node/host.ts';
import type { NeededFile } from '../../../../src/store/storage/open-log-store.ts';
import { call, configure, eventually, group, put, root, setUpRealNodes } from '../real-nodes.ts';

setUpRealNodes();

async function startChecked(snapshotEntries: number) {
  configure('n1', ['n1'], { snapshotEntries });
  let needed = (): readonly NeededFile[] => [];
  const host: Partial<NodeHost> = {
    monitorHealth: (options) => {
      needed = options.neededFiles;
      return new HealthMonitor(options, null);
    },
    probe: {
      calls: null,
      adjustStorage: (options) => ({
        ...options,
        limits: { segmentBytes: 400_000, aheadBytes: 4_096 },
      }),
      adjustReplica: (options) => options,
      onAssembled: () => {},
      onDrop: () => {},
      onBug: () => {},
    },
  };

  await group.startNode('n1', { host });
  await put('n1', 'first');
  const logged: unknown[] = [];
  const checker = new FileChecker(needed, (...line) => logged.push(line), {
    restMs: 0,
    pieceMs: 0,
    confirmMs: 0,
  });

  return { checker, logged, needed };
}

/** Some records are larger than the pieces in which files are read. */
async function write(count: number): Promise<void> {
  for (let at = 0; at < count; at += 1) {
    await call('n1', 'kv.put', {
      key: `k${at % 7}`,
      value: 'v'.repeat(at % 5 === 0 ? 150_000 : 900),
    });
  }
}

function overwrite(path: string, position: number, bytes: Buffer): void {
  const file = openSync(path, 'r+');
  writeSync(file, bytes, 0, bytes.length, position);
  closeSync(file);
}

it('reports no file that is being written, replaced or compacted', async () => {
  const { checker, logged, needed } = await startChecked(10);
  const seen = new Set<string>();
  const countSeen = (suffix: string): number =>
    [...seen].filter((name) => name.endsWith(suffix)).length;

  // On a slow disk, one round of writes may end before the second snapshot does.
  for (let round = 0; round < 20 && (countSeen('.snap') < 2 || countSeen('.log') < 2); round += 1) {
    let isWriting = true;
    const writing = write(35).finally(() => {
      isWriting = false;
    });
    while (isWriting) {
      await checker.checkAll();
      for (const { path } of needed()) seen.add(basename(path));
    }
    await writing;
  }

  expect(countSeen('.snap')).toBeGreaterThan(1);
  expect(countSeen('.log')).toBeGreaterThan(1);
  expect(logged).toEqual([]);
});

it('finds damage in each kind of file, and forgets it when the file is whole again', async () => {
  const { checker, needed } = await startChecked(30);
  await write(52);
  const find = (isWanted: (file: NeededFile) => boolean): Promise<string> =>
    eventually(() => needed().find(isWanted)?.path ?? expect.fail('the file does not exist yet'));
  const snapshot = await find(({ path }) => path.endsWith('.snap'));
  const closed = await find(({ path, isOpen }) => path.endsWith('.log') && !isOpen);
  const last = await find(({ path, isOpen }) => path.endsWith('.log') && isOpen);
  const flip = (path: string, at: number) =>
    [path, at, Buffer.from([~(readFileSync(path)[at] ?? 0)])] as const;
  const lostEnd = [closed, 144, Buffer.alloc(readFileSync(closed).length - 144)] as const;
  const history = snapshot.replace(/snap$/, 'history');
  const cases = [
    flip(snapshot, 500),
    flip(history, 70),
    flip(closed, 300),
    lostEnd,
    flip(last, 150),
    flip(join(root, 'n1/data/meta-b'), 30),
  ];

  for (const [path, at, bytes] of cases) {
    const original = readFileSync(path).subarray(at, at + bytes.length);
    overwrite(path, at, bytes);
    await checker.checkAll();
    expect(checker.report.damaged.map(({ file }) => file)).toEqual([path]);
    overwrite(path, at, original);
  }

  await checker.checkAll();
  expect(checker.report.damaged).toEqual([]);
});
