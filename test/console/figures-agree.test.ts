/**
 * Plays what the fault menu cannot: long outages, signals from outside, late statuses and new
 * members.
 */

import { expect, it } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import { createSeededRandom } from '../../src/base/random.ts';
import { problemsOf } from '../../src/console/state/diagnosis.ts';
import { openPlay, type Play, TIMEOUT_MS } from '../support/fault-play.ts';
import { checkLongestOutage, checkSpares, followAdvice } from '../support/figure-rules.ts';
import { RUNS_LONG_SEARCHES, searchSize } from '../support/search-size.ts';
import { readView } from '../support/view-rules.ts';

const N6 = asNodeId('n6');

interface Cast {
  readonly leader: NodeId;
  readonly followers: readonly [NodeId, NodeId, NodeId, NodeId];
}

function plays(name: string, run: (play: Play, cast: Cast) => Promise<void>, seed = 1): void {
  it(
    name,
    async () => {
      const play = await openPlay(seed, RUNS_LONG_SEARCHES);
      const leader = play.find('leader');
      const followers = play.cluster.status.nodes.flatMap(({ id }) => (id === leader ? [] : id));
      play.isAllInjected = false;
      await play.cluster.pass(1_000);
      await run(play, { leader, followers: followers as unknown as Cast['followers'] });
      await play.finish();
    },
    TIMEOUT_MS,
  );
}

const read = (play: Play, view: string): string => readView(play.cluster.session.state, view);

plays(
  'gives an outage of minutes one length, and names the hung disks',
  async (play, { leader, followers: [a, b] }) => {
    await play.cluster.type(`disk ${leader},${a},${b} --hang`);
    await play.settle(6_000);
    expect.soft(read(play, 'overview')).toMatch(/WRITES STOPPED for 6s: 3 of 5 disks hang/);
    await play.settle(searchSize(140_000, 60_000), 10_000);
    await play.cluster.type('heal');
    await play.settle(3_000);
    expect.soft(read(play, 'faults')).toMatch(/writes stopped for \d{2,}\.\d s/);
  },
);

plays(
  'measures the outage of a frozen leader, and credits no fault with it',
  async (play, { leader, followers: [a] }) => {
    await play.cluster.type(`link ${leader} ${a} --delay 50ms --both`);
    await play.settle(3_000);
    play.cluster.signal(leader, 'pause');
    await play.settle(3_000);
    play.note(checkLongestOutage(play.cluster));
    expect
      .soft(read(play, 'faults').split('\n').slice(1).join())
      .not.toMatch(/leads term \d after|writes paused/);
    play.cluster.signal(leader, 'resume');
    await play.settle(3_000);
  },
);

plays(
  'does not hold the end of a leader against the forecast of an earlier fault',
  async (play, { leader, followers: [a] }) => {
    await play.cluster.type(`kill ${a}`);
    await play.settle(3_000);
    play.cluster.signal(leader, 'kill');
    await play.settle(2_000);
    expect
      .soft(read(play, 'events') + read(play, 'faults'))
      .not.toMatch(/not as predicted|writes paused/);
  },
);

plays(
  'advises what helps a paused node that was killed, and sees the end of a pause',
  async (play, { followers: [a, b] }) => {
    for (const id of [a, b]) await play.cluster.type(`pause ${id}`);
    play.cluster.signal(a, 'kill');
    play.cluster.signal(b, 'resume');
    await play.settle(3_000);
    play.note(await followAdvice(play.cluster));
  },
);

plays(
  'calls the larger side of a partition no minority while one of it is frozen',
  async (play, { leader, followers }) => {
    const [a, b, c, d] = followers;
    await play.cluster.type(`partition ${leader},${a},${b} / ${c},${d}`);
    await play.settle(2_000);
    play.cluster.signal(a, 'pause');
    await play.settle(3_000);
    expect.soft(read(play, 'overview')).toContain('only 2 of 3 run');
  },
);

plays(
  'gives the present reason of a node that has been cut off for long',
  async (play, { followers: [a] }) => {
    await play.cluster.type(`isolate ${a}`);
    await play.settle(15_000, 1_000);
    await play.cluster.type(`restart ${a}`);
    await play.settle(6_000, 1_000);
  },
);

plays('advises no restart of a node whose status is late', async (play, { followers: [a] }) => {
  play.cluster.late.add(a);
  await play.settle(1_000);
  expect
    .soft(problemsOf(play.cluster.session.state))
    .toMatchObject([{ kind: 'unknown', nodes: [a] }]);
});

plays(
  'shows a new member as starting, also beside a partition',
  async (play, { leader, followers: [a, b, c, d] }) => {
    await play.cluster.type(`partition ${leader},${a},${b} / ${c},${d}`);
    await play.settle(3_000);
    const { onFrame } = play.cluster;
    play.cluster.onFrame = () => {
      onFrame();
      for (const { text } of problemsOf(play.cluster.session.state)) {
        if (
          play.cluster.starts.has(N6) &&
          /n6 (is down|gets no|cannot be)|cut off.*n6/.test(text)
        ) {
          play.note([text]);
        }
      }
    };

    play.cluster.addMember(N6);
    await play.settle(8_000);
    expect.soft(play.cluster.status.nodes.at(-1)?.status?.role).toBe('follower');
  },
);

for (let seed = 1; seed <= searchSize(30, 1); seed += 1) {
  plays(
    `tells the truth about a fault and a signal from outside, with seed ${seed}`,
    async (play) => {
      const { cluster } = play;
      const random = createSeededRandom(seed);
      const pick = <T>(list: readonly T[]): T =>
        list[random.integer(0, list.length)] ?? expect.fail('The list is empty.');
      const pickNode = (): NodeId =>
        pick([cluster.status.leader, pick(cluster.status.nodes).id]) ?? pickNode();
      const { line } = pick(play.menu(pickNode()).filter(({ group }) => group !== 'cluster'));
      await cluster.type(line);
      await play.settle(6_000);
      const id = pickNode();
      const verb = pick(['kill', 'pause'] as const);
      if (
        cluster.env.driver.status().nodes.some((node) => node.id === id && node.state !== 'down')
      ) {
        cluster.signal(id, verb);
      }

      await play.settle(6_000);
      play.note(await (seed % 2 === 0 ? checkSpares(cluster) : followAdvice(cluster)));
      if (play.claims.size > 0) play.note([`after ${line}, and a signal to ${verb} ${id}`]);
    },
    seed,
  );
}
