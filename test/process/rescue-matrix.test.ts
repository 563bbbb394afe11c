/**
 * Running nodes meet accidents while programs write. An operator then types what `doctor` and
 * `stop` print, and every acknowledged write must be there afterwards. test/hosting/recovery/damage has the
 * accidents of stopped nodes.
 */
import {
  closeSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { NodeId } from '../../src/base/brand.ts';
import { RaftKvClient } from '../../src/cli/client-library.ts';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import { findFreePorts } from '../../src/hosting/system/ports.ts';
import { copyLiveFolder, removeLiveFolder } from '../support/live-folder.ts';
import { NodeGroup } from '../support/node-group.ts';
import { RUNS_LONG_SEARCHES } from '../support/search-size.ts';
import { ids, testCluster, until } from './in-home.ts';
import { type CommandRun, runCommand } from './run-command.ts';

const EARLY_KEYS = 12;

interface Site {
  readonly ids: readonly NodeId[];
  readonly client: RaftKvClient;
  readonly data: (id: string) => string;
  readonly run: (...words: readonly string[]) => Promise<CommandRun>;
}

const logOf = (data: string) => join(data, 'wal', '00000001.log');

function overwrite(file: string, at: number) {
  const handle = openSync(file, 'r+');
  writeSync(handle, '?', at);
  closeSync(handle);
}

/**
 * The record lies far from the end of the log, which the node samples to notice a replaced file.
 */
const damageRecord = (data: string, key: number) =>
  overwrite(logOf(data), readFileSync(logOf(data)).indexOf(`early-value-${key}.`));

interface Accident {
  /**
   * `older` is the log before the programs began to write, and `place` numbers the nodes that are
   * hit.
   */
  readonly apply: (data: string, older: Buffer, place: number) => void;
  readonly isNoticed: (status: Awaited<ReturnType<RaftKvClient['status']>>) => boolean;
}

const hasHalted: Accident['isNoticed'] = ({ halted }) => halted !== undefined;
const hasDamage: Accident['isNoticed'] = ({ fileCheck }) => (fileCheck?.damaged.length ?? 0) > 0;

const ACCIDENTS = {
  'a deleted log': { apply: (data) => rmSync(logOf(data)), isNoticed: hasHalted },
  'a deleted folder': { apply: (data) => removeLiveFolder(data), isNoticed: hasHalted },
  // A node that writes on at once leaves a hole in that log, which it may find only as damage.
  'an older log': {
    apply: (data, older) => writeFileSync(logOf(data), older),
    isNoticed: (status) => hasHalted(status) || hasDamage(status),
  },
  'a damaged vote': { apply: (data) => overwrite(join(data, 'meta-a'), 20), isNoticed: hasDamage },
  'damage in one place': { apply: (data) => damageRecord(data, 2), isNoticed: hasDamage },
  'damage in different places': {
    apply: (data, _, place) => damageRecord(data, 2 + 2 * place),
    isNoticed: hasDamage,
  },
  'a deleted log beside damaged ones': {
    apply: (data, _, place) => (place === 0 ? rmSync(logOf(data)) : damageRecord(data, 2)),
    isNoticed: (status) => hasHalted(status) || hasDamage(status),
  },
} satisfies Record<string, Accident>;

type Cell = readonly [accident: keyof typeof ACCIDENTS, hit: number, size: number];

const SIZES = [
  [1, 1],
  [2, 3],
  [3, 3],
] as const;
const ALL_CELLS = Object.keys(ACCIDENTS).flatMap((name) =>
  SIZES.map(([hit, size]) => [name, hit, size] as Cell),
);
const chooseCells = (sample: readonly Cell[]) => (RUNS_LONG_SEARCHES ? ALL_CELLS : sample);

/** Writes through the library, and through commands, which the faults of clients spare. */
function startWriters({ client, run }: Site) {
  const acknowledged: string[] = [];
  let isWriting = true;
  const write = async (name: string, put: (key: string) => Promise<boolean>) => {
    for (let number = 0; isWriting; number += 1) {
      if (await put(`${name}-${number}`)) acknowledged.push(`${name}-${number}`);
      // A refusal may come at once, and the nodes of `init` share this thread.
      else await setImmediate();
    }
  };

  const byLibrary = (key: string) =>
    client.put(key, 'v', { deadlineMs: 1_000 }).then(Boolean, () => false);
  const byCommand = async (key: string) =>
    (await run('put', key, 'v', '--deadline', '1s')).exit === 0;
  const writers = Promise.all([write('library', byLibrary), write('command', byCommand)]);
  const stop = () => {
    isWriting = false;
    return writers;
  };

  onTestFinished(async () => void (await stop()));
  return { acknowledged, stop };
}

/** Writes without waiting for answers, as a server does, so that writes arrive during a stop. */
async function whileWritesArrive<T>(
  { client }: Site,
  acknowledged: string[],
  act: () => Promise<T>,
) {
  const writes: Promise<unknown>[] = [];
  const timer = setInterval(() => {
    const key = `arriving-${writes.length}`;
    const write = client.put(key, 'v', { deadlineMs: 1_000 });
    writes.push(write.then(() => acknowledged.push(key)).catch(() => {}));
  }, 2);

  const result = await act().finally(() => clearInterval(timer));
  await Promise.all(writes);
  return result;
}

async function writeEarlyKeys({ client }: Site) {
  const keys = Array.from({ length: EARLY_KEYS }, (_, number) => `early-${number}`);
  for (const [number, key] of keys.entries()) {
    await client.put(key, `early-value-${number}.`, { deadlineMs: 30_000 });
  }
  return keys;
}

async function awaitEqualLogs({ client, ids: all }: Site) {
  await until(async () => {
    const statuses = await Promise.all(all.map((id) => client.status(id)));
    return statuses.every(
      ({ durableIndex, life }) => life !== undefined && durableIndex === statuses[0]?.lastIndex,
    );
  });
}

async function causeUnderWrites(site: Site, [name, hit]: Cell) {
  const early = await writeEarlyKeys(site);
  await awaitEqualLogs(site);
  const victims = site.ids.slice(0, hit);
  const olderLogs = victims.map((id) => readFileSync(logOf(site.data(id))));
  const writers = startWriters(site);
  await until(() => writers.acknowledged.filter((key) => key.startsWith('command')).length > 2);

  const accident: Accident = ACCIDENTS[name];
  for (const [place, id] of victims.entries()) {
    accident.apply(site.data(id), olderLogs[place] ?? Buffer.of(), place);
  }
  for (const id of victims) {
    await until(async () => accident.isNoticed(await site.client.status(id)));
  }
  return { early, writers };
}

interface Step {
  readonly command: string | null;
  readonly manual: string | null;
  readonly when: string | null;
}

async function askDoctor({ run }: Site): Promise<readonly Step[]> {
  const { troubles } = JSON.parse((await run('doctor', '--json')).out);
  return troubles[0]?.steps ?? [];
}

/** The cluster's flags are left out, since `run` has its own. */
const wordsOf = (line: string) =>
  line.replace(/^raftkv-tui | --(cluster|home) \S+/g, '').split(' ');

const advisedLines = (text: string) =>
  [...text.matchAll(/^ +(raftkv-tui .*)/gm)].map(([, line = '']) => line);

async function type({ run }: Site, line: string) {
  const words = wordsOf(line);
  const result = await run(...words, ...(words[0] === 'recover' ? ['--yes'] : []));
  expect(result, line).toMatchObject({ exit: 0 });
  return result;
}

async function expectKeys({ run }: Site, keys: readonly string[]) {
  const { out } = await until(() =>
    run('export', '-').then((result) => result.exit === 0 && result),
  );
  expect(keys.filter((key) => !out.includes(`"${key}"`))).toEqual([]);
}

describe('a local cluster', () => {
  async function createSite(nodes: number): Promise<Site> {
    const cluster = await testCluster({ nodes });
    const env = {
      RAFTKV_HOME: cluster.home,
      XDG_CONFIG_HOME: cluster.home,
      XDG_STATE_HOME: cluster.home,
    };

    const data = (id: string) => clusterFilePaths.data(cluster.dir, id);
    return {
      ids: ids(nodes),
      client: await cluster.client(),
      data,
      run: (...words) => runCommand(words, env),
    };
  }

  it.each(
    chooseCells([
      ['a damaged vote', 1, 1],
      ['damage in one place', 1, 1],
      ['damage in one place', 2, 3],
      ['an older log', 1, 1],
      ['a deleted log beside damaged ones', 3, 3],
      ['a deleted log', 2, 3],
    ]),
  )('keeps every write after %s on %i of %i nodes', async (...cell) => {
    const site = await createSite(cell[2]);
    const { early, writers } = await causeUnderWrites(site, cell);
    const isHarmless = cell[0] === 'a damaged vote';
    const advised = (await askDoctor(site)).map(({ command }) => wordsOf(command ?? '')[0]);
    expect(advised).toEqual(isHarmless ? ['fault'] : ['stop', 'recover', 'start']);

    const { err } = await site.run('stop', '--yes');
    await writers.stop();
    const lines = advisedLines(err);
    expect(
      lines.map((line) => wordsOf(line)[0]),
      err,
    ).toEqual(isHarmless ? ['start'] : ['recover', 'start']);
    if (isHarmless) expect(err).not.toMatch(/lost/);

    for (const line of lines) await type(site, line);
    await expectKeys(site, [...early, ...writers.acknowledged]);
  });

  /** The nodes then serve what their disks still have, and a write would make the memory stale. */
  const servesOlderData = ([name, hit, size]: Cell) =>
    name === 'an older log' || (name === 'a deleted folder' && hit === size);

  it.each(
    chooseCells([
      ['damage in one place', 3, 3],
      ['a deleted folder', 1, 1],
    ]),
  )('keeps every write after %s on %i of %i nodes, and a restart', async (...cell) => {
    const site = await createSite(cell[2]);
    const { early, writers } = await causeUnderWrites(site, cell);
    if (servesOlderData(cell)) await writers.stop();

    const restart = () => site.run('fault', 'restart', 'all', '--yes');
    const restarted = await (servesOlderData(cell)
      ? restart()
      : whileWritesArrive(site, writers.acknowledged, restart));
    if (cell[0] === 'a damaged vote') expect(restarted.err).not.toContain('restore');

    const advised = advisedLines((await site.run('stop', '--yes')).err);
    await writers.stop();
    for (const line of advised.length > 0 ? advised : ['start --detach']) await type(site, line);
    await expectKeys(site, [...early, ...writers.acknowledged]);
  });

  it.each(
    chooseCells([
      ['a deleted log', 1, 1],
      ['damage in one place', 1, 1],
    ]).filter((cell) => cell[0] !== 'a damaged vote' && !servesOlderData(cell)),
  )('keeps every write after %s on %i of %i nodes, and a failed start', async (...cell) => {
    const site = await createSite(cell[2]);
    const { early, writers } = await causeUnderWrites(site, cell);
    await whileWritesArrive(site, writers.acknowledged, () => site.run('stop', '--yes'));
    await writers.stop();

    expect((await site.run('start', '--detach')).exit).toBe(2);
    const started = await site.run('start', '--detach', '--yes');
    expect(started.exit).toBe(1);
    for (const line of advisedLines(started.err)) await type(site, line);
    await expectKeys(site, [...early, ...writers.acknowledged]);
  });
});

describe('a cluster of init', () => {
  async function createSite(size: number) {
    const root = mkdtempSync(join(tmpdir(), 'raftkv-rescue-'));
    const operatorDir = join(root, 'prod');
    const copies = join(root, 'disks');
    const env = { RAFTKV_HOME: join(root, 'home'), XDG_CONFIG_HOME: root, XDG_STATE_HOME: root };
    const ports = await findFreePorts(size);
    const members = ids(size).flatMap((id, at) => ['--node', `${id}=127.0.0.1:${ports[at]}`]);
    expect(await runCommand(['init', ...members, '--out', operatorDir], env)).toMatchObject({
      exit: 0,
    });

    const nodes = new NodeGroup({
      config: (id) => join(root, id, 'node.json'),
      log: (id) => join(root, `${id}.log`),
    });
    const client = new RaftKvClient({
      endpoints: ports.map((port) => `wss://127.0.0.1:${port}`),
      token: readFileSync(join(operatorDir, 'client.token'), 'utf8').trim(),
      tls: { ca: readFileSync(join(operatorDir, 'ca.crt'), 'utf8') },
    });
    onTestFinished(async () => {
      client.close();
      await nodes.stop();
      rmSync(root, { recursive: true });
    });
    for (const id of ids(size)) {
      cpSync(join(operatorDir, id), join(root, id), { recursive: true });
      await nodes.startNode(id);
    }

    const run = (...words: readonly string[]) =>
      runCommand(
        [...words.map((word) => (word === 'disks' ? copies : word)), '--cluster', operatorDir],
        env,
      );
    return {
      ids: ids(size),
      client,
      data: (id: string) => join(root, id, 'data'),
      run,
      nodes,
      copies,
    };
  }

  type InitSite = Awaited<ReturnType<typeof createSite>>;

  async function follow(site: InitSite, steps: readonly Step[]) {
    const results: CommandRun[] = [];
    for (const { command, manual, when } of steps) {
      if (when !== null) continue;
      if (command !== null) results.push(await type(site, command));
      else copyAsAdvised(site, manual);
    }
    return results;
  }

  function copyAsAdvised({ copies, data }: InitSite, step: string | null) {
    const [, id = ''] =
      /^leave (n\d) running, and copy its data folder to disks\/\1 /.exec(step ?? '') ?? [];
    expect(id, step ?? '').not.toBe('');
    mkdirSync(copies, { recursive: true });
    copyLiveFolder(data(id), join(copies, id));
  }

  it.each(
    chooseCells([
      ['a deleted log', 3, 3],
      ['damage in one place', 2, 3],
    ]).filter(([accident]) => accident !== 'a damaged vote'),
  )('keeps every write after %s on %i of %i nodes, by recover --live alone', async (...cell) => {
    const site = await createSite(cell[2]);
    const { early, writers } = await causeUnderWrites(site, cell);
    const steps = await askDoctor(site);
    expect(steps.map(({ command }) => wordsOf(command ?? ''))).toEqual([['recover', '--live']]);

    const [recovered] = await follow(site, steps);
    expect(recovered?.err).toContain('No acknowledged write is lost.');
    await writers.stop();
    await expectKeys(site, [...early, ...writers.acknowledged]);
  });

  /** Damages the stopped disks, and starts the nodes, which cut their logs at the damage. */
  async function restartDamaged(site: InitSite, damage: Readonly<Record<string, number | 'lost'>>) {
    await awaitEqualLogs(site);
    await site.nodes.stop();
    for (const [id, place] of Object.entries(damage)) {
      if (place === 'lost') rmSync(site.data(id), { recursive: true });
      else damageRecord(site.data(id), place);
    }
    for (const id of site.ids) await site.nodes.startNode(id);

    const advisesCopies = (steps: readonly Step[]) =>
      steps.some(({ command }) => command?.includes('recover disks --live'));
    return until(() => askDoctor(site).then((steps) => advisesCopies(steps) && steps));
  }

  it('joins the copies of logs that are damaged in different places, and can be repeated', async () => {
    const site = await createSite(3);
    const keys = await writeEarlyKeys(site);
    const steps = await restartDamaged(site, { n1: 2, n2: 5, n3: 'lost' });
    expect((await site.run('recover', '--live')).err).toMatch(
      /WARNING: n1 and n2 may have intact entries.*recover disks --live/s,
    );
    expect((await site.run('recover', 'disks', '--live', '--yes')).err).toMatch(
      /Nothing was changed: there is no folder \S*disks\. Copy .* to \S+n1, /,
    );
    expect(await site.run('recover', '', '--live', '--yes')).toMatchObject({
      exit: 2,
      err: expect.stringContaining('the name of the folder is empty'),
    });

    const [recovered] = await follow(site, steps);
    expect(recovered?.err).toMatch(
      /have more than the running nodes.*ids of leases on etcd's API/s,
    );
    expect(recovered?.err).not.toContain('WARNING');
    await expectKeys(site, keys);
    expect((await site.run('recover', 'disks', '--live', '--yes')).out).toContain(
      'nothing was replaced',
    );
  });

  it('refuses copies that are out of date or mixed up, and leaves out those that add nothing', async () => {
    const site = await createSite(3);
    const keys = await writeEarlyKeys(site);
    await awaitEqualLogs(site);
    copyLiveFolder(site.data('n1'), join(site.copies, 'n1'));
    await site.client.delete('early-0');
    await site.client.put('filler', 'x'.repeat(200));
    const steps = await restartDamaged(site, { n1: 5, n2: 5, n3: 5 });
    const recover = () => site.run('recover', 'disks', '--live', '--yes');
    expect(await recover()).toMatchObject({
      exit: 1,
      err: expect.stringContaining('is not the present data folder of n1'),
    });

    rmSync(site.copies, { recursive: true });
    copyLiveFolder(site.data('n2'), join(site.copies, 'n1'));
    expect((await recover()).err).toContain('it belongs to n2');

    rmSync(site.copies, { recursive: true });
    const [recovered] = await follow(site, steps);
    expect(recovered?.err).toMatch(/add nothing.*intact entries stay behind/s);
    await expectKeys(site, keys.slice(0, 5));
  });
});
