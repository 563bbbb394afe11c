/**
 * Plays simulated elections with late and lost votes, returning nodes and log conflicts, and
 * compares them with the truth.
 */

import { describe, expect, it } from 'vitest';
import type { NodeId } from '../../src/base/brand.ts';
import type { ClusterStatus } from '../../src/cluster/driver.ts';
import { groupNodes, isCut } from '../../src/console/state/node-groups.ts';
import { whyWritesStop } from '../../src/console/state/outage.ts';
import { type Moment, RecordingNavigator } from '../../src/console/state/recording-navigator.ts';
import { toShownStatus } from '../../src/console/state/shown-status.ts';
import { findContradictions, isTrueClaim } from '../support/claim-rules.ts';
import { ConsoleSession } from '../support/console-session.ts';
import { fakeFault } from '../support/fake-picture.ts';
import { checkLanes } from '../support/lane-rules.ts';
import { searchCases, searchSize } from '../support/search-size.ts';
import {
  listMoments,
  WatchedSimulation,
  type WatchOptions,
} from '../support/watched-simulation.ts';

interface Case extends WatchOptions {
  run(simulation: WatchedSimulation, seed: number): Promise<void>;
  /** Some seed must produce this sentence, or the case tests nothing. */
  readonly shows: RegExp;
  /** A seed that produces it, since CI plays only two. Default: 1. */
  readonly firstSeed?: number;
}

type LinkRule = (from: NodeId, to: NodeId) => string | null;

/**
 * Kills the leader while the other nodes have these links, which are healed after three seconds.
 */
async function failOver(simulation: WatchedSimulation, ...rules: LinkRule[]): Promise<void> {
  const faults: (number | null)[] = [];
  for (const rule of rules) faults.push(...(await simulation.setLinks(rule)));
  await simulation.pass(500);
  await simulation.inject('kill', simulation.firstLeader);
  await simulation.pass(3_000);
  for (const fault of faults) await simulation.heal(fault);
  await simulation.awaitElection();
}

/** A delay of up to 300 ms that differs from link to link, and from seed to seed. */
const delayOf = (seed: number, from: NodeId, to: NodeId): number =>
  1 + (((seed + 3) * Number(from.slice(1) + to.slice(1)) ** 2) % 307);

const slowPreVotes = (): string => '--delay 40ms --only pre-vote-reply';

const withUnevenVotes: Case['run'] = (simulation, seed) =>
  failOver(
    simulation,
    slowPreVotes,
    (from, to) => `--delay ${delayOf(seed, from, to)}ms --only vote`,
  );

/**
 * Two nodes campaign at once. The requests of the first reach the voters sooner, and the second
 * hears of it late.
 */
function withTwoRivals(replyDelayMs: number): Case['run'] {
  return async (simulation, seed) => {
    const { env, firstLeader, firstFollowers } = simulation;
    const rivals = firstFollowers.slice(0, 2);
    const [first, second] = rivals;
    await simulation.setLinks((from) =>
      rivals.includes(from) ? null : '--drop 1 --only pre-vote',
    );

    await simulation.setLinks(
      (from) => `--delay ${from === first ? 40 : 100 + 10 * seed}ms --only vote`,
    );

    await simulation.setLinks((from, to) =>
      from === first && to === second ? '--delay 700ms' : null,
    );

    const slowReplies = await simulation.setLinks(
      () => `--delay ${replyDelayMs}ms --only vote-reply`,
    );

    // The first attempts after a kill have short timeouts, so the rivals are held back until those
    // are over.
    const holds = await simulation.setLinks((from) =>
      rivals.includes(from) ? '--drop 1 --only pre-vote' : null,
    );

    await simulation.pass(500);
    await simulation.inject('kill', firstLeader);
    await simulation.pass(2_000);
    for (const fault of holds) await simulation.heal(fault);
    for (const node of rivals) await env.driver.act({ type: 'campaign', node });
    await simulation.pass(1_500);
    for (const fault of slowReplies) await simulation.heal(fault);
    await simulation.awaitElection();
  };
}

/** Stops a follower and the leader of three nodes, and brings one of them back. */
const withReturn =
  (fault: 'kill' | 'pause', noticeMs: number): Case['run'] =>
  async (simulation, seed) => {
    const { firstLeader, firstFollowers } = simulation;
    const follower = firstFollowers[0] as NodeId;
    await simulation.pass(500);
    await simulation.inject('kill', follower);
    await simulation.pass(500);
    await simulation.inject(fault, firstLeader);
    await simulation.pass(4_000);
    if (seed % 3 === 0) await simulation.bringBack('restart', follower, noticeMs);
    else await simulation.bringBack(fault === 'kill' ? 'restart' : 'resume', firstLeader, noticeMs);
    await simulation.awaitElection();
  };

const CASES: Readonly<Record<string, Case>> = {
  'late votes': {
    run: withTwoRivals(1_500),
    shows: /arrived in time: n\d has 1 and n\d has 1/,
  },
  'lost votes': {
    run: (simulation) => failOver(simulation, slowPreVotes, () => '--drop 0.7 --only vote-reply'),
    shows: /arrived in time/,
  },
  'many failed terms': {
    run: (simulation) => failOver(simulation, () => '--drop 1 --only vote-reply'),
    shows: /Terms \d+ to \d+ have no winner either/,
  },
  'a fault that ends': {
    nodes: 3,
    run: (simulation) =>
      failOver(simulation, (from, to) => `--drop 1 --only ${from < to ? 'pre-vote' : 'vote'}`),
    shows: /2 faults end, including link n\d n\d/,
  },
  'split votes': {
    run: (simulation) => failOver(simulation, () => '--delay 60ms'),
    shows: /are split: n\d has received/,
  },
  'requests that arrive after the victory': {
    run: withTwoRivals(1),
    shows: /a working leader is not replaced/,
  },
  'clocks that differ': { run: withUnevenVotes, skewMs: -300, shows: /loses/, firstSeed: 7 },
  'a restarted node': { nodes: 3, hasLinks: true, run: withReturn('kill', 0), shows: /is back/ },
  'a restart that is noticed late': {
    nodes: 3,
    hasLinks: true,
    run: withReturn('kill', 800),
    shows: /is back/,
  },
  'one survivor': {
    nodes: 3,
    run: async (simulation) => {
      await simulation.inject('kill', simulation.firstFollowers[0] as NodeId);
      await simulation.pass(500);
      await simulation.inject('kill', simulation.firstLeader);
      await simulation.pass(3_000);
    },
    shows: /has waited for a random time/,
  },
  'a minority that returns': {
    run: async (simulation, seed) => {
      const { env, firstLeader, firstFollowers } = simulation;
      const groups = [firstFollowers.slice(0, 2), [firstLeader, ...firstFollowers.slice(2)]];
      await simulation.pass(500);
      await env.run(env.driver.act({ type: 'partition', groups, forMs: null }));
      await simulation.pass(3_000 + 37 * seed);
      await simulation.heal(null);
      await simulation.pass(2_000);
    },
    shows: /A fault ends.*\n(.*\n)?n\d and n\d hear n\d again/,
  },
  'a resumed node': { nodes: 3, hasLinks: true, run: withReturn('pause', 0), shows: /is back/ },
  'a voter that is killed while its vote travels': {
    run: async (simulation) => {
      await simulation.setLinks(() => '--delay 20ms');
      await simulation.pass(500);
      await simulation.inject('kill', simulation.firstLeader);
      const findVoter = () =>
        simulation.trace.find(
          (event) => event.type === 'vote-cast' && event.granted && !event.preVote,
        )?.node;

      for (let ms = 0; ms < 5_000 && findVoter() === undefined; ms += 5) {
        await simulation.env.pass(5);
      }

      await simulation.env.pass(35);
      await simulation.inject('kill', findVoter() as NodeId, 35);
      await simulation.awaitElection();
    },
    shows: /sent before it stopped/,
  },
};

function* checkStep(
  simulation: WatchedSimulation,
  { election, status, wall }: Moment,
): Generator<string> {
  const step = election?.steps.at(-1) ?? expect.fail('the moment is not a step');
  const earlier = election?.steps.slice(0, -1).map(({ claim }) => claim) ?? [];
  const { recording, trace, truths, truthsByTime } = simulation;
  const current =
    step.event === null
      ? [...truthsByTime].find(([time]) => time >= wall)?.[1]
      : truths.get(step.event.seq);

  if (
    current === undefined ||
    !isTrueClaim(step.claim, { trace, current, initial: recording.statusAt(0) })
  ) {
    yield 'it is false';
  }

  yield* findContradictions(step, earlier);
  const header = whyWritesStop(toShownStatus(status, wall)) ?? '';
  if (header.includes('links are cut')) yield 'no link is cut';
  if (step.claim.kind === 'victory' && header.includes('connected')) {
    yield `the header says "${header}"`;
  }
}

/** Drawing every step is slow, so the long search draws only these first seeds. */
const DRAWN_SEEDS = 2;
const TALL_SCREEN = { columns: 120, rows: 48 };

const QUICK_CASES = [
  'late votes',
  'a restarted node',
  'many failed terms',
  'a fault that ends',
  'one survivor',
  'a minority that returns',
];
const selectedNames = searchCases(Object.keys(CASES), QUICK_CASES);
const selectedCases = Object.entries(CASES).filter(([name]) => selectedNames.includes(name));

it.each(selectedCases)(
  'tells an election with %s truly',
  async (_, { run, shows, firstSeed = 1, ...options }) => {
    const wrong: string[] = [];
    const sentences: string[] = [];
    for (let seed = firstSeed; seed < firstSeed + searchSize(30, 2); seed += 1) {
      const simulation = await WatchedSimulation.open(seed, options);
      await run(simulation, seed);
      const moments = listMoments(new RecordingNavigator(simulation.recording), 'play');
      if (seed < firstSeed + DRAWN_SEEDS) {
        wrong.push(...checkLanes(simulation, moments, TALL_SCREEN));
      }
      for (const moment of moments) {
        const text = moment.election?.steps.at(-1)?.text ?? '';
        sentences.push(text);
        for (const problem of checkStep(simulation, moment)) {
          wrong.push(`seed ${seed}, "${text}": ${problem}`);
        }
      }
    }

    expect(wrong).toEqual([]);
    expect(sentences.join('\n')).toMatch(shows);
  },
);

it.each([
  ['alone', false],
  ['beside another fault', true],
])(
  'draws the wall of a played election exactly until a partition heals %s',
  async (_, hasOtherFault) => {
    for (let seed = 1; seed <= searchSize(20, 2); seed += 1) {
      const simulation = await WatchedSimulation.open(seed, { nodes: 3, hasLinks: true });
      const { env, recording } = simulation;
      if (hasOtherFault) await simulation.setLinks(() => '--delay 1ms');
      await simulation.pass(500);
      const groups = env.driver.status().nodes.map(({ id }) => [id]);
      const fault = await simulation.partition(groups);
      await simulation.pass(5_000);
      await simulation.heal(fault);
      await simulation.awaitElection();

      const moments = listMoments(new RecordingNavigator(recording), 'play');
      const isHealed = moments.map(({ election }) =>
        election?.steps.some(({ claim }) => claim.kind === 'heal'),
      );
      const isWhole = moments.map(({ status }) =>
        status.nodes.every((from) => status.nodes.every((to) => !isCut(status, from.id, to.id))),
      );
      expect(new Set(isHealed).size).toBe(2);
      expect(isWhole, `seed ${seed}`).toEqual(isHealed);
    }
  },
);

it('draws logs that agree with the votes, although writes have passed since the last status', async () => {
  const answers = new Set<string>();
  for (let seed = 1; seed <= searchSize(40, 8); seed += 1) {
    const simulation = await WatchedSimulation.open(seed, { nodes: 3 });
    const { env, firstLeader, firstFollowers } = simulation;
    const [one, other] = firstFollowers as [NodeId, NodeId];
    const writeWithout = async (node: NodeId, count: number): Promise<number | null> => {
      const { action } = fakeFault(0, `link ${firstLeader} ${node} --drop 1`);
      const { fault } = await env.run(env.driver.act(action));
      for (let done = 0; done < count; done += 1) {
        await env.run(env.at(firstLeader)('kv.put', { key: 'k', value: 'v' }, {}));
      }
      return fault;
    };

    // At the last status, `one` is ahead. At the election, `other` is.
    const fault = await writeWithout(other, 2);
    await simulation.pass(1);
    await simulation.heal(fault);
    await env.pass(150);
    await writeWithout(one, 1);
    await simulation.inject('kill', firstLeader);
    await env.pass(2_000);
    await simulation.awaitElection();

    const moments = listMoments(new RecordingNavigator(simulation.recording), 'play');
    for (const { election, status } of moments) {
      const { claim, event } = election?.steps.at(-1) ?? expect.fail('the moment is not a step');
      if (claim.kind !== 'vote' && claim.kind !== 'refusal') continue;

      const lengthOf = (node: NodeId, { nodes } = status) =>
        nodes.find(({ id }) => id === node)?.status?.lastIndex ?? 0;
      const truth = simulation.truths.get(event?.seq ?? 0);
      const isVoterAhead = lengthOf(claim.voter) > lengthOf(claim.candidate);
      expect(isVoterAhead, `seed ${seed}`).toBe(claim.kind === 'refusal');
      expect(lengthOf(other)).toBeLessThanOrEqual(lengthOf(other, truth));
      answers.add(claim.kind);
    }
  }

  expect(answers).toEqual(new Set(['vote', 'refusal']));
});

describe('a log conflict', () => {
  /** Leaves the isolated leader with entries that a newer leader does not have. */
  async function createConflict(
    seed: number,
    entries: number,
    options: WatchOptions = {},
  ): Promise<WatchedSimulation> {
    const simulation = await WatchedSimulation.open(seed, { nodes: 3, ...options });
    const { env, firstLeader } = simulation;
    await simulation.pass(500);
    await simulation.inject('isolate', firstLeader);
    for (let count = 0; count < entries; count += 1) {
      // The write fails, because its entry is never committed.
      env
        .at(firstLeader)('kv.put', { key: 'x', value: 'lost' }, {})
        .catch(() => {});
      await env.pass(1);
    }

    await simulation.awaitElection();
    return simulation;
  }

  it.each(searchCases([1, 3, 150], [3]))(
    'shows %i conflicting entries exactly until their deletion',
    async (entries) => {
      for (let seed = 1; seed <= searchSize(20, 2); seed += 1) {
        const simulation = await createConflict(seed, entries, { areEventsLate: seed % 4 > 1 });
        const logOf = ({ nodes }: ClusterStatus) =>
          nodes.find(({ id }) => id === simulation.firstLeader)?.status;
        const conflicting = logOf(simulation.env.driver.status());
        const healedAt = simulation.env.now;
        await simulation.heal(null);
        await simulation.pass(2_000);
        const moments = listMoments(
          new RecordingNavigator(simulation.recording),
          'event-back',
        ).filter(({ wall }) => wall >= healedAt);
        const isStored = moments.map(({ events }) =>
          events.every(({ raft }) => raft?.type !== 'truncated'),
        );
        const isShown = moments.map(
          ({ status }) =>
            logOf(status)?.lastIndex === conflicting?.lastIndex &&
            logOf(status)?.lastTerm === conflicting?.lastTerm,
        );
        expect(new Set(isStored).size).toBe(2);
        expect(isShown, `seed ${seed}`).toEqual(isStored);
      }
    },
  );

  it('shows no partition once the former leader has heard from the other side', async () => {
    const simulation = await createConflict(1, 1, { hasLinks: true });
    await simulation.pass(5_000);
    const healedAt = simulation.env.now;
    await simulation.heal(null);
    await simulation.pass(2_000);
    const moments = listMoments(new RecordingNavigator(simulation.recording), 'event-back').filter(
      ({ wall, events }) => {
        const type = events.at(-1)?.raft?.type;
        return wall >= healedAt && (type === 'role' || type === 'truncated');
      },
    );

    const groupCounts = moments.map(({ status }) => groupNodes(status).length);
    expect(new Set(groupCounts)).toEqual(new Set([1]));
  });

  it('keeps the text of a deleted entry for the steps before', async () => {
    const simulation = await createConflict(2, 1);
    const { env, recording } = simulation;
    const session = new ConsoleSession({ size: { columns: 140, rows: 44 } }, env.driver, recording);
    const refresh = (): Promise<string> =>
      session.send({
        type: 'data',
        status: env.driver.status(),
        ownsNodes: true,
        events: [],
        dropped: 0,
        now: env.now,
        wall: env.now,
      });

    expect(await refresh()).toContain('x=lost] conflicts');
    await simulation.heal(null);
    await simulation.pass(2_000);
    expect(await refresh()).not.toContain('x=lost');
    expect(await session.press(',')).toContain('deletes entry');
    expect(session.text).not.toContain('] conflicts');
    expect(await session.press(',')).toContain('x=lost] conflicts');
  });
});
