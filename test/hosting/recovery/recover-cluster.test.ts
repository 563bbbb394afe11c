import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createMachineFolders } from '../../../src/hosting/deploy/machine-folders.ts';
import {
  readNodeConfigFromFolder,
  recoverNode,
} from '../../../src/hosting/recovery/recover-cluster.ts';
import { parseMachineAddresses } from '../../../src/hosting/system/machine-address.ts';
import { loadNodeConfig } from '../../../src/store/node/config/load-config.ts';
import { openNodeStorage } from '../../../src/store/node/data/open-disk.ts';
import { createRealHost } from '../../../src/store/node/process/real-host.ts';
import { readStoppedNodeData } from '../../../src/store/offline/stopped-node.ts';
import { writeNode } from '../../store/offline/recovery/written-node.ts';
import { needsRoot } from '../../support/programs.ts';

let root = '';
const at = (name = ''): string => join(root, 'prod/n1', name);
const recover = async (confirm = async () => true) =>
  recoverNode(await readNodeConfigFromFolder(at()), confirm);

beforeEach(async () => {
  root = fs.mkdtempSync(join(tmpdir(), 'raftkv-recover-'));
  const machines = parseMachineAddresses(['n1=127.0.0.1:1', 'n2=127.0.0.1:2', 'n3=127.0.0.1:3']);
  await createMachineFolders({ out: join(root, 'prod'), machines });
  await writeNode(at('data'), 'n1', [1, 1, 2]);
});
afterEach(() => fs.rmSync(root, { recursive: true }));

it('keeps links, and the data folder itself, which may be a mount point', async () => {
  for (const name of ['data', 'node.json']) {
    fs.renameSync(at(name), join(root, name));
    fs.symlinkSync(join(root, name), at(name));
  }

  fs.mkdirSync(at('data/lost+found'));
  const { ino } = fs.statSync(at('data'));
  const result = await recover();
  expect(['data', 'node.json'].map((name) => fs.lstatSync(at(name)).isSymbolicLink())).toEqual([
    true,
    true,
  ]);

  expect([fs.statSync(at('data')).ino, fs.existsSync(at('data/lost+found'))]).toEqual([ino, true]);
  expect((await readStoppedNodeData(at())).owner.clusterId).toBe(result?.clusterId);
  expect((await readStoppedNodeData(result?.kept[0] ?? '')).last).toEqual({ index: 3, term: 2 });
});

it('as root leaves every file to the user of the node', needsRoot(), async () => {
  const all = (): string[] => fs.readdirSync(at(), { recursive: true, encoding: 'utf8' });
  for (const name of all()) fs.chownSync(at(name), 4321, 4321);
  await recover();
  expect(all().filter((name) => fs.statSync(at(name)).uid !== 4321)).toEqual([]);
});

it('keeps the node from starting after a failure halfway, and continues when repeated', async () => {
  const hideConfig = async (): Promise<boolean> => {
    fs.renameSync(at('node.json'), at('hidden'));
    return true;
  };

  await expect(recover(hideConfig)).rejects.toThrow('ENOENT');
  fs.renameSync(at('hidden'), at('node.json'));
  await expect(
    openNodeStorage(createRealHost(), await loadNodeConfig(at('node.json')), false, () => {}),
  ).rejects.toThrow('has not finished');

  const result = await recover();
  expect(result).toMatchObject({
    keys: 3,
    lastIndex: 3,
    clusterId: (await readStoppedNodeData(at())).owner.clusterId,
  });

  expect((await loadNodeConfig(at('node.json'))).config).toMatchObject({
    clusterId: result?.clusterId,
    members: [{ id: 'n1' }],
  });

  expect(fs.readdirSync(at('data')).filter((name) => name.startsWith('.recover'))).toEqual([]);
});
