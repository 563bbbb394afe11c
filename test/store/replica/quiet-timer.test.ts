import { describe, expect, it, vi } from 'vitest';
import { LIMITS } from '../../../src/base/limits.ts';
import type { SimClusterOptions } from '../../../src/lab/sim/machine/cluster.ts';
import { type SimNode, simDeadlineFromNow } from '../../../src/lab/sim/machine/node.ts';
import { isWorkingOnSnapshot } from '../../../src/lab/sim/snapshot-monitor.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { KvReader } from '../../../src/store/kv/reader.ts';
import { GrowthGuard } from '../../../src/store/replica/growth-guard.ts';
import { QuietTimer } from '../../../src/store/replica/quiet-timer.ts';
import { frequentSnapshotPolicy } from '../../../src/store/replica/snapshotter.ts';
import { simCluster } from '../../support/sim-cluster.ts';

/** A burst of 600 writes is heavy enough, even if it is spread over two seconds of the log. */
const POLICY = { heavyWrites: 150, tailEntries: 10, chunkBytes: 512 };
const BURST = 600;

const snapshotIndexOf = ({ replica }: SimNode) => replica?.coreStatus().snapshotIndex ?? 0;
const hasSnapshot = (node: SimNode) => snapshotIndexOf(node) > 0;

async function start(snapshotPolicy: SimClusterOptions['snapshotPolicy'] = {}, nodes = 3) {
  const cluster = simCluster({
    nodes,
    snapshotPolicy: { ...POLICY, ...snapshotPolicy },
    valuesRepeat: true,
  });

  cluster.start();
  await cluster.pass(1_500);
  const leader = cluster.leader() ?? expect.fail('there is no leader');
  const members = cluster.voters;
  const [follower = leader, other = leader] = members.filter((node) => node !== leader);
  let written = 0;
  const write = async (count: number) => {
    let left = count;
    for (let at = 0; at < count; at += 1) {
      written += 1;
      const command = encodeKvCommand({
        type: 'put',
        key: `k${written % 100}`,
        value: 'v',
        request: null,
      });
      leader.replica?.propose(command, simDeadlineFromNow(leader.clock, 5_000), ({ ok }) => {
        if (ok) left -= 1;
      });
    }

    expect(await cluster.until(() => left === 0, 5_000)).toBe(true);
  };

  const untilAllHaveOne = async (ms = 10_000) =>
    expect(await cluster.until(() => members.every(hasSnapshot), ms)).toBe(true);
  const expectNone = async (ms: number) =>
    expect(await cluster.until(() => cluster.snapshots.taken > 0, ms)).toBe(false);
  return { cluster, leader, follower, other, members, write, untilAllHaveOne, expectNone };
}

describe('when writes pause after a heavy load', () => {
  it('the members take one snapshot each, one after another, and the leader is the last', async () => {
    const { cluster, follower, leader, members, other, write } = await start();
    await write(BURST);
    for (const [place, node] of [follower, other, leader].entries()) {
      expect(await cluster.until(() => hasSnapshot(node), 7_000)).toBe(true);
      await cluster.pass(500);
      expect(members.filter(hasSnapshot)).toHaveLength(place + 1);
      expect(snapshotIndexOf(node)).toBe(leader.replica?.appliedIndex);
    }
    await write(1);
    await cluster.pass(10_000);
    expect(cluster.snapshots.taken).toBe(3);
  });

  it('a single node takes one, and has all its revisions after a restart', async () => {
    const { cluster, leader, untilAllHaveOne, write } = await start({}, 1);
    await write(BURST);
    await untilAllHaveOne();
    leader.crash();
    leader.start();
    expect(await cluster.until(() => leader.replica !== null, 1_000)).toBe(true);
    expect([hasSnapshot(leader), leader.replica?.machine.compactedBelow]).toEqual([true, 0]);
  });

  it('a light load does not prevent the snapshots', async () => {
    const { cluster, members, write } = await start();
    await write(BURST);
    for (let step = 0; step < 40; step += 1) await write(10).then(() => cluster.pass(250));
    expect(members.map(hasSnapshot)).toEqual([true, true, true]);
  });

  it('a member that restarts first takes one too', async () => {
    const { cluster, follower, untilAllHaveOne, write } = await start();
    await write(BURST);
    await cluster.pass(200);
    follower.crash();
    follower.start();
    await untilAllHaveOne();
  });
});

describe('no snapshot is taken', () => {
  it('in pauses of three seconds', async () => {
    const { expectNone, write } = await start();
    for (let burst = 0; burst < 3; burst += 1) {
      await write(BURST);
      await expectNone(3_000);
    }
  });

  it('during or after a steady load of 100 writes a second, also by a member that applies them at once', async () => {
    const { cluster, expectNone, follower, write } = await start();
    follower.crash();
    for (let step = 0; step < 14; step += 1) await write(50).then(() => cluster.pass(500));
    follower.start();
    await expectNone(12_000);
  });

  it('after writes that are few for the size of the store', async () => {
    using _large = vi
      .spyOn(KvReader.prototype, 'dataBytes', 'get')
      .mockReturnValue(BURST * 16 * 512);
    const { expectNone, write } = await start();
    await write(BURST);
    await expectNone(10_000);
  });

  it('with an explicit number of entries', async () => {
    const { expectNone, write } = await start(frequentSnapshotPolicy(10_000));
    await write(BURST);
    await expectNone(10_000);
  });

  it('while a follower is stopped, which then gets the log', async () => {
    const { cluster, expectNone, follower, untilAllHaveOne, write } = await start();
    follower.crash();
    await write(BURST);
    await expectNone(15_000);
    follower.start();
    await untilAllHaveOne(15_000);
    expect(cluster.snapshots.installed).toBe(0);
  });

  it('while a follower is paused that has all entries', async () => {
    const { cluster, expectNone, follower, write } = await start();
    await write(BURST);
    await cluster.pass(2_000);
    follower.pause();
    await expectNone(10_000);
  });

  it('while a follower answers, but lacks the entries', async () => {
    const { cluster, expectNone, follower, leader, write } = await start();
    const carry = cluster.network.carry.bind(cluster.network);
    cluster.network.carry = (message, socket) => {
      if (
        message.type !== 'append-request' ||
        message.to !== follower.id ||
        message.entries.length === 0
      ) {
        carry(message, socket);
      }
    };

    await write(BURST);
    for (let step = 0; step < 10; step += 1) {
      follower.replica?.stateExchange.askAll();
      await expectNone(1_000);
    }

    expect(follower.replica?.coreStatus().leader).toBe(leader.id);
  });

  it('without a leader', async () => {
    const { cluster, expectNone, write } = await start();
    await write(BURST);
    await cluster.pass(1_000);
    const carry = cluster.network.carry.bind(cluster.network);
    cluster.network.carry = (message, socket) => {
      if (message.type === 'state-hash') carry(message, socket);
    };
    await expectNone(10_000);
    expect(cluster.leader()).toBeNull();
  });

  it('by a node that uses half of its memory', async () => {
    const guardAt = (usedBytes: number) => {
      const readMemory = () => [{ limit: 'its memory', limitBytes: 100, usedBytes }];
      return new GrowthGuard({
        id: 'n1',
        quotaBytes: null,
        now: () => 0,
        readMemory,
        onChange: () => {},
      });
    };

    expect([49, 50].map((used) => guardAt(used).hasSpareMemory(0))).toEqual([true, false]);
    using _short = vi.spyOn(GrowthGuard.prototype, 'hasSpareMemory').mockReturnValue(false);
    const { expectNone, write } = await start();
    await write(BURST);
    await expectNone(10_000);
  });

  it('by a node whose disk has no room for the regular snapshots and their log', async () => {
    const { cluster, follower, leader, write } = await start({ membersOnDisk: 3 });
    follower.folder.memory.freeBytes = (_path, done) => done(null, 300e6);
    await write(BURST);
    expect(await cluster.until(() => hasSnapshot(leader), 10_000)).toBe(true);
    expect(follower.disk.paths(/\/snap\//)).toEqual([]);
  });
});

describe('a snapshot that was begun in a pause', () => {
  async function interrupt(policy = {}) {
    const started = await start(policy, 1);
    const { cluster, leader, write } = started;
    await write(BURST);
    leader.disk.slow([50, 50]);
    expect(await cluster.until(() => isWorkingOnSnapshot(leader), 10_000)).toBe(true);
    await write(BURST);
    leader.disk.slow(null);
    return started;
  }

  it('is given up when heavy writes resume, and the next one needs a longer pause', async () => {
    const { expectNone, leader, untilAllHaveOne } = await interrupt();
    await expectNone(7_000);
    expect(leader.disk.paths(/\/snap\//)).toEqual([]);
    await untilAllHaveOne(2_000);
  });

  it('does not delay the regular one if it is given up', async () => {
    const { expectNone, untilAllHaveOne, write } = await interrupt({ entries: 2.5 * BURST });
    await expectNone(1_000);
    await write(BURST);
    await untilAllHaveOne(1_000);
  });
});

describe('the count of heavy writes', () => {
  /**
   * Whether a snapshot waits for a pause after this load. `logTime` gives an entry's time by the
   * member's clock.
   */
  function awaitsPause(perSecond: number, seconds: number, logTime: (now: number) => number) {
    let now = 0;
    const timer = new QuietTimer(LIMITS, { now: () => now } as never);
    for (let index = 1; index <= perSecond * seconds; index += 1) {
      now = (1_000 * index) / perSecond;
      timer.applied({ index, time: logTime(now) } as never, 1);
      if (timer.deadline > now) timer.isDue({ size: 0, dataBytes: 0 });
    }
    return timer.deadline < Number.POSITIVE_INFINITY;
  }

  it("does not depend on how the leader's seconds lie to this member's", () => {
    expect([39, 42].map((seconds) => awaitsPause(700, seconds, (now) => now + 500))).toEqual([
      false,
      true,
    ]);
  });

  it('tells light from heavy writing although the time of the entries stands still', () => {
    expect([awaitsPause(100, 400, () => 1), awaitsPause(700, 42, () => 1)]).toEqual([false, true]);
  });
});
