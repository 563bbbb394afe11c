/**
 * Recovers a cluster that has permanently lost its majority, from the best data that remain. The
 * old data folders are kept.
 */

import { randomBytes } from 'node:crypto';
import { constants, existsSync } from 'node:fs';
import { access, readFile, realpath, rm, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { z } from 'zod';
import { ClusterError, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { fileStamp, rename } from '../../base/file-system.ts';
import { editedFileText } from '../../base/text/edited-text.ts';
import type { KvMachine } from '../../store/kv/machine.ts';
import { NodeConfig } from '../../store/node/config/config.ts';
import { expandVariables } from '../../store/node/config/config-variables.ts';
import { MEMBERS_FILE_NAME } from '../../store/node/config/members-file.ts';
import { acquireDataDirLock } from '../../store/node/data/data-lock.ts';
import { createSeed, type RestoredClusterInitialData } from '../../store/node/recovery/seed.ts';
import { losesNothing } from '../../store/offline/recovery/plan.ts';
import {
  buildState,
  type FolderPlan,
  type LocalSources,
  planFromFolders,
} from '../../store/offline/recovery/survivors.ts';
import {
  createDraft,
  discardDraft,
  replaceData,
  returnLockFiles,
} from '../../store/offline/replace-data.ts';
import { writeInitialNodeData } from '../../store/offline/seed-data.ts';
import { withClusterFolderLock } from '../local/folder/control-lock.ts';
import {
  clusterFilePaths,
  fsyncClusterDir,
  writeClusterConfig,
  writeNodeConfigs,
} from '../local/folder/directory.ts';
import { type ClusterConfig, parseJsonFileOrThrow } from '../local/folder/file-schemas.ts';
import { clusterFlagsOfFolder } from '../local/folder/home.ts';
import { clearLedger } from '../local/folder/ledger-file.ts';
import { endMemoryList } from '../local/folder/memory-list.ts';
import { listSavedFiles } from '../local/folder/saved-files.ts';
import { readSavedMemory } from '../local/folder/saved-memory.ts';
import { withNodeDataLocked } from '../local/processes/idle-data.ts';
import { replacePrivateFile } from '../system/private-files.ts';
import { deleteJournal, readJournal, writeJournal } from './journal.ts';

/** The plan of a recovery. It is stored until the recovery is complete. */
interface Journal extends Pick<FolderPlan, 'nodes'> {
  readonly losesNothing: boolean;
  /** These two are absent from a journal of release 0.10.0 or older. */
  readonly joined?: boolean;
  readonly leftBehind?: number;
  /** Present if the data come from the memory that a stop has saved. */
  readonly savedFile?: string;
  readonly from: string;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly keys: number;
  readonly revision: number;
  readonly clusterId: string;
  readonly stamp: string;
}

export interface RecoveryResult extends Omit<Journal, 'stamp'> {
  /** Paths of the data and configuration from before the recovery. */
  readonly kept: readonly string[];
}

/**
 * Asked before the first change, with the last revision that is kept. If it declines, the result of
 * the recovery is null.
 */
type Confirm = (plan: FolderPlan, revision: number) => Promise<boolean>;

interface Target {
  /** The data folder of each member of the new cluster. */
  readonly dataDirs: ReadonlyMap<string, string>;
  readonly oldMembers: readonly string[];
  readonly local?: LocalSources;
  /** Files that stay in place if they are inside a data folder. */
  readonly spared: readonly string[];
  whileLocked(work: () => Promise<RecoveryResult>): Promise<RecoveryResult>;
  /** Writes the new configuration, and returns the paths of the old one. May be called again. */
  configure(journal: Journal): Promise<readonly string[]>;
}

/**
 * Gives all members of a local cluster one recovered state. Rejects with a ClusterError while one
 * of them runs.
 */
export async function recoverCluster(
  dir: string,
  config: ClusterConfig,
  confirm: Confirm,
  onBegin?: () => void,
): Promise<RecoveryResult | null> {
  const ids = config.nodes.map(({ id }) => id);
  return recover(confirm, onBegin, {
    dataDirs: new Map(ids.map((id) => [id, clusterFilePaths.data(dir, id)])),
    oldMembers: ids,
    local: {
      clusterFlags: clusterFlagsOfFolder(dir),
      savedFiles: listSavedFiles(dir, config.createdAt),
      memory: await readSavedMemory(dir, config),
    },
    spared: [],
    whileLocked: (work) => withClusterFolderLock(dir, () => withNodeDataLocked(dir, ids, work)),
    configure: async ({ clusterId }) => {
      const { dataId: _, ...others } = config;
      const renewed = { ...others, clusterId };
      await writeClusterConfig(dir, renewed);
      await writeNodeConfigs(dir, renewed, ids);
      await Promise.all(ids.map((id) => rm(clusterFilePaths.operations(dir, id), { force: true })));
      await clearLedger(dir);
      await endMemoryList(dir);
      await fsyncClusterDir(dir, ids);
      return [];
    },
  });
}

export interface NodeConfigAndDataDir {
  readonly path: string;
  readonly text: string;
  readonly config: NodeConfig;
  readonly dataDir: string;
}

export async function readNodeConfigFromFolder(path: string): Promise<NodeConfigAndDataDir> {
  const isFile = (await stat(path).catch(() => null))?.isFile() ?? basename(path).endsWith('.json');
  const file = isFile ? resolve(path) : join(resolve(path), 'node.json');
  const bytes = await readFile(file).catch((error: unknown) => {
    if (systemErrorCodeOf(error) === 'ENOENT') {
      throw new ClusterError(`There is no ${file}. Name the folder of a node.`);
    }
    throw error;
  });

  const text = editedFileText(bytes, file);
  const advice = 'Correct it first.';
  const { value, problem } = expandVariables(parseJsonFileOrThrow(z.unknown(), text, file, advice));
  if (problem !== null) throw new ClusterError(`${file}: ${problem}`);

  const config = parseJsonFileOrThrow(NodeConfig, JSON.stringify(value), file, advice);
  return { path: file, text, config, dataDir: resolve(dirname(file), config.dataDir) };
}

/** Turns one node into the only member of a new cluster, with the same address and tokens. */
export async function recoverNode(
  { path, text, config, dataDir }: NodeConfigAndDataDir,
  confirm: Confirm,
  onBegin?: () => void,
): Promise<RecoveryResult | null> {
  const file = await realpath(path);
  for (const folder of [dirname(file), dirname(path)]) {
    await access(folder, constants.W_OK).catch(() => {
      throw new ClusterError(
        `Nothing was changed: recover rewrites ${file}, and ${folder} cannot be written. Run it as its owner.`,
      );
    });
  }

  const named = Object.values({ ...config.tokens, ...config.tls })
    .concat(Object.values(config.etcdApi?.tls ?? {}))
    .map((name) => resolve(dirname(path), name));

  return recover(confirm, onBegin, {
    dataDirs: new Map([[config.id, dataDir]]),
    oldMembers: config.members.map(({ id }) => id),
    spared: [path, file, ...named],
    whileLocked: async (work) => {
      const lock = await acquireDataDirLock(dataDir);
      try {
        await returnLockFiles(dataDir);
        return await work();
      } finally {
        await lock.release();
        await returnLockFiles(dataDir);
      }
    },
    configure: async ({ clusterId, stamp }) => {
      const kept = `${path}-${stamp}`;
      if (config.clusterId === clusterId) return [kept];

      const options = { durable: true, like: await stat(file) };
      const members = join(dirname(path), MEMBERS_FILE_NAME);
      if (existsSync(members)) await rename(members, `${members}-${stamp}`);
      await replacePrivateFile(kept, text, options);

      // The other settings stay as they are written, with their environment variables.
      const {
        dataClusterId: _,
        joins: _joins,
        ...others
      }: Record<string, unknown> = JSON.parse(text);

      const renewed = {
        ...others,
        clusterId,
        members: config.members.filter(({ id }) => id === config.id),
      };

      await replacePrivateFile(file, `${JSON.stringify(renewed, null, 2)}\n`, options);
      return [kept];
    },
  });
}

/**
 * `onBegin` is called before the first change. An interrupted recovery is finished without a
 * question.
 */
async function recover(
  confirm: Confirm,
  onBegin: (() => void) | undefined,
  target: Target,
): Promise<RecoveryResult | null> {
  const interrupted = await readJournal([...target.dataDirs.values()]);
  if (interrupted !== null) {
    onBegin?.();
    return target.whileLocked(() => finish(target, JSON.parse(interrupted)));
  }
  const plan = await planFromFolders(target.dataDirs, target.oldMembers, target.local);
  const machine = await buildState(plan);
  if (!(await confirm(plan, machine.revision))) return null;
  onBegin?.();
  return target.whileLocked(async () => finish(target, await writeDrafts(target, plan, machine)));
}

/**
 * Creates the initial state of the recovered cluster. Its term is above all terms that the
 * survivors know.
 */
function seedFrom({ best, nodes }: FolderPlan, machine: KvMachine): RestoredClusterInitialData {
  const term = Math.max(...nodes.map((node) => node.term), best.last.term);
  return createSeed(
    { machine, index: best.last.index, time: best.lastTime ?? 0, term },
    Date.now(),
  );
}

async function writeDrafts(
  { dataDirs }: Target,
  plan: FolderPlan,
  machine: KvMachine,
): Promise<Journal> {
  const clusterId = randomBytes(16).toString('hex');
  const seed = seedFrom(plan, machine);
  try {
    for (const [id, dir] of dataDirs) {
      await writeInitialNodeData(
        { id, dataDir: await createDraft(dir) },
        clusterId,
        [...dataDirs.keys()],
        seed,
      );
    }
  } catch (error) {
    await Promise.allSettled([...dataDirs.values()].map(discardDraft));
    throw error;
  }

  const { best, isJoined, leftBehind, nodes } = plan;
  const saved = 'memory' in plan && { savedFile: plan.memory.copy.file };
  const source = {
    from: best.id,
    lastIndex: best.last.index,
    lastTerm: best.last.term,
    nodes,
    ...saved,
  };

  const loss = { losesNothing: !isJoined && losesNothing(plan), joined: isJoined, leftBehind };
  return {
    ...source,
    ...loss,
    keys: seed.machine.size,
    revision: seed.machine.revision,
    clusterId,
    stamp: fileStamp(),
  };
}

async function finish(target: Target, journal: Journal): Promise<RecoveryResult> {
  const { stamp, ...result } = journal;
  const dirs = [...target.dataDirs.values()];
  const kept: (string | null)[] = [];
  for (const dir of dirs) await writeJournal(dir, JSON.stringify(journal));
  for (const dir of dirs) kept.push(await replaceData(dir, stamp, target.spared));
  kept.push(...(await target.configure(journal)));
  for (const dir of dirs) await deleteJournal(dir);
  return { ...result, kept: kept.filter((path) => path !== null) };
}
