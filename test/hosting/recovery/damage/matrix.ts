/**
 * Each kind of file meets each ordinary accident, on one node, a majority and all nodes. Three
 * rules must hold:
 *
 * 1. `inspect`, `node --check` and `recover` agree with a real start on whether a folder can start.
 * 2. The printed advice ends in a serving cluster.
 * 3. `recover` keeps at least what a start serves, and announces any loss beforehand.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { clusterFilePaths } from '../../../../src/hosting/local/folder/directory.ts';
import { readFolder, replayLog } from '../../../../src/store/offline/recovery/folder-facts.ts';
import { planFromFolders } from '../../../../src/store/offline/recovery/survivors.ts';
import { moveDataAside } from '../../../../src/store/offline/replace-data.ts';
import { ACCIDENTS, FILES, SNAPSHOT_FILES } from './accidents.ts';
import { DamagedCluster, KEY_COUNT } from './damaged-cluster.ts';

const MAX_ROUNDS_OF_ADVICE = 3;
const EXIT_CANNOT_START = 78;

type Start = 'starts' | 'repairs' | 'refuses';

function listCells(size: number, hasSnapshots: boolean) {
  const cells = [];
  for (const [kind, findFiles] of Object.entries({
    ...FILES,
    ...(hasSnapshots && SNAPSHOT_FILES),
  })) {
    for (const [accident, apply] of Object.entries(ACCIDENTS)) {
      for (let count = 1; count <= size; count += 1) {
        const name = `${kind}, ${accident}, on ${count} of ${size}`;
        const destroysEntries =
          kind === 'all snapshots' ||
          (kind.includes('segment') && accident !== 'a flipped bit at the start');
        cells.push({
          name,
          findFiles,
          apply,
          count,
          mayLoseKeys: destroysEntries && count === size,
        });
      }
    }
  }

  return cells;
}

async function predictByInspect(cluster: DamagedCluster, id: string): Promise<Start> {
  const { exit, out } = await cluster.run('inspect', cluster.data(id), '--json');
  const { start } = JSON.parse(out);
  if (exit === 0 || start === 'starts') return 'starts';
  return start === 'lost-entries' && cluster.ids.length > 1 ? 'repairs' : 'refuses';
}

async function predictByCheck(cluster: DamagedCluster, id: string): Promise<Start> {
  const { exit, out } = await cluster.run('node', '--config', cluster.configFile(id), '--check');
  if (exit === EXIT_CANNOT_START) return 'refuses';
  return out.includes('the leader repairs its log') ? 'repairs' : 'starts';
}

/**
 * A folder that `recover` calls whole must also give it every key once the other disks are lost.
 */
async function isWholeToRecover(cluster: DamagedCluster, id: string) {
  const { remains } = await readFolder(id, cluster.data(id), cluster.ids);
  if (remains.state !== 'whole') return false;
  if (cluster.ids.length === 1) return true;
  const { source } = await planFromFolders(new Map([[id, cluster.data(id)]]), cluster.ids);
  expect((await replayLog(source)).size).toBe(KEY_COUNT + 1);
  return true;
}

function observeStart(cluster: DamagedCluster, id: string): Start {
  if (cluster.refusals.has(id)) return 'refuses';
  return readFileSync(clusterFilePaths.log(cluster.dir, id), 'utf8').includes('damaged log')
    ? 'repairs'
    : 'starts';
}

/** Does what the program prints, and remembers what it has said about a loss. */
class Operator {
  readonly #cluster: DamagedCluster;
  announcement = '';
  needsBackup = false;

  constructor(cluster: DamagedCluster) {
    this.#cluster = cluster;
  }

  async bringBack() {
    const cluster = this.#cluster;
    for (
      let round = 0;
      !this.needsBackup && (!(await cluster.serves()) || cluster.refusals.size > 0);
      round += 1
    ) {
      const { out } = await cluster.run('doctor');
      expect(round, out).toBeLessThan(MAX_ROUNDS_OF_ADVICE);
      for (const [, file = ''] of out.matchAll(/(\S+\/format\.json): .*delete format\.json/g)) {
        rmSync(file, { force: true });
      }
      const [firstSteps = ''] = /(^ +-> .*\n)+/m.exec(out) ?? [];
      expect(firstSteps.split('raftkv-tui recover').length, out).toBeLessThan(3);
      for (const [, command = ''] of firstSteps.matchAll(/-> raftkv-tui (.*)/g)) {
        await this.#run(command.split(' '));
      }
    }
  }

  async #run([command = '', ...args]: string[]) {
    const cluster = this.#cluster;
    if (this.needsBackup) return;
    if (command === 'stop') return cluster.stop();
    if (command === 'start' || args[0] === 'restart') return cluster.start();
    if (command === 'recover') return this.#recover();
    if (command === 'restore') return this.#expectNoRecovery();
    if (command !== 'refill') {
      return expect(await cluster.run(command, ...args)).toMatchObject({ exit: 0 });
    }

    const [id = ''] = args;
    expect(await cluster.serves()).toBe(true);
    await cluster.stopNode(id);
    await moveDataAside(cluster.data(id));
    await cluster.start();
  }

  /** `doctor` may advise a restore only if `recover` has nothing to use. */
  async #expectNoRecovery() {
    await this.#recover();
    expect(this.needsBackup, this.announcement).toBe(true);
  }

  async #recover() {
    this.announcement = (await this.#cluster.run('recover')).err;
    this.needsBackup = this.announcement.includes('Restore a backup: ');
    if (!this.needsBackup) {
      expect(await this.#cluster.run('recover', '--yes'), this.announcement).toMatchObject({
        exit: 0,
      });
    }
  }
}

/**
 * Defines the tests of one cluster: all of them, or those that `sample` names. Several files call
 * it, so that they run in parallel.
 */
export function defineMatrix(
  size: number,
  hasSnapshots: boolean,
  sample: readonly string[] | null,
) {
  const isWanted = (name: string) => sample === null || sample.includes(name);
  const cells = listCells(size, hasSnapshots).filter(({ name }) => isWanted(name));
  describe(`a cluster of ${size} ${hasSnapshots ? 'with' : 'without'} snapshots`, () => {
    let cluster: DamagedCluster;
    beforeAll(async () => {
      cluster = await DamagedCluster.create(size, hasSnapshots);
    }, 120_000);
    beforeEach(() => cluster.reset());
    afterEach(() => cluster.stop());
    afterAll(() => cluster.remove());

    it.each(cells.map((cell) => [cell.name, cell] as const))(
      '%s',
      async (_, { apply, count, findFiles, mayLoseKeys }) => {
        for (const id of cluster.ids.slice(0, count)) {
          const names = findFiles(cluster.data(id)).filter((name) =>
            existsSync(join(cluster.data(id), name)),
          );
          expect(names).not.toEqual([]);
          for (const name of names) {
            apply(
              join(cluster.data(id), name),
              join(clusterFilePaths.data(cluster.olderDir, id), name),
            );
          }
        }
        const predicted = {
          inspect: await predictByInspect(cluster, 'n1'),
          check: await predictByCheck(cluster, 'n1'),
          isWhole: await isWholeToRecover(cluster, 'n1'),
        };
        await cluster.start();
        await cluster.serves();
        const start = observeStart(cluster, 'n1');
        expect(predicted).toEqual({ inspect: start, check: start, isWhole: start === 'starts' });

        const operator = new Operator(cluster);
        await operator.bringBack();
        const keys = operator.needsBackup ? 0 : await cluster.countKeys();
        if (!mayLoseKeys) expect(keys, operator.announcement).toBe(KEY_COUNT);
        if (keys < KEY_COUNT) expect(operator.announcement).toMatch(/are lost|Restore a backup/);
      },
    );

    it.each(
      ['truncation', 'zero length', 'deletion'].filter((accident) =>
        isWanted(`cluster.json, ${accident}`),
      ),
    )('cluster.json, %s', async (accident) => {
      ACCIDENTS[accident]?.(clusterFilePaths.cluster(cluster.dir), '');
      for (const command of [['start', '--detach'], ['status'], ['recover'], ['ls']]) {
        const { err, out } = await cluster.run(...command);
        expect(err + out).toContain('raftkv-tui separate');
      }
      expect(await cluster.run('separate', '--yes')).toMatchObject({ exit: 0 });
      await cluster.start();
      expect([await cluster.serves(), await cluster.countKeys()]).toEqual([true, KEY_COUNT]);
    });
  });
}
