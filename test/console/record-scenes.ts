/**
 * Runs simulated clusters, and records the scenes of the golden screens: `npm run screens:record`.
 */

import { writeFileSync } from 'node:fs';
import { brotliCompressSync, constants } from 'node:zlib';
import { asLogIndex, asNodeId, asWallClockTime, type NodeId } from '../../src/base/brand.ts';
import type { ObservedNode } from '../../src/cluster/driver.ts';
import { classifyStatusChange } from '../../src/console/frame/status-change.ts';
import { groupNodes } from '../../src/console/state/node-groups.ts';
import { findLeaderNode } from '../../src/explain/log-cells.ts';
import { findLesson } from '../../src/lab/lesson/lessons.ts';
import type { LessonLanguage } from '../../src/lab/lesson/text.ts';
import { CLUSTER_INVARIANTS } from '../../src/protocol/raft/invariant-list.ts';
import { NO_TRAFFIC } from '../support/fake-checks.ts';
import { choosing, learn } from '../support/learner.ts';
import { SCENES_FILE, type Scene, type SceneFrame } from '../support/recorded-scenes.ts';
import { SimulatedConsole } from '../support/simulated-console.ts';

/** While only counters change, the console takes a status this often. */
const FRAME_MS = 500;
const runs: SceneFrame[][] = [];
const scenes: Record<string, Scene> = {};

class Run {
  readonly cluster: SimulatedConsole;
  readonly #frames: SceneFrame[] = [];
  readonly #seen = new Set<number>();

  constructor(cluster: SimulatedConsole) {
    this.cluster = cluster;
    runs.push(this.#frames);
    cluster.onFrame = () => this.#addFrame(false);
  }

  static async open(): Promise<Run> {
    return new Run(
      await SimulatedConsole.open({ columns: 80, rows: 24 }, 5, 1, { keepsMessages: true }),
    );
  }

  get leader(): NodeId {
    return this.cluster.driver.status().leader ?? asNodeId('none');
  }

  async play(line: string, ms: number): Promise<void> {
    await this.cluster.type(line);
    await this.cluster.pass(ms);
  }

  /** Steps from message to message, for moments that are shorter than a frame. */
  async stepUntil(isReached: () => boolean): Promise<void> {
    const { env } = this.cluster;
    for (const end = env.now + 5_000; !isReached();) {
      if (!(await env.step(end))) throw new Error('the moment did not come');
    }
    this.cluster.look();
  }

  /** The console adds its reports on predictions again when the scene is played. */
  #addFrame(isScene: boolean): void {
    const { driver, env, session } = this.cluster;
    const status = driver.status();
    const last = this.#frames.at(-1);
    const events = session.state.events.items.filter(
      ({ seq, kind }) => !this.#seen.has(seq) && kind !== 'note',
    );
    const isDue = last === undefined || env.now - last.time >= FRAME_MS - 1;
    if (!isScene && !isDue && classifyStatusChange(last.status, status) !== 'state') return;
    for (const { seq } of events) this.#seen.add(seq);
    this.#frames.push({ time: env.now, status, events });
  }

  async save(name: string, more: Partial<Scene> = {}): Promise<void> {
    const { env } = this.cluster;
    const { driver, invariants } = env;
    this.#addFrame(true);
    const { nodes } = driver.status();
    const logOf = (id: NodeId) =>
      driver
        .readLog(id, asLogIndex(1), 10_000)
        .map((row) => ({ ...row, time: asWallClockTime(driver.appendedAt(row)) }));

    const promises = CLUSTER_INVARIANTS.map((invariant) => {
      const checked = invariants.checked(invariant.id);
      const lastAt = checked === 0 ? null : asWallClockTime(env.now);
      return {
        ...invariant,
        state: checked === 0 ? 'not-yet' : 'holds',
        checked,
        lastAt,
        detail: null,
      } as const;
    });

    const checks = {
      promises,
      coverage: { from: 1, to: invariants.commitIndex, behind: 0, skipped: 0 },
      traffic: NO_TRAFFIC,
    };

    const logs = Object.fromEntries(nodes.map(({ id }) => [id, logOf(id)]));
    const scene = {
      run: runs.indexOf(this.#frames),
      frames: this.#frames.length,
      logs,
      checks,
      ...more,
    };

    const { kvs } = await env.peek(null)('kv.range', { limit: 1_000, consistency: 'stale' }, {});
    const cutOff = groupNodes(driver.status()).flatMap((group) =>
      group.hasQuorum ? [] : group.nodes,
    );

    const readAll = async ({ id }: ObservedNode) =>
      [id, (await env.peek(id)('kv.range', { limit: 1_000 }, {})).kvs] as const;
    const stale = await Promise.all(cutOff.filter(({ state }) => state === 'up').map(readAll));
    scenes[name] = { ...scene, keys: kvs, staleKeys: Object.fromEntries(stale) };
  }
}

/** Traffic, an election, a partition that cuts the leader off, and the loss of the majority. */
async function recordOutages(): Promise<void> {
  const run = await Run.open();
  const { cluster } = run;
  await cluster.pass(3_000);
  await run.save('idle');
  await cluster.type('put user:42 ann');
  cluster.hasTraffic = true;
  await cluster.pass(36_000);
  await run.save('traffic');
  await cluster.env.run(cluster.env.driver.act({ type: 'kill', nodes: [run.leader], forMs: null }));
  await run.stepUntil(() =>
    cluster.env.driver
      .status()
      .nodes.some(
        ({ status }) => status?.role === 'candidate' && status.votes?.granted.length === 2,
      ),
  );

  await run.save('election');
  await cluster.pass(3_000);
  await run.play('heal', 4_000);
  await run.play('put color red', 1_000);
  const others = cluster.driver.status().nodes.flatMap(({ id }) => (id === run.leader ? [] : id));
  await run.play(
    `partition ${others.slice(0, 3)} / ${[run.leader, ...others.slice(3)].sort()}`,
    10_000,
  );

  await run.play('put color blue', 2_000);
  await run.save('partitioned');
  await run.play('heal', 5_000);
  await run.play('kill n1,n2,n3', 6_500);
  await run.save('no-quorum');
}

/**
 * A dead node with conflicting entries, a slow link, an isolated node, and a write that is not
 * committed yet.
 */
async function recordTrouble(): Promise<void> {
  const run = await Run.open();
  const { env } = run.cluster;
  const put = (key: string, value: string) => env.run(env.driver.kv.put(key, value));
  if (run.leader !== 'n4') await run.play('transfer n4', 500);
  await put('city:ulm', 'first');
  await env.run(env.driver.kv.delete('city:ulm'));
  await put('city:ulm', '{"people":126329,"river":"Donau"}');
  for (let i = 0; i < 247; i += 1) {
    const json = JSON.stringify({
      name: `Ann ${i}`,
      age: i % 90,
      tags: ['a', 'b'],
      home: { city: 'Oslo' },
    });
    await put(`user:${String(i).padStart(5, '0')}`, i % 3 === 0 ? `plain value ${i}` : json);
  }

  await run.play('isolate n4', 100);
  env
    .at(asNodeId('n4'))('kv.put', { key: 'lost', value: '1' }, {})
    .catch(() => {});

  await run.cluster.pass(2_000);
  await run.play('kill n4', 100);
  await run.play('heal 1', 500);
  if (run.leader !== 'n1') await run.play('transfer n1', 500);
  await run.play('link n3 n2 --delay 80ms..120ms --both', 5_000);
  await put('x', '1');
  await run.play('isolate n5', 500);
  await put('city:ulm', '{"people":129942,"river":"Donau","twin":["Neu-Ulm"]}');
  await put('y', '2');
  await run.cluster.pass(3_000);
  env.driver.kv.put('z', '3').catch(() => {});
  await run.stepUntil(() => {
    const { lastIndex = 0, commitIndex = 0 } = findLeaderNode(env.driver.status())?.status ?? {};
    return lastIndex > commitIndex;
  });

  const read = { key: 'city:ulm', consistency: 'stale' } as const;
  const { versions } = await env.peek(null)('kv.history', read, {});
  const running = env.driver.status().nodes.filter(({ state }) => state === 'up');
  const copies = await Promise.all(
    running.map(async ({ id }) => [id, await env.peek(id)('kv.get', read, {})] as const),
  );

  const times = new Map(
    env.driver
      .readLog(run.leader, asLogIndex(1), 10_000)
      .map((row) => [row.index, env.driver.appendedAt(row)]),
  );

  const timed = versions.map((version) => {
    const { origin } = version;
    return origin === null
      ? version
      : { ...version, origin: { ...origin, time: asWallClockTime(times.get(origin.index) ?? 0) } };
  });

  await run.save('trouble', { key: { versions: timed, copies: Object.fromEntries(copies) } });
}

async function recordPredictions(): Promise<void> {
  const run = await Run.open();
  await run.cluster.pass(500);
  await run.play(`isolate ${run.leader === 'n5' ? 'n4' : 'n5'}`, 3_000);
  await run.play(`kill ${run.leader}`, 2_000);
  await run.save('predicted');
  await run.play('heal 1', 500);
  await run.save('predicted-ended');
}

/** The main question of the lesson on figure 8, and its answer. */
async function recordLesson(language: LessonLanguage): Promise<void> {
  const run = await Run.open();
  const { cluster } = run;
  const saved = new Map<string, Promise<void>>();
  await learn(findLesson('figure-8'), cluster.env, {
    language,
    react: (page) => {
      cluster.look();
      const name = `lesson-${page.kind}-${language}`;
      if ((page.kind === 'ask' || page.kind === 'outcome') && !saved.has(name)) {
        saved.set(
          name,
          run.save(name, {
            lesson: { page, messages: structuredClone(cluster.messages.trace.rows) },
          }),
        );
      }
      return choosing(0)(page);
    },
  });

  await Promise.all(saved.values());
}

await recordOutages();
await recordTrouble();
await recordPredictions();
for (const language of ['en', 'zh'] as const) await recordLesson(language);
const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
writeFileSync(SCENES_FILE, brotliCompressSync(JSON.stringify({ runs, scenes }), { params }));
