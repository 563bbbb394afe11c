import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ClusterError } from '../../src/base/cluster-error.ts';
import { userDataDir } from '../../src/base/platform.ts';
import { RaftKvClient } from '../../src/cli/client-library.ts';
import { createClusterDir } from '../../src/hosting/local/folder/directory.ts';

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'raftkv-library-'));
  vi.stubEnv('RAFTKV_HOME', undefined);
  vi.stubEnv('HOME', folder);
  vi.stubEnv('XDG_DATA_HOME', join(folder, 'data'));
  vi.stubEnv('XDG_CONFIG_HOME', join(folder, 'config'));
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true, force: true });
});

function makeCluster(home: string, name: string): Promise<string> {
  const nodes = [{ id: 'n1', url: 'ws://127.0.0.1:1', port: 1 }];
  return createClusterDir(home, {
    name,
    clusterId: 'a'.repeat(32),
    createdAt: 0,
    nodes,
    options: { basePort: null },
  });
}

async function prefer(settings: string): Promise<void> {
  await mkdir(join(folder, 'config/raftkv-tui'), { recursive: true });
  await writeFile(join(folder, 'config/raftkv-tui/config.json'), settings);
}

/** What keeps a client from being made. */
async function problem(options?: Parameters<typeof RaftKvClient.local>[0]): Promise<string> {
  const error = await RaftKvClient.local(options).then(
    () => expect.fail('it found a cluster'),
    (thrown: unknown) => thrown,
  );
  expect(error).toBeInstanceOf(ClusterError);
  return (error as ClusterError).message;
}

describe('RaftKvClient.local without a cluster that runs', () => {
  it('tells how to start one where there is none', async () => {
    expect(await problem()).toBe("There is no cluster 'default'. Start one with: raftkv-tui start");
  });

  it('advises its own option for the clusters that exist, and no flag for a folder', async () => {
    const home = join(folder, 'elsewhere');
    await makeCluster(home, 'demo');
    expect(await problem({ home })).toContain(
      "Existing clusters: demo (use the option { cluster: 'NAME' }).",
    );

    // The working directory has a folder named docs.
    expect(await problem({ home, cluster: 'docs' })).not.toContain('--cluster ./docs');
  });

  it('tells how to start the one that is stopped', async () => {
    const home = join(folder, 'elsewhere');
    await makeCluster(home, 'demo');
    expect(await problem({ home, cluster: 'demo' })).toBe(
      `No node of 'demo' runs. Start it with: raftkv-tui start --cluster demo --home ${home}`,
    );
  });

  it('looks where the command line does: options, environment, preferences, default', async () => {
    const homes = [
      ...['given', 'environment', 'preferred'].map((name) => join(folder, name)),
      join(userDataDir(), 'raftkv-tui'),
    ];

    const [given = '', environment = '', preferred = '', standard = ''] = homes;
    for (const [place, home] of homes.entries()) {
      await makeCluster(home, place === 2 ? 'chosen' : 'default');
    }

    expect(await problem()).toContain(
      "'default' runs. Start it with: raftkv-tui start --cluster default",
    );

    await prefer(JSON.stringify({ home: preferred, cluster: 'chosen' }));
    expect(await problem()).toContain(`--cluster chosen --home ${preferred}`);
    expect(await problem({ home: standard, cluster: 'default' })).not.toContain('--home');
    vi.stubEnv('RAFTKV_HOME', environment);
    expect(await problem({ cluster: 'default' })).toBe(
      "No node of 'default' runs. Start it with: raftkv-tui start --cluster default",
    );

    expect(await problem({ home: given, cluster: 'default' })).toContain(`--home ${given}`);
  });

  it('does not guess when the preferences are damaged', async () => {
    await prefer('{ "home": 5 }');
    expect(await problem()).toMatch(
      /config\.json:1: home must be text\. Correct the line, or give both options/,
    );
    expect(await problem({ home: folder, cluster: 'default' })).toContain(
      "There is no cluster 'default'",
    );
  });
});
