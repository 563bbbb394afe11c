/**
 * A local cluster of embedded nodes that can return to its undamaged state. Commands are those of
 * the program, except that this class starts and stops the nodes, since they are not processes.
 */

import { appendFileSync, chmodSync, cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bytesToText } from '../../../../src/base/byte-text.ts';
import { errorMessageOf } from '../../../../src/base/cluster-error.ts';
import { majority } from '../../../../src/base/majority.ts';
import type { ClusterClient } from '../../../../src/client/cluster-client.ts';
import {
  clusterFilePaths,
  writeNodeConfigs,
} from '../../../../src/hosting/local/folder/directory.ts';
import { createClusterFolder } from '../../../../src/hosting/local/launch/lifecycle.ts';
import {
  findBestElectionCandidate,
  isServingLeader,
  readNodeStatuses,
} from '../../../../src/hosting/local/launch/wait-for-leader.ts';
import { findCluster } from '../../../../src/hosting/local/processes/find-cluster.ts';
import { createLocalClusterClient } from '../../../../src/hosting/local/processes/local-client.ts';
import { type MemberStatus, whyNotServing } from '../../../../src/protocol/status/status.ts';
import type { NodeHost, NodeProbe } from '../../../../src/store/node/host.ts';
import { ids, until } from '../../../process/in-home.ts';
import { runCommand } from '../../../process/run-command.ts';
import { NodeGroup } from '../../../support/node-group.ts';

export const KEY_COUNT = 100;
const PATIENT = { deadlineMs: 30_000 };
const CAMPAIGN_INTERVAL_MS = 250;

const SMALL_SEGMENTS: NodeProbe = {
  calls: null,
  adjustStorage: (options) => ({ ...options, limits: { segmentBytes: 2_000, aheadBytes: 512 } }),
  adjustReplica: (options) => options,
  onAssembled: () => {},
  onDrop: () => {},
  onBug: (error) => void Promise.reject(error),
};

/**
 * A start chooses the segments that it reads by their usual size. Only the zeros that it writes
 * ahead are fewer.
 */
const QUICK_HOST: Partial<NodeHost> = {
  hasMetrics: false,
  probe: {
    ...SMALL_SEGMENTS,
    adjustStorage: (options) => ({ ...options, limits: { aheadBytes: 512 } }),
  },
};

const refusesAllPeers = ({ links }: MemberStatus) =>
  links.length > 0 && links.every(({ refusedCopy }) => refusedCopy !== undefined);

export class DamagedCluster extends NodeGroup {
  readonly home: string;
  readonly dir: string;
  readonly ids: readonly string[];
  /** A copy of `dir` from an earlier term, with half of the keys. */
  readonly olderDir: string;
  /** The errors of the nodes that have refused their last start. */
  readonly refusals = new Map<string, string>();
  readonly #wholeDir: string;

  private constructor(home: string, dir: string, count: number) {
    super({
      config: (id) => clusterFilePaths.config(dir, id),
      log: (id) => clusterFilePaths.log(dir, id),
    });
    this.home = home;
    this.dir = dir;
    this.ids = ids(count);
    this.olderDir = join(home, '.older');
    this.#wholeDir = join(home, '.whole');
  }

  static async create(count: number, hasSnapshots: boolean) {
    const home = mkdtempSync(join(tmpdir(), 'raftkv-damage-'));
    const snapshots = hasSnapshots ? { snapshotEntries: 40, historyChanges: 5 } : {};
    const { dir, file } = await createClusterFolder({
      home,
      count,
      electionMs: 3_000,
      ...snapshots,
    });

    const cluster = new DamagedCluster(home, dir, count);
    await writeNodeConfigs(dir, file, cluster.ids);
    await cluster.#writeHalf(0, cluster.olderDir);
    await cluster.#writeHalf(KEY_COUNT / 2, cluster.#wholeDir);
    return cluster;
  }

  async #writeHalf(first: number, copy: string) {
    for (const id of this.ids) {
      await this.startNode(id, { isNewCluster: first === 0, host: { probe: SMALL_SEGMENTS } });
    }

    await this.serves();
    await this.#withClient(async (client, readStatuses) => {
      await until(async () => (await readStatuses()).every(({ life }) => life !== undefined));
      // Such a key makes the nodes write format.json.
      await client.put(bytesToText(Buffer.from([0xff])), 'binary', PATIENT);
      for (let at = first; at < first + KEY_COUNT / 2; at += 1) {
        const { revision } = await client.put(`k${at}`, `value ${at}`, PATIENT);
        const hasStored = (status: MemberStatus) =>
          status.revision === revision && status.durableIndex === status.lastIndex;
        await until(async () => (await readStatuses()).every(hasStored), 2);
      }
    });

    await this.stop();
    cpSync(this.dir, copy, { recursive: true });
  }

  async reset() {
    await this.stop();
    rmSync(this.dir, { recursive: true });
    cpSync(this.#wholeDir, this.dir, { recursive: true });
    chmodSync(this.dir, 0o700);
  }

  async remove() {
    await this.stop();
    rmSync(this.home, { recursive: true });
  }

  data(id: string) {
    return clusterFilePaths.data(this.dir, id);
  }

  run(...args: string[]) {
    return runCommand(args, {
      RAFTKV_HOME: this.home,
      XDG_CONFIG_HOME: this.home,
      XDG_STATE_HOME: this.home,
    });
  }

  /**
   * Starts the nodes that are down. The last ones come first, so that an old disk meets a peer that
   * has seen a newer state.
   */
  async start() {
    const { file } = await findCluster({ home: this.home });
    await writeNodeConfigs(this.dir, file, this.ids);
    this.refusals.clear();
    for (const id of this.ids.toReversed().filter((each) => !this.running.has(each))) {
      rmSync(clusterFilePaths.process(this.dir, id), { force: true });
      await this.startNode(id, { host: QUICK_HOST }).catch((error) =>
        this.#noteRefusal(id, errorMessageOf(error)),
      );
    }
  }

  /** Leaves what `doctor` finds of a process that has failed to start. */
  #noteRefusal(id: string, error: string) {
    this.refusals.set(id, error);
    appendFileSync(
      clusterFilePaths.log(this.dir, id),
      `${JSON.stringify({ level: 'error', message: 'cannot start', error })}\n`,
    );

    writeFileSync(
      clusterFilePaths.process(this.dir, id),
      JSON.stringify({ pid: process.pid, started: 'earlier' }),
      {
        mode: 0o600,
      },
    );
  }

  /** Waits until all running nodes follow a leader, or until too few of them can vote. */
  async serves() {
    let campaignedAt = Number.NEGATIVE_INFINITY;
    const outcome = await this.#withClient((client, readStatuses) =>
      until(async () => {
        const statuses = await readStatuses();
        if (statuses.length < this.running.size) return null;

        const able = statuses.filter((status) => whyNotServing(status) === null);
        if (statuses.some(isServingLeader)) return able.length === statuses.length && 'serves';
        if (able.length < majority(this.ids.length) || statuses.every(refusesAllPeers)) {
          return 'halts';
        }

        const candidate = findBestElectionCandidate(statuses, this.ids.length);
        if (candidate === null || performance.now() < campaignedAt + CAMPAIGN_INTERVAL_MS) {
          return null;
        }

        campaignedAt = performance.now();
        await client.admin(candidate, 'cluster.campaign', {}, { retry: false }).catch(() => null);
        return null;
      }, 10),
    );

    return outcome === 'serves';
  }

  /** Counts the keys that have their right values. */
  countKeys() {
    return this.#withClient(async (client) => {
      const { kvs } = await client.range({ prefix: 'k' }, PATIENT);
      return kvs.filter(({ key, value }) => value === `value ${key.slice(1)}`).length;
    });
  }

  async #withClient<T>(
    use: (
      client: ClusterClient,
      readStatuses: () => Promise<readonly MemberStatus[]>,
    ) => Promise<T>,
  ) {
    const { file } = await findCluster({ home: this.home });
    const client = await createLocalClusterClient(this.dir, file, 'admin');
    return use(client, () => readNodeStatuses(client, file, PATIENT.deadlineMs)).finally(() =>
      client.close(),
    );
  }
}
