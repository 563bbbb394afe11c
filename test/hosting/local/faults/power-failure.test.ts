/** What start writes is on the disk, name and content, before it says anything. */
import fs, { mkdtemp, rm } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import {
  clusterFilePaths,
  createClusterDir,
  fsyncClusterDir,
  replaceClusterIdentity,
  writeClusterConfig,
  writeNodeConfigs,
} from '../../../../src/hosting/local/folder/directory.ts';
import type { ClusterConfig } from '../../../../src/hosting/local/folder/file-schemas.ts';

/** Paths whose content, or for folders whose names, a power failure may take. */
const unsynced = new Set<string>();

/** `node:fs/promises` as it is, while it also keeps `unsynced`. */
function watchFileChanges(): void {
  const real = { ...fs };
  const changed = (path: unknown): void => void unsynced.add(resolve(String(path)));
  const named = (path: unknown): void => changed(dirname(resolve(String(path))));
  vi.spyOn(fs, 'mkdir').mockImplementation(async (...args: Parameters<typeof fs.mkdir>) => {
    const first = await real.mkdir(...args);
    // All new levels of a path, each named in the one above it.
    const top = first === undefined ? resolve(String(args[0])) : resolve(first);
    for (let at = resolve(String(args[0])); at.startsWith(top); at = dirname(at)) named(at);
    return first;
  });

  vi.spyOn(fs, 'rename').mockImplementation(async (from, to) => {
    await real.rename(from, to);
    for (const path of [...unsynced]) {
      if (path !== from && !path.startsWith(`${from}/`)) continue;
      unsynced.delete(path);
      unsynced.add(to + path.slice(String(from).length));
    }
    named(to);
  });

  vi.spyOn(fs, 'open').mockImplementation(async (...args) => {
    const file = await real.open(...args);
    const path = resolve(String(args[0]));
    const { sync, writeFile } = file;
    file.writeFile = async (...written) => {
      changed(path);
      named(path);
      await writeFile.apply(file, written);
    };

    file.sync = async () => {
      await sync.apply(file);
      unsynced.delete(path);
    };

    return file;
  });

  syncBuiltinESMExports();
}

let parent = '';
beforeEach(async () => {
  parent = await mkdtemp(join(tmpdir(), 'raftkv-power-'));
  unsynced.clear();
  watchFileChanges();
});
afterEach(async () => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  await rm(parent, { recursive: true, force: true });
});

const FILE: ClusterConfig = {
  name: 'demo',
  clusterId: '0123456789abcdef0123456789abcdef',
  createdAt: 1_700_000_000_000,
  nodes: ['n1', 'n2'].map((id, place) => ({
    id,
    url: `ws://127.0.0.1:${4001 + place}`,
    port: 4001 + place,
  })),
  options: { basePort: null },
};

it('a new cluster survives a power failure, with the folders that lead to it', async () => {
  const home = join(parent, 'data', 'raftkv-tui');
  const dir = await createClusterDir(home, FILE);
  // Nothing empty ever stands under the cluster's name.
  expect([...unsynced].filter((path) => /\.(json|token)$/.test(path))).toEqual([]);
  await writeNodeConfigs(dir, FILE, ['n1', 'n2']);
  expect(unsynced).toContain(clusterFilePaths.config(dir, 'n1'));
  await fsyncClusterDir(dir, ['n1', 'n2']);
  expect([...unsynced]).toEqual([]);
});

it('new ports and new tokens survive a power failure', async () => {
  const dir = await createClusterDir(parent, FILE);
  await fsyncClusterDir(dir, []);
  unsynced.clear();
  await writeClusterConfig(dir, { ...FILE, createdAt: 5 });
  expect([...unsynced]).toEqual([]);
  await replaceClusterIdentity(dir, FILE);
  expect([...unsynced]).toEqual([]);
});
