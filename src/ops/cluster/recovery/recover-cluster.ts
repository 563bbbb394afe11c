/**
 * Recovers a cluster that has permanently lost its majority, from the data of one surviving disk. The old data folders are kept.
 */
import { randomBytes } from 'node:crypto';
import { mkdir, readFile, rename, rm } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { ClusterError, systemErrorCodeOf } from '../../../base/cluster-error.ts';
import { editedText } from '../../../base/text/edited-text.ts';
import { NodeConfig } from '../../../store/node/config.ts';
import { MEMBERS_FILE_NAME } from '../../../store/node/members-file.ts';
import { clearActiveFaultLedger } from '../faults/ledger.ts';
import { withClusterFolderLock } from '../files/control-lock.ts';
import { clusterFilePaths, fsyncClusterDir, writeClusterConfig, writeNodeConfigs } from '../files/directory.ts';
import { type ClusterConfig, parseJsonFileOrThrow } from '../files/file-schemas.ts';
import { createPrivateFile, fsyncDir, replacePrivateFile } from '../files/private-files.ts';
import { withNodeDataLocked } from '../launch/idle-data.ts';
import { createSeed, type RestoredClusterInitialData, writeInitialNodeData } from './seed-data.ts';
import { type ClusterRecoveryPlan, planClusterRecoveryFromSurvivor, replayLogWithUncommittedEntries } from './survivors.ts';

export interface ClusterRecoveryResult {
  readonly clusterId: string;
  readonly keys: number;
  readonly revision: number;
  /** Paths of the folders and files with the data and configuration from before the recovery, which are kept. */
  readonly kept: readonly string[];
}

export function planLocalClusterRecovery(dir: string, { nodes }: ClusterConfig): Promise<ClusterRecoveryPlan> {
  const ids = nodes.map(({ id }) => id);
  return planClusterRecoveryFromSurvivor(new Map(ids.map((id) => [id, clusterFilePaths.data(dir, id)])), ids);
}

/** Restarts all members of a local cluster from one recovered state. Rejects with a ClusterError while one of them runs. */
export function recoverClusterFromSurvivor(
  dir: string,
  file: ClusterConfig,
  plan: ClusterRecoveryPlan,
): Promise<ClusterRecoveryResult> {
  const ids = file.nodes.map(({ id }) => id);
  return withClusterFolderLock(dir, () =>
    withNodeDataLocked(dir, ids, async () => {
      const clusterId = newClusterId();
      const seed = seedFrom(plan);
      const places = ids.map((id) => ({ id, dataDir: clusterFilePaths.data(dir, id) }));
      const kept = await replaceData(places, clusterId, ids, seed);
      const { dataId: _, ...others } = file;
      const renewed = { ...others, clusterId };
      await writeClusterConfig(dir, renewed);
      await writeNodeConfigs(dir, renewed, ids);
      await Promise.all(ids.map((id) => rm(clusterFilePaths.operations(dir, id), { force: true })));
      await clearActiveFaultLedger(dir);
      await fsyncClusterDir(dir, ids);
      return { clusterId, keys: seed.machine.size, revision: seed.machine.revision, kept };
    }),
  );
}

export interface NodeConfigAndDataDir {
  readonly path: string;
  readonly text: string;
  readonly config: NodeConfig;
  readonly dataDir: string;
}

/** Reads the configuration of a node. `path` is its node.json, or the folder that contains it. */
export async function readNodeConfigFromFolder(path: string): Promise<NodeConfigAndDataDir> {
  const file = basename(path).endsWith('.json') ? resolve(path) : join(resolve(path), 'node.json');
  const bytes = await readFile(file).catch((error: unknown) => {
    if (systemErrorCodeOf(error) === 'ENOENT') throw new ClusterError(`There is no ${file}. Name the folder of a node.`);
    throw error;
  });
  const text = editedText(bytes);
  const config = parseJsonFileOrThrow(NodeConfig, text, file, 'Correct it first.');
  return { path: file, text, config, dataDir: resolve(dirname(file), config.dataDir) };
}

export function planSingleNodeClusterRecovery({ config, dataDir }: NodeConfigAndDataDir): Promise<ClusterRecoveryPlan> {
  const members = config.members.map(({ id }) => id);
  return planClusterRecoveryFromSurvivor(new Map([[config.id, dataDir]]), members);
}

/** Turns one node into the only member of a new cluster, with the same address and tokens. */
export async function recoverAsSingleNodeCluster(
  { path, text, config, dataDir }: NodeConfigAndDataDir,
  plan: ClusterRecoveryPlan,
): Promise<ClusterRecoveryResult> {
  const clusterId = newClusterId();
  const seed = seedFrom(plan);
  const keptConfig = `${path}-${stamp()}`;
  await createPrivateFile(keptConfig, text);
  const kept = await replaceData([{ id: config.id, dataDir }], clusterId, [config.id], seed);
  // The members file beside node.json lists the members of the lost cluster, so it is renamed.
  const members = join(dirname(path), MEMBERS_FILE_NAME);
  if (await renameIfThere(members, `${members}-${stamp()}`)) await fsyncDir(dirname(path));
  const { dataClusterId: _, joins: _joins, ...others } = config;
  const renewed: NodeConfig = { ...others, clusterId, members: config.members.filter(({ id }) => id === config.id) };
  await replacePrivateFile(path, `${JSON.stringify(renewed, null, 2)}\n`, { durable: true });
  return { clusterId, keys: seed.machine.size, revision: seed.machine.revision, kept: [...kept, keptConfig] };
}

const newClusterId = (): string => randomBytes(16).toString('hex');
const stamp = (): string => new Date().toISOString().replace(/[:.]/g, '-');

/** Creates the initial state of the recovered cluster. Its term is above all terms that the survivors know. */
function seedFrom({ best, lastTime, nodes }: ClusterRecoveryPlan): RestoredClusterInitialData {
  const term = Math.max(...nodes.map((node) => node.term), best.last.term);
  return createSeed({ machine: replayLogWithUncommittedEntries(best), index: best.last.index, time: lastTime, term }, Date.now());
}

/** Replaces the nodes' data folders with the recovered state. All new data are written before the first folder is replaced. */
async function replaceData(
  places: readonly { readonly id: string; readonly dataDir: string }[],
  clusterId: string,
  voters: readonly string[],
  seed: RestoredClusterInitialData,
): Promise<readonly string[]> {
  const mark = stamp();
  const drafts = places.map(({ id, dataDir }) => ({ id, dataDir: `${dataDir}-new-${mark}` }));
  const kept: string[] = [];
  try {
    for (const draft of drafts) {
      await mkdir(draft.dataDir, { recursive: true, mode: 0o700 });
      await writeInitialNodeData(draft, clusterId, voters, seed);
    }
    for (const [i, { dataDir }] of places.entries()) {
      const old = `${dataDir}-${mark}`;
      if (await renameIfThere(dataDir, old)) kept.push(old);
      await rename(drafts[i]?.dataDir ?? '', dataDir);
      await fsyncDir(dirname(dataDir));
    }
    return kept;
  } finally {
    await Promise.all(drafts.map(({ dataDir }) => rm(dataDir, { recursive: true, force: true })));
  }
}

async function renameIfThere(from: string, to: string): Promise<boolean> {
  try {
    await rename(from, to);
    return true;
  } catch (error) {
    if (systemErrorCodeOf(error) === 'ENOENT') return false;
    throw error;
  }
}
