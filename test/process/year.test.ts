/**
 * A year in the life of a cluster over three machines: members are added, replaced, removed and
 * moved, and the program is upgraded, while clients continue. operate.test.ts makes the same
 * changes without load, and test/store/node/write-gaps.test.ts limits their pauses in virtual time.
 */

import { join } from 'node:path';
import { expect, it } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import { createSeededRandom } from '../../src/base/random.ts';
import type { RecordedOperation } from '../../src/check/history.ts';
import { checkLinearizability } from '../../src/check/linearizability-checker.ts';
import { OperationRecorder } from '../../src/check/operation-recorder.ts';
import { renderTimelineText } from '../../src/check/timeline.ts';
import type { KvClient } from '../../src/client/kv-client.ts';
import { findStateHashMismatches } from '../../src/lab/torture/convergence.ts';
import { TortureLoad, tortureEpochKeys } from '../../src/lab/torture/load.ts';
import { OperationRateMeter } from '../../src/lab/torture/operation-rate-meter.ts';
import { historyLog, recordedClient } from '../../src/lab/torture/recorded-kv.ts';
import { RUNS_FULL_SEARCHES, searchSize } from '../support/search-size.ts';
import { freshHome, until } from './in-home.ts';
import { Machines } from './machines.ts';
import { buildReleasedProgram, canBuildRelease } from './released-program.ts';

const home = freshHome();

const CLIENTS = 8;
/** A history with fewer successful operations proves too little. */
const MIN_OPERATIONS = 500;
const OPERATIONS_PER_SECOND = 200;
/** About a third of the operations are puts. */
const PUTS_BETWEEN_EVENTS = searchSize(180, 30);

/** Waits until the clients have made their puts between two events. */
type Serve = () => Promise<void>;

it('keeps every write while members are added, removed and, in a full search, moved', async () => {
  const machines = await createThreeMachines(6);
  // The leader that is removed is a process, since its exit code is checked.
  machines.start('n1');
  machines.embed('n2', 'n3', 'n4');
  for (const id of ['n2', 'n3']) machines.start(id);
  await machines.untilVoters('n1', 'n2', 'n3');
  await transferLeadership(machines, asNodeId('n1'));
  await underLoad(machines, async (serve) => {
    await add(machines, serve, 'n4', 'host4:7000', ['n1', 'n2', 'n3', 'n4']);
    const left = await removeLeader(machines, serve, ['n1', 'n2', 'n3', 'n4']);
    if (RUNS_FULL_SEARCHES) await move(machines, serve, left[0] ?? '', 'host5:7000', left);
  });
}, 120_000);

it.runIf(canBuildRelease())(
  'keeps every write through a year that begins with release c33900a',
  async () => {
    const released = await buildReleasedProgram();
    const machines = await createThreeMachines(8);
    const first = ['n1', 'n2', 'n3'];
    for (const id of first) machines.startReleased(id, released);
    await machines.untilVoters(...first);
    await machines.run('put oldest kept');

    // An upgrade that skips releases stops all nodes.
    for (const id of first) await machines.stop(id);
    for (const id of first) machines.start(id);
    await machines.untilVoters(...first);
    const client = await machines.client();
    home.atEnd(() => client.close());
    expect((await client.get('oldest')).kv?.value).toBe('kept');

    await underLoad(machines, async (serve) => {
      await add(machines, serve, 'n4', 'host4:7000', ['n1', 'n2', 'n3', 'n4']);
      await add(machines, serve, 'n5', 'host5:7000', ['n1', 'n2', 'n3', 'n4', 'n5']);

      // The machine of n2 is lost, with its disk.
      await machines.kill('n2');
      await serve();
      await machines.run('member remove n2');
      await add(machines, serve, 'n6', 'host6:7000', ['n1', 'n3', 'n4', 'n5', 'n6']);
      const left = await removeLeader(machines, serve, ['n1', 'n3', 'n4', 'n5', 'n6']);
      for (const [at, id] of left.slice(0, 2).entries()) {
        await move(machines, serve, id, `host${7 + at}:7000`, left);
      }

      for (const id of left) {
        await machines.stop(id);
        machines.start(id);
        await machines.untilVoters(...left);
      }

      await serve();
    });
  },
  600_000,
);

async function createThreeMachines(ports: number): Promise<Machines> {
  const machines = await Machines.create(join(home.path, '.machines'), ports);
  home.atEnd(() => machines.stopAll());
  await machines.init();
  return machines;
}

async function transferLeadership(machines: Machines, to: NodeId): Promise<void> {
  const driver = await machines.connect();
  // A transfer is given up if its target is too slow, so it is repeated.
  await until(async () => {
    await driver.refresh(2_000);
    if (driver.status().leader === to) return true;
    await driver.act({ type: 'transfer', to }).catch(() => null);
    return false;
  }).finally(() => driver.close());
}

async function add(
  machines: Machines,
  serve: Serve,
  id: string,
  address: string,
  voters: readonly string[],
): Promise<void> {
  await machines.run(`member add ${id}=${address}`);
  machines.start(id);
  await machines.untilVoters(...voters);
  await serve();
}

/** Resolves with the voters that are left. */
async function removeLeader(
  machines: Machines,
  serve: Serve,
  voters: readonly string[],
): Promise<readonly string[]> {
  const leader = await machines.untilVoters(...voters);
  const left = voters.filter((id) => id !== leader);
  await machines.run(`member remove ${leader}`);
  await machines.untilVoters(...left);
  expect(await machines.stop(leader)).toBe(machines.isEmbedded(leader) ? null : 0);
  await serve();
  return left;
}

async function move(
  machines: Machines,
  serve: Serve,
  id: string,
  address: string,
  voters: readonly string[],
): Promise<void> {
  await machines.run(`member update ${id}=${address}`);
  await machines.stop(id);
  machines.start(id);
  await machines.untilVoters(...voters);
  expect(await machines.run('member')).toContain(machines.addressed(`wss://${address}/`));
  await serve();
}

/**
 * Clients that know the three first machines write and read until `year` is over; then their
 * history is judged.
 */
async function underLoad(machines: Machines, year: (serve: Serve) => Promise<void>): Promise<void> {
  const history: RecordedOperation[] = [];
  const recorder = new OperationRecorder((operation) => history.push(operation));
  const clients: readonly KvClient[] = await Promise.all(
    Array.from({ length: CLIENTS }, async () => {
      const client = await machines.client();
      home.atEnd(() => client.close());
      return client;
    }),
  );

  let puts = 0;
  const serve: Serve = async () => {
    const goal = puts + PUTS_BETWEEN_EVENTS;
    await until(() => puts >= goal);
  };

  const load = new TortureLoad({
    clients,
    recorder,
    meter: new OperationRateMeter(),
    random: createSeededRandom(1),
    perSecond: OPERATIONS_PER_SECOND,
    epoch: 1,
    onWritten: () => {
      puts += 1;
    },
  });

  try {
    await year(serve);
    await until(
      () => history.filter(({ outcome }) => outcome === 'ok').length > MIN_OPERATIONS || null,
    );
  } finally {
    await load.stop();
  }

  const [first] = clients;
  if (first === undefined) throw new Error('there is no client');

  const reader = recordedClient(first, historyLog(recorder, 'reader'), 10_000);
  for (const key of tortureEpochKeys(1)) await reader.get(key);
  recorder.end();
  const report = checkLinearizability(history);
  expect(report.verdict, renderTimelineText(report, { width: 120, ascii: true }).join('\n')).toBe(
    'linearizable',
  );

  await expectEqualStates(machines);
}

async function expectEqualStates(machines: Machines): Promise<void> {
  const driver = await machines.connect();
  try {
    const mismatches = await until(async () => {
      await driver.refresh(2_000);
      return findStateHashMismatches(driver.status());
    });
    expect(mismatches).toEqual([]);
  } finally {
    await driver.close();
  }
}
