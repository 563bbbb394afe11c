import { execFileSync } from 'node:child_process';
import { chmod, mkdir, mkdtemp, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  clusterFilePaths,
  createClusterDir,
  deleteClusterDir,
  listClusterNames,
  readAccessToken,
  readClusterConfig,
  writeClusterConfig,
  writeNodeConfigs,
} from '../../../../src/hosting/local/folder/directory.ts';
import type { ClusterConfig } from '../../../../src/hosting/local/folder/file-schemas.ts';
import {
  cliCommandForCluster,
  clusterDirPath,
  defaultClustersHome,
} from '../../../../src/hosting/local/folder/home.ts';
import { findCluster } from '../../../../src/hosting/local/processes/find-cluster.ts';
import { findFreePorts, isPortFree } from '../../../../src/hosting/system/ports.ts';
import {
  createPrivateFile,
  readPrivateFile,
  replacePrivateFile,
} from '../../../../src/hosting/system/private-files.ts';
import { NodeConfig } from '../../../../src/store/node/config/config.ts';

let home = '';
beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'raftkv-dir-'));
});
afterEach(() => rm(home, { recursive: true, force: true }));

const FILE: ClusterConfig = {
  name: 'demo',
  clusterId: '0123456789abcdef0123456789abcdef',
  createdAt: 1_700_000_000_000,
  nodes: [
    { id: 'n1', url: 'ws://127.0.0.1:4001', port: 4001 },
    { id: 'n2', url: 'ws://127.0.0.1:4002', port: 4002 },
  ],
  options: { basePort: null },
};

async function modeOf(path: string): Promise<number> {
  return (await stat(path)).mode & 0o777;
}

describe('the folder of a cluster', () => {
  it('is private throughout, whatever the umask', async () => {
    const old = process.umask(0);
    try {
      const dir = await createClusterDir(home, FILE);
      for (const path of [
        dir,
        clusterFilePaths.node(dir, 'n1'),
        clusterFilePaths.data(dir, 'n2'),
      ]) {
        expect(await modeOf(path)).toBe(0o700);
      }
      for (const role of ['client', 'admin', 'peer'] as const) {
        expect(await modeOf(clusterFilePaths.token(dir, role))).toBe(0o600);
      }
      expect(await modeOf(clusterFilePaths.cluster(dir))).toBe(0o600);
    } finally {
      process.umask(old);
    }
  });

  it('has a token of 256 random bits per role', async () => {
    const dir = await createClusterDir(home, FILE);
    const tokens = await Promise.all(
      (['client', 'admin', 'peer'] as const).map((role) => readAccessToken(dir, role)),
    );
    for (const token of tokens) expect(token).toMatch(/^[0-9a-f]{64}$/);
    expect(new Set(tokens).size).toBe(3);
  });

  it('is made once: of two creators one is told that the name is taken', async () => {
    const results = await Promise.allSettled([
      createClusterDir(home, FILE),
      createClusterDir(home, FILE),
    ]);
    expect(results.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
    expect(await listClusterNames(home)).toEqual(['demo']);
  });

  it('is named with the others when one is asked for that is not there', async () => {
    await createClusterDir(home, FILE);
    await expect(findCluster({ home, name: 'other' })).rejects.toThrow(
      "no cluster 'other'. Existing clusters: demo (--cluster NAME).",
    );
    await expect(findCluster({ home, name: 'dmeo' })).rejects.toThrow(
      'Did you mean demo? Or start a new cluster with',
    );
    await expect(findCluster({ home: join(home, 'none') })).rejects.toThrow(
      `no cluster 'default'. Start one with: raftkv-tui start --home ${join(home, 'none')}`,
    );
  });

  it('is read as it was written, and vanishes whole', async () => {
    const dir = await createClusterDir(home, FILE);
    expect(await readClusterConfig(dir)).toEqual(FILE);
    const moved = { ...FILE, createdAt: 5 };
    await writeClusterConfig(dir, moved);
    expect(await readClusterConfig(dir)).toEqual(moved);
    await deleteClusterDir(dir);
    expect(await readClusterConfig(dir)).toBeNull();
    expect(await listClusterNames(home)).toEqual([]);
  });

  it('gives each node a configuration that the node accepts, without any secret in it', async () => {
    const dir = await createClusterDir(home, FILE);
    await writeNodeConfigs(dir, FILE, ['n2']);
    const text = await readFile(clusterFilePaths.config(dir, 'n2'), 'utf8');
    const config = NodeConfig.parse(JSON.parse(text));
    expect(config).toMatchObject({
      id: 'n2',
      listen: { host: '127.0.0.1', port: 4002 },
      clusterId: FILE.clusterId,
    });

    for (const role of ['client', 'admin', 'peer'] as const) {
      expect(text).not.toContain(await readAccessToken(dir, role));
    }

    await expect(stat(clusterFilePaths.config(dir, 'n1'))).rejects.toThrow('ENOENT');
  });

  it.each([
    ['not JSON', '{"name":', /is not JSON: line 1: unexpected end of the text\. .*separate/],
    [
      'a member outside its range',
      JSON.stringify({ ...FILE, nodes: [{ id: 'n1', url: 'ws://h:1', port: 70_000 }] }),
      /nodes\.0\.port/,
    ],
    [
      'a path as a node id',
      JSON.stringify({ ...FILE, nodes: [{ id: '../n1', url: 'ws://h:1', port: 1 }] }),
      /nodes\.0\.id/,
    ],
    ['unknown members', JSON.stringify({ ...FILE, extra: 1 }), /damaged/],
    ['another name', JSON.stringify({ ...FILE, name: 'other' }), /says 'other'/],
  ])('refuses a cluster.json with %s', async (_what, text, message) => {
    const dir = await createClusterDir(home, FILE);
    await replacePrivateFile(clusterFilePaths.cluster(dir), text, { durable: false });
    await expect(readClusterConfig(dir)).rejects.toThrow(message);
  });

  it('is refused when others may look into it', async () => {
    const dir = await createClusterDir(home, FILE);
    await chmod(clusterFilePaths.token(dir, 'admin'), 0o640);
    await expect(readAccessToken(dir, 'admin')).rejects.toThrow(/chmod 600/);
    await chmod(clusterFilePaths.token(dir, 'admin'), 0o600);
    await chmod(dir, 0o750);
    await expect(readClusterConfig(dir)).rejects.toThrow(/chmod 700/);
  });

  it('is opened after one command when a copy has made all of it readable', async () => {
    const dir = await createClusterDir(home, FILE);
    for (const path of [
      dir,
      clusterFilePaths.cluster(dir),
      ...(['client', 'admin', 'peer'] as const).map((role) => clusterFilePaths.token(dir, role)),
    ]) {
      await chmod(path, path === dir ? 0o755 : 0o644);
    }

    const failure = await readClusterConfig(dir).catch((error: unknown) => String(error));
    const command = /chmod -R go= (.+)$/.exec(String(failure));
    expect(command?.[1]).toBe(dir);
    execFileSync('chmod', ['-R', 'go=', dir]);
    await expect(readClusterConfig(dir)).resolves.toMatchObject({ name: FILE.name });
    await expect(readAccessToken(dir, 'peer')).resolves.toHaveLength(64);
  });

  // The bug: for a token in /etc the error told people to run chmod -R there.
  it('has nothing to do with the folder of a token elsewhere', async () => {
    const token = join(home, "ann's token");
    for (const path of [token, join(home, 'of-somebody-else')]) {
      await writeFile(path, 'text', { mode: 0o644 });
    }
    await expect(readPrivateFile(token, 100)).rejects.toThrow(
      `${token} is open to other users. Fix it with: chmod 600 '${home}/ann'\\''s token'`,
    );
  });

  it('is refused behind a symbolic link', async () => {
    const dir = await createClusterDir(home, FILE);
    await symlink(dir, join(home, 'link'));
    await expect(readClusterConfig(join(home, 'link'))).rejects.toThrow(/not a folder/);
    expect(await listClusterNames(home)).toEqual(['demo', 'link']);
    await rm(clusterFilePaths.token(dir, 'client'));
    await symlink(clusterFilePaths.token(dir, 'admin'), clusterFilePaths.token(dir, 'client'));
    await expect(readAccessToken(dir, 'client')).rejects.toThrow(/symbolic link/);
  });

  it('is not made where others can write', async () => {
    await chmod(home, 0o777);
    await expect(createClusterDir(home, FILE)).rejects.toThrow(/chmod go-w/);
  });
});

describe('names', () => {
  it.each(['', '..', 'a/b', '-x', 'Demo', 'a.b', 'a b', 'x'.repeat(65), '\u001b[2J'])(
    'refuses %j as the name of a cluster',
    (name) => {
      expect(() => clusterDirPath(home, name)).toThrow(/not a valid cluster name/);
    },
  );

  it('are told with their home, so that a command that is copied means the same cluster', () => {
    expect(cliCommandForCluster(join(home, 'demo'), 'stop')).toBe(
      `raftkv-tui stop --cluster demo --home ${home}`,
    );
    expect(cliCommandForCluster(join(defaultClustersHome(), 'default'), 'stop')).toBe(
      'raftkv-tui stop --cluster default',
    );
  });

  it('takes the home from the environment first', () => {
    const old = process.env['RAFTKV_HOME'];
    process.env['RAFTKV_HOME'] = '/somewhere/else';
    try {
      expect(defaultClustersHome()).toBe('/somewhere/else');
    } finally {
      if (old === undefined) delete process.env['RAFTKV_HOME'];
      else process.env['RAFTKV_HOME'] = old;
    }
  });
});

describe('private files', () => {
  it('are never written through a link that somebody else has put there', async () => {
    const target = join(home, 'target');
    await symlink(target, join(home, 'file'));
    await expect(createPrivateFile(join(home, 'file'), 'secret')).rejects.toThrow('EEXIST');
    await replacePrivateFile(join(home, 'file'), 'new', { durable: true });
    expect(await readPrivateFile(join(home, 'file'), 100)).toBe('new');
    await expect(stat(target)).rejects.toThrow('ENOENT');
  });

  it('have a size limit, and are files', async () => {
    await writeFile(join(home, 'big'), 'x'.repeat(101), { mode: 0o600 });
    await expect(readPrivateFile(join(home, 'big'), 100)).rejects.toThrow(/over the limit/);
    await mkdir(join(home, 'folder'), { mode: 0o700 });
    await expect(readPrivateFile(join(home, 'folder'), 100)).rejects.toThrow(/not a plain file/);
    execFileSync('mkfifo', ['-m', '600', join(home, 'pipe')]);
    await expect(readPrivateFile(join(home, 'pipe'), 100)).rejects.toThrow(/not a plain file/);
    expect(await readPrivateFile(join(home, 'absent'), 100)).toBeNull();
  });
});

describe('ports', () => {
  it('are free and different', async () => {
    const ports = await findFreePorts(9);
    expect(new Set(ports).size).toBe(9);
    expect(await Promise.all(ports.map(isPortFree))).toEqual(ports.map(() => true));
  });

  it.runIf(process.platform === 'linux')(
    'are not given to another caller before their nodes listen',
    async () => {
      const found: number[] = [];
      for (let caller = 0; caller < 60; caller += 1) found.push(...(await findFreePorts(10)));
      expect(new Set(found).size).toBe(found.length);
    },
  );
});

it("keeps the limits that a user has set when it writes a node's configuration again", async () => {
  const path = clusterFilePaths.config(home, 'n1');
  const read = async (): Promise<object> => JSON.parse(await readFile(path, 'utf8'));
  await mkdir(join(home, 'n1'), { mode: 0o700 });
  await writeNodeConfigs(home, FILE, ['n1']);
  const written = await read();
  await writeFile(
    path,
    JSON.stringify({ ...written, maxConnections: 5, maxWatches: 7, electionMs: 999 }),
  );
  await writeNodeConfigs(home, FILE, ['n1']);
  expect(await read()).toEqual({ ...written, maxConnections: 5, maxWatches: 7 });
});
