import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { createWriteProtection } from '../../../src/cluster/write-gate.ts';
import {
  assertClusterNotReadOnly,
  findPinnedLocalName,
  protectWrites,
} from '../../../src/commands/terminal/write-access.ts';
import { LOCAL_ETCD_CLUSTER_ENGINE } from '../../../src/drivers/etcd/local-etcd.ts';
import { createClusterFolder } from '../../../src/hosting/local/launch/lifecycle.ts';
import { cli } from '../../cli/fake-io.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeCluster } from '../fake-cluster.ts';

const homes: string[] = [];
afterEach(() => {
  for (const home of homes.splice(0)) rmSync(home, { recursive: true, force: true });
});

function environmentWith(settings: string): { readonly XDG_CONFIG_HOME: string } {
  const home = mkdtempSync(join(tmpdir(), 'raftkv-settings-'));
  homes.push(home);
  mkdirSync(join(home, 'raftkv-tui'));
  writeFileSync(join(home, 'raftkv-tui', 'config.json'), settings);
  return { XDG_CONFIG_HOME: home };
}

describe('config read-only', () => {
  it('protects the named clusters from all commands, and no others', async () => {
    const env = environmentWith('{ "read-only": "prod,demo" }');
    const driver = protectWrites(new FakeDriver(), { env, isOpen: true });
    await expect(driver.kv.put('k', 'v')).rejects.toThrow(/demo is read-only by configuration/);
    expect(() => assertClusterNotReadOnly(env, { ownName: 'prod' })).toThrow(/prod is read-only/);
    expect(() => assertClusterNotReadOnly(env, { ownName: 'staging' })).not.toThrow();
  });

  it.each(['stop', 'separate --yes', 'recover --yes', 'rm --yes', 'restore file --yes'])(
    'is obeyed by %s, which needs no running node',
    async (line) => {
      const env = { ...environmentWith('{ "read-only": "prod" }'), RAFTKV_HOME: '/nowhere' };
      const run = await cli([...line.split(' '), '--cluster', 'prod'], { env });
      expect(run).toMatchObject({
        exit: 1,
        err: expect.stringContaining('prod is read-only by configuration'),
      });
    },
  );

  it.each(['bench --seconds 1', 'scenario leader-removed --live', 'learn cap --plain'])(
    'refuses %s before it begins',
    async (line) => {
      const gate = createWriteProtection({ isOpen: true, pinned: 'prod' });
      const cluster = Object.assign(fakeCluster(), { gate });
      const run = await cli([...line.split(' '), '--cluster', 'prod'], { cluster });
      expect(run.out + run.err).toContain('prod is read-only by configuration');
      expect([run.exit, cluster.closed, cluster.store.size]).toEqual([1, true, 0]);
    },
  );

  it.each([
    'sync --cluster DIR',
    'renew --cluster DIR',
    'recover DIR/n1 --yes',
    'recover DIR/n1/node.json --yes',
    'node --config DIR/n1/node.conf --accept-data-loss',
  ])('refuses %s by the name that the folder holds', async (line) => {
    const env = environmentWith('{}');
    const dir = join(env.XDG_CONFIG_HOME, 'folder');
    await cli(['config', 'read-only', 'prod.eu'], { env });
    await cli(['init', '--node', 'n1=127.0.0.1:27341', '--name', 'prod.eu', '--out', dir]);
    copyFileSync(join(dir, 'n1/node.json'), join(dir, 'n1/node.conf'));

    // Without its key the node cannot start, even if the check fails.
    rmSync(join(dir, 'n1/node.key'));
    const run = await cli(
      line.split(' ').map((word) => word.replace('DIR', dir)),
      { env },
    );

    expect(run).toMatchObject({
      exit: 1,
      err: expect.stringContaining('prod.eu is read-only by configuration'),
    });
  });

  it('knows a local etcd cluster by its URLs', async () => {
    const env = environmentWith('{ "read-only": "real" }');
    const home = join(env.XDG_CONFIG_HOME, 'home');
    const find = async (name: string): Promise<string | undefined> => {
      const { file } = await createClusterFolder({
        home,
        name,
        count: 1,
        engine: LOCAL_ETCD_CLUSTER_ENGINE,
      });
      return findPinnedLocalName(env, home, [`http://localhost:${file.nodes[0]?.port}/`]);
    };

    expect([await find('other'), await find('real')]).toEqual([undefined, 'real']);
  });

  it.each(['"demo, prod"', '["demo", "prod"]'])(
    'understands %s in a file edited by hand',
    (value) => {
      const env = environmentWith(`{ "read-only": ${value} }`);
      expect(() => assertClusterNotReadOnly(env, { ownName: 'prod' })).toThrow(/read-only/);
      expect(() => assertClusterNotReadOnly(env, { ownName: 'staging' })).not.toThrow();
    },
  );

  it('protects every cluster when its file cannot be read', () => {
    const env = environmentWith('{ "read-only": "prod", }}');
    expect(() => assertClusterNotReadOnly(env, { ownName: 'staging' })).toThrow(/read-only/);
  });
});
