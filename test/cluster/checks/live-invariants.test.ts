import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import {
  asLogIndex,
  asMillis,
  asNodeId,
  asRevision,
  asTerm,
  asWallClockTime,
  type LogIndex,
  type NodeId,
} from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { LiveInvariants } from '../../../src/cluster/checks/live-invariants.ts';
import type { InvariantCheckResult } from '../../../src/cluster/safety-checks.ts';
import type { SimCluster } from '../../../src/lab/sim/machine/cluster.ts';
import type { SimNode } from '../../../src/lab/sim/machine/node.ts';
import type { LogRow, MemberStatus } from '../../../src/protocol/status/status.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { formatRaftLogRow } from '../../../src/store/replica/log-row.ts';
import { fakeStatus } from '../../support/fake-status.ts';
import { searchSize } from '../../support/search-size.ts';
import { simCluster } from '../../support/sim-cluster.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');
const n3 = asNodeId('n3');

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

const row = (
  index: number,
  inTerm: number,
  text = `put k "${index}"`,
  request: LogRow['request'] = null,
): LogRow => ({
  index: asLogIndex(index),
  term: asTerm(inTerm),
  kind: 'command',
  time: asWallClockTime(0),
  text,
  request,
});
const rowsOf = (terms: readonly number[]): readonly LogRow[] =>
  terms.map((at, place) => row(place + 1, at));

/** Nodes that tell what a test writes down, and have these logs when they are asked. */
function watching(logs: Readonly<Record<string, readonly LogRow[]>>) {
  const broken: InvariantCheckResult[] = [];
  const asked: { readonly node: NodeId; readonly from: number; readonly limit: number }[] = [];
  const live = new LiveInvariants({
    logRows: async (node, from, limit) => {
      asked.push({ node, from, limit });
      return (logs[node] ?? []).slice(from - 1, from - 1 + limit);
    },
    onViolation: (promise) => broken.push(promise),
  });

  const tell = (node: NodeId, changes: Partial<MemberStatus> = {}): void => {
    const rows = logs[node] ?? [];
    const last = asLogIndex(rows.length);
    const first = Math.max(0, rows.length - 64);
    const tail = {
      first: asLogIndex(first + 1),
      terms: rows.slice(first).map((each) => each.term),
    };

    const ends = {
      lastIndex: last,
      lastTerm: rows.at(-1)?.term ?? asTerm(0),
      commitIndex: last,
      durableIndex: last,
    };

    const applied = { appliedIndex: last, revision: asRevision(last) };
    live.status(
      fakeStatus(node, {
        ...ends,
        ...applied,
        term: rows.at(-1)?.term ?? asTerm(0),
        tail,
        ...changes,
      }),
    );
  };

  const stateOf = (id: string) => live.results().find((promise) => promise.id === id);
  return { live, tell, broken, asked, stateOf, brokenIds: () => broken.map(({ id }) => id) };
}

const SEEDS = Number(process.env['SEEDS'] ?? searchSize(5, 3));

const hashed = (index: number, hash: number): Partial<MemberStatus> => ({
  checkpoints: [{ index: asLogIndex(index), hash }],
});

describe('live invariants', () => {
  it('hold on equal logs, and say how often and when they were compared', async () => {
    const { tell, broken, stateOf, live } = watching({
      n1: rowsOf([1, 1, 2]),
      n2: rowsOf([1, 1, 2]),
    });

    expect(stateOf('log-matching')).toMatchObject({ state: 'not-yet', checked: 0, lastAt: null });
    for (const node of [n1, n2]) tell(node, hashed(3, 77));
    await vi.advanceTimersByTimeAsync(300);
    expect(broken).toEqual([]);
    for (const id of ['log-matching', 'state-machine-safety']) {
      expect(stateOf(id)).toMatchObject({ state: 'holds', detail: null });
    }

    expect(stateOf('log-matching')?.lastAt).toBe(Date.now() - 275);
    expect(live.coverage()).toEqual({ from: 1, to: 3, behind: 0, skipped: 0 });
  });

  it('detect different states at the same applied index, and stay violated', () => {
    const { tell, brokenIds, stateOf } = watching({
      n1: rowsOf([1]),
      n2: rowsOf([1]),
      n3: rowsOf([1]),
    });

    tell(n1, hashed(1, 77));
    tell(n2, hashed(1, 78));
    expect(brokenIds()).toEqual(['state-machine-safety']);
    expect(stateOf('state-machine-safety')).toMatchObject({
      state: 'broken',
      detail: expect.stringContaining('"n2":78'),
    });

    tell(n3, hashed(1, 77));
    expect(stateOf('state-machine-safety')?.state).toBe('broken');
    expect(brokenIds()).toHaveLength(1);
  });

  it('detect a lost acknowledged write', () => {
    const { live, tell, brokenIds } = watching({ n1: rowsOf([1, 1, 1]), n2: rowsOf([1, 1, 2]) });
    live.acknowledged({ index: asLogIndex(3), term: asTerm(1) });
    tell(n2);
    expect(brokenIds()).toEqual(['acknowledged-writes']);
  });

  it('detect different entries with the same index and term', async () => {
    const { tell, brokenIds } = watching({
      n1: [row(1, 1, 'put k "a"')],
      n2: [row(1, 1, 'put k "b"')],
    });
    tell(n1);
    tell(n2);
    expect(brokenIds()).toEqual([]);
    await vi.advanceTimersByTimeAsync(300);
    expect(brokenIds()).toEqual(['log-matching']);
  });

  it('do not compare the text of an entry whose values one node has compacted', async () => {
    const { tell, brokenIds } = watching({
      n1: [row(1, 1, 'put k "a"')],
      n2: [{ ...row(1, 1, 'put k "…"'), isCompacted: true }],
    });
    tell(n1);
    tell(n2);
    await vi.advanceTimersByTimeAsync(300);
    expect(brokenIds()).toEqual([]);
  });

  it('detect two leaders or two votes in one term from the statuses', () => {
    const { live, brokenIds } = watching({});
    const leads = {
      type: 'role',
      role: 'leader',
      term: asTerm(4),
      leader: null,
      reason: '',
    } as const;

    const vote = {
      type: 'vote-received',
      from: n3,
      term: asTerm(5),
      preVote: false,
      granted: true,
      refusal: null,
    } as const;

    live.event(n1, leads);
    live.event(n1, leads);
    live.event(n2, leads);
    live.event(n1, vote);
    live.event(n2, { ...vote, preVote: true });
    live.event(n2, { ...vote, granted: false });
    expect(brokenIds()).toEqual(['election-safety']);
    live.event(n2, vote);
    expect(brokenIds()).toEqual(['election-safety', 'one-vote']);
  });

  it.each([
    ['an older term', { term: asTerm(4), votedFor: asNodeId('n1') }, ['one-vote']],
    ['no vote in that term', { term: asTerm(5), votedFor: null }, ['one-vote']],
    ['another vote', { term: asTerm(5), votedFor: asNodeId('n2') }, ['one-vote']],
    ['the same vote', { term: asTerm(5), votedFor: asNodeId('n1') }, []],
    ['a newer term', { term: asTerm(6), votedFor: null }, []],
  ])('compare a reported vote with the status of the restarted node: %s', (_, says, broken) => {
    const { live, tell, brokenIds } = watching({});
    const vote = {
      type: 'vote-received',
      from: n3,
      term: asTerm(5),
      preVote: false,
      granted: true,
      refusal: null,
    } as const;

    live.event(n1, vote);
    // While the connection lasts a status may be older than the vote.
    tell(n3, { term: asTerm(4) });
    expect(brokenIds()).toEqual([]);
    live.lost(n3);
    tell(n3, says);
    expect(brokenIds()).toEqual(broken);
  });

  it('detect a retry that took effect twice', async () => {
    const request = { session: 1, sequence: 9 };
    const rows = [row(1, 1), row(2, 1, 'put k "2"', request), row(3, 1, 'put k "2"', request)];
    const once = watching({ n1: rows });
    once.tell(n1, { appliedIndex: asLogIndex(1), revision: asRevision(1) });
    once.tell(n1, { appliedIndex: asLogIndex(3), revision: asRevision(2) });
    await vi.advanceTimersByTimeAsync(300);
    expect([once.brokenIds(), once.stateOf('exactly-once')?.state]).toEqual([[], 'holds']);
    const twice = watching({ n1: rows });
    twice.tell(n1, { appliedIndex: asLogIndex(1), revision: asRevision(1) });
    twice.tell(n1, { appliedIndex: asLogIndex(3), revision: asRevision(3) });
    await vi.advanceTimersByTimeAsync(300);
    expect(twice.brokenIds()).toEqual(['exactly-once']);
  });

  it('allow a node to go back only after its connection was lost', () => {
    const { live, tell, brokenIds } = watching({ n1: rowsOf([1, 1]) });
    tell(n1);
    live.lost(n1);
    tell(n1, { commitIndex: asLogIndex(1), appliedIndex: asLogIndex(1) });
    expect(brokenIds()).toEqual([]);
    tell(n1, { commitIndex: asLogIndex(0), appliedIndex: asLogIndex(0) });
    expect(brokenIds()).toEqual(['monotonic']);
  });

  it('let a node come back with another disk, which remembers neither votes nor entries', () => {
    const { live, tell, brokenIds } = watching({ n1: rowsOf([1, 1]), n2: rowsOf([1, 1]) });
    const peer = {
      id: n1,
      state: 'replicate',
      nextIndex: asLogIndex(3),
      inflight: 0,
      heardAgoMs: asMillis(0),
    } as const;

    const leads = { role: 'leader', leader: n2, votedFor: n2 } as const;
    live.event(n2, {
      type: 'vote-received',
      from: n1,
      term: asTerm(1),
      preVote: false,
      granted: true,
      refusal: null,
    });

    tell(n1, { votedFor: n2 });
    tell(n2, { ...leads, peers: [{ ...peer, matchIndex: asLogIndex(2) }] });
    live.lost(n1);
    live.event(n1, { type: 'repair', since: asTerm(2), state: 'begun' });
    tell(n1, {
      votedFor: n1,
      commitIndex: asLogIndex(0),
      appliedIndex: asLogIndex(0),
      repairing: true,
    });

    tell(n2, { ...leads, peers: [{ ...peer, matchIndex: asLogIndex(0) }] });
    expect(brokenIds()).toEqual([]);
    tell(n2, { ...leads, peers: [{ ...peer, matchIndex: asLogIndex(2) }] });
    tell(n2, { ...leads, peers: [{ ...peer, matchIndex: asLogIndex(1) }] });
    expect(brokenIds()).toEqual(['monotonic']);
  });

  it('do not ask for what is compacted', async () => {
    const { live, tell, asked, broken } = watching({
      n1: rowsOf(Array.from({ length: 300 }, () => 1)),
    });
    tell(n1, { compactedIndex: asLogIndex(290), snapshotIndex: asLogIndex(298) });
    expect(asked).toEqual([{ node: 'n1', from: 291, limit: 10 }]);
    await vi.advanceTimersByTimeAsync(0);
    expect([live.coverage().from, broken]).toEqual([291, []]);
  });

  it('read few entries at a time, and skip what they cannot keep up with', async () => {
    const logs: { n1: readonly LogRow[] } = { n1: rowsOf(Array.from({ length: 1_000 }, () => 1)) };
    const { live, tell, asked } = watching(logs);
    tell(n1);
    await vi.advanceTimersByTimeAsync(2_000);

    // Up to the end of a page that is the same for all nodes, then pages; the end is not whole and
    // waits for a while.
    expect(asked.map(({ from, limit }) => [from, limit])).toEqual([
      [489, 24],
      [513, 256],
      [769, 232],
    ]);

    logs.n1 = rowsOf(Array.from({ length: 9_000 }, () => 1));
    tell(n1);
    await vi.advanceTimersByTimeAsync(0);
    expect(asked.at(-1)).toEqual({ node: 'n1', from: 8_745, limit: 216 });
    expect(live.coverage()).toMatchObject({ behind: 40, skipped: 7_744 });
    const before = asked.length;
    for (let i = 0; i < 20; i += 1) tell(n1);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(live.coverage()).toMatchObject({ behind: 0, skipped: 7_744 });
    for (let i = 0; i < 20; i += 1) tell(n1);
    await vi.advanceTimersByTimeAsync(3_000);
    expect(asked).toHaveLength(before + 1);
  });

  it('count a page the same whether two nodes share its object or not', async () => {
    const counts = await Promise.all(
      [rowsOf([1, 1, 2]), null].map(async (shared) => {
        const live = new LiveInvariants({
          logRows: async () => shared ?? rowsOf([1, 1, 2]),
          onViolation: () => {},
        });

        const ends = {
          lastIndex: asLogIndex(3),
          lastTerm: asTerm(2),
          commitIndex: asLogIndex(3),
          durableIndex: asLogIndex(3),
        };

        const tail = { first: asLogIndex(1), terms: [asTerm(1), asTerm(1), asTerm(2)] };
        for (const node of [n1, n2, n3]) {
          live.status(fakeStatus(node, { ...ends, term: asTerm(2), tail }));
        }

        await vi.advanceTimersByTimeAsync(300);
        return live.results().map(({ id, checked, state }) => [id, checked, state]);
      }),
    );

    expect(counts[0]).toEqual(counts[1]);
    expect(counts[0]).toContainEqual(['log-matching', 15, 'holds']);
  });

  it('read the page that a log has outgrown without waiting any longer', async () => {
    const logs: { n1: readonly LogRow[] } = { n1: rowsOf(Array.from({ length: 250 }, () => 1)) };
    const { tell, asked } = watching(logs);
    tell(n1);
    await vi.advanceTimersByTimeAsync(0);
    logs.n1 = rowsOf(Array.from({ length: 255 }, () => 1));
    tell(n1);
    await vi.advanceTimersByTimeAsync(400);
    expect(asked).toHaveLength(1);
    logs.n1 = rowsOf(Array.from({ length: 270 }, () => 1));
    tell(n1);
    await vi.advanceTimersByTimeAsync(0);
    expect(asked.at(-1)).toEqual({ node: 'n1', from: 251, limit: 6 });
  });
});

/**
 * A simulated cluster under faults, seen only by statuses ten times a second and by pages that
 * arrive late.
 */
async function watchSimulated(
  seed: number,
): Promise<{ readonly live: LiveInvariants; readonly broken: readonly InvariantCheckResult[] }> {
  const random = createSeededRandom(seed);
  const broken: InvariantCheckResult[] = [];
  const cluster = simCluster({
    random: random.fork('cluster'),
    nodes: 5,
    latencyMs: [0.1, 12],
    syncMs: [0.1, 3],
    segmentBytes: 1_048_576,
    valuesRepeat: true,
    onEvent: (id, event) => live.event(id, event),
    onDown: ({ id }) => live.lost(id),
  });

  const live = new LiveInvariants({
    logRows: async (node, from, limit) => {
      await new Promise((resolve) => setTimeout(resolve, random.integer(0, 400)));
      const replica = cluster.nodes.get(node)?.replica;
      if (replica === null || replica === undefined) throw new Error('down');
      return replica.entries(from, limit).map(formatRaftLogRow);
    },
    onViolation: (promise) => broken.push(promise),
  });

  cluster.start();
  const start = cluster.queue.now;
  const nodes = [...cluster.nodes.values()];
  const any = (): SimNode | undefined => nodes[random.integer(0, nodes.length)];
  for (let tick = 0; tick < 120; tick += 1) {
    const end = start + 100 * (tick + 1);
    disturb(cluster, any(), random.next());
    for (let i = random.next() < 0.1 ? 120 : 6; i > 0; i -= 1) write(cluster, random, live);
    await cluster.queue.advance(end, () => false);
    for (const node of nodes) {
      if (node.replica !== null && node.state === 'up') live.status(statusOf(node));
    }
    await vi.advanceTimersByTimeAsync(100);
  }

  live.stop();
  return { live, broken };
}

function disturb(cluster: SimCluster, node: SimNode | undefined, chance: number): void {
  for (const each of cluster.nodes.values()) if (!each.isRunning && chance < 0.3) each.start();
  if (node === undefined) return;

  if (chance > 0.93) {
    (cluster.leader() ?? node).crash();
  } else if (chance > 0.88) {
    node.crash();
  } else if (chance > 0.85) {
    node.losePower();
  } else if (chance > 0.78) {
    cluster.setLinks([
      { from: node.id, to: '*', drop: 1, delayMs: [0, 0], duplicate: 0, until: null },
    ]);
  } else if (chance > 0.7) {
    cluster.setLinks([]);
  }
}

function write(
  cluster: SimCluster,
  random: ReturnType<typeof createSeededRandom>,
  live: LiveInvariants,
): void {
  const leader = cluster.leader();
  const replica = leader?.replica;
  if (leader === null || replica === null || replica === undefined) return;

  const key = `k${random.integer(0, 9)}`;
  const text = encodeKvCommand({
    type: 'put',
    key,
    value: String(random.integer(0, 1e6)),
    request: null,
  });

  replica.propose(text, asMillis(leader.clock.now() + 2_000), (outcome) => {
    if (outcome.ok) live.acknowledged(outcome.at);
  });
}

function statusOf({ id, replica }: SimNode): MemberStatus {
  if (replica === null) throw new Error('it does not run');
  const core = replica.coreStatus();
  const first: LogIndex = asLogIndex(Math.max(1, core.lastIndex - 63));
  return fakeStatus(id, {
    ...core,
    appliedIndex: replica.appliedIndex,
    revision: replica.machine.revision,
    tail: { first, terms: replica.entries(first, 64).map((entry) => entry.term) },
    checkpoints: replica.gauges.checkpoints(),
  });
}

describe('live invariants on a simulated cluster', () => {
  it(
    'accept a correct cluster under any faults and delays',
    async () => {
      const counts = new Map<string, number>();
      for (let seed = 1; seed <= SEEDS; seed += 1) {
        const { live, broken } = await watchSimulated(seed);
        expect(broken, `seed ${seed}`).toEqual([]);
        for (const { id, checked } of live.results()) {
          counts.set(id, (counts.get(id) ?? 0) + checked);
        }
      }
      for (const [id, checked] of counts) expect(checked, id).toBeGreaterThan(10);
    },
    SEEDS * 40_000,
  );
});
