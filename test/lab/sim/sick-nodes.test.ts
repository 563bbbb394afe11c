/**
 * One of three voters, or a learner, has a fault while clients use it. Within ten seconds, each of
 * them is served or gets an error on which it tries another node. If the node is still ready by
 * then, it serves all of them. Otherwise it fires an alert.
 */
import { describe, expect, it, vi } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { SimMemberChangeInjector } from '../../../src/lab/sim/faults/member-change-injector.ts';
import type { SimClusterOptions } from '../../../src/lab/sim/machine/cluster.ts';
import type { SimNode } from '../../../src/lab/sim/machine/node.ts';
import type { LinkFault } from '../../../src/protocol/fault/plan.ts';
import {
  HALT_CAUSES,
  type Halt,
  isVerdict,
  RECOVERY_HALTS,
} from '../../../src/protocol/status/halt.ts';
import { MAX_LAG_MS } from '../../../src/protocol/status/timing.ts';
import { MESSAGE_KINDS } from '../../../src/protocol/status/trace.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { CODES, EtcdError, etcdError } from '../../../src/store/net/etcd-api/errors.ts';
import { frequentSnapshotPolicy } from '../../../src/store/replica/snapshotter.ts';
import { expectAlertFor, type Scrape, scrape } from '../../support/alerts.ts';
import { isInstalled, needs } from '../../support/programs.ts';
import { searchCases, searchSize } from '../../support/search-size.ts';
import { BUSY_KEY, isReady, ServedCluster } from '../../support/served-cluster.ts';
import { delayNames, RESOLVER_TIMEOUT_MS } from '../../support/sim-names.ts';

const LIMIT_MS = 10_000;
const LONG_MS = 600_000;
/** etcd's Go client repeats a write only after this text (isSafeRetryMutableRPC). */
const REPEATED_BY_CLIENTS = 'there is no connection available';
const HAS_PROMTOOL = isInstalled('promtool');
const ROLES = ['leader', 'follower', 'learner'] as const;

type Inject = (node: SimNode, world: ServedCluster) => void;

interface Fault {
  readonly inject: Inject;
  /**
   * A silent node cannot answer at all. One that is cut off keeps the waits that require no leader,
   * as etcd does.
   */
  readonly exception?: 'silent' | 'cut-off';
  readonly options?: Partial<SimClusterOptions>;
}

function link(
  directions: readonly ('from' | 'to')[],
  ...effects: readonly Partial<LinkFault>[]
): Inject {
  const rule: LinkFault = {
    from: '*',
    to: '*',
    drop: 0,
    delayMs: [0, 0],
    duplicate: 0,
    until: null,
  };

  return ({ id }, { cluster }) =>
    cluster.setLinks(
      directions.flatMap((direction) =>
        effects.map((effect) => ({ ...rule, ...effect, [direction]: id })),
      ),
    );
}

const firewall: Inject = ({ id }, { cluster, nodes }) => {
  for (const other of nodes) {
    cluster.network.sever(id, other.id);
    cluster.network.sever(other.id, id);
  }
};

/**
 * The halt has no real cause, so the monitor that asks for one is turned off. The tests of the disk
 * guard cover the causes.
 */
function halt(reason: Halt): Fault {
  const inject: Inject = (node, world) => {
    vi.spyOn(world.cluster.folders, 'halted').mockReturnValue();
    if (isVerdict(reason.cause) && node.replica !== null) {
      node.replica.suspension = reason;
      firewall(node, world);
    } else {
      node.replica?.halt(reason);
    }
  };
  return { inject };
}

/**
 * The node is down for two seconds, and then needs a snapshot, of which it gets 2 KB in a second.
 * The history repeats the value.
 */
function returnFarBehind(valueBytes: number): Required<Omit<Fault, 'exception'>> {
  const inject: Inject = (node, world) => {
    node.crash();
    void world.kv.put('missed', 'x'.repeat(valueBytes));
    link(['to'], { delayMs: [100, 100] })(node, world);
    world.cluster.queue.after(2_000, () => node.start());
  };
  const limits = { snapshotPieceBytes: 200, inflightPieces: 1, maxInflightPieces: 1 };
  return {
    inject,
    options: { snapshotPolicy: frequentSnapshotPolicy(10), replicaSettings: { limits } },
  };
}

/** Names matter only for new connections, so the node restarts. */
function slowNames(whose: 'own' | 'all', delay: number | 'never'): Fault {
  const inject: Inject = (node, { cluster, nodes }) => {
    delayNames(
      cluster,
      Object.fromEntries((whose === 'own' ? [node] : nodes).map(({ id }) => [id, delay])),
    );
    node.crash();
    node.start();
  };
  return { inject };
}

const FAULTS: Readonly<Record<string, Fault>> = {
  'a full disk': { inject: ({ disk }) => disk.fill(true) },
  'a full copy-on-write disk': { inject: ({ disk }) => disk.fill(true, 'copy-on-write') },
  'a disk that hangs': { inject: ({ disk }) => disk.hang(true) },
  'a slow disk': { inject: ({ disk }) => disk.slow([900, 900]) },
  'a failed write': { inject: ({ disk }) => disk.failNext('write') },
  'a failed sync': { inject: ({ disk }) => disk.failNext('sync') },
  'an unmounted disk': { inject: ({ disk }) => disk.detach() },
  'a firewall': { inject: firewall, exception: 'cut-off' },
  'cut links': { inject: link(['from', 'to'], { drop: 1 }), exception: 'cut-off' },
  'cut incoming links': { inject: link(['to'], { drop: 1 }), exception: 'cut-off' },
  'cut outgoing links': { inject: link(['from'], { drop: 1 }) },
  'links that pass heartbeats but no entries to it': {
    inject: link(['to'], { drop: 1, only: 'append' }),
  },
  // Forwarded calls are spared, since no node could serve a write that is lost on its way and must
  // not be repeated.
  'lossy links': {
    inject: link(['from', 'to'], ...MESSAGE_KINDS.map((only) => ({ drop: 0.1, only }))),
  },
  'slow links': { inject: link(['from', 'to'], { delayMs: [50, 150] }) },
  'links that repeat messages': { inject: link(['from', 'to'], { duplicate: 0.5 }) },
  'a crash': { inject: (node) => node.crash() },
  'a crash while all disks are slow': {
    inject: (node, { nodes }) => {
      for (const { disk } of nodes) disk.slow([300, 300]);
      node.crash();
    },
  },
  'a return from far behind': returnFarBehind(100_000),
  'a name that resolves slowly': slowNames('own', 3_500),
  'a name that never resolves': slowNames('own', 'never'),
  'a slow name server': slowNames('all', 1_500),
  'an orderly stop': { inject: (node) => void node.terminate() },
  'a power loss': { inject: (node) => node.losePower(), exception: 'silent' },
  'a pause': { inject: (node) => node.pause(), exception: 'silent' },
  'a stall': {
    inject: (node, { cluster }) => {
      node.pause();
      cluster.queue.after(3_000, () => node.resume());
    },
  },
  'diverged data': {
    inject: ({ replica }, { cluster }) => {
      vi.spyOn(cluster.folders, 'diverged').mockReturnValue();
      replica?.stateExchange.forkedFrom(asNodeId('n4'));
    },
  },
  ...Object.fromEntries(HALT_CAUSES.map((cause) => [`the halt ${cause}`, halt({ cause })])),
  ...Object.fromEntries(
    RECOVERY_HALTS.map((recovery) => [
      `the halt ${recovery}`,
      halt({ cause: 'log-conflict', recovery }),
    ]),
  ),
};
const QUICK_FAULTS = [
  'a full disk',
  'a crash while all disks are slow',
  'a return from far behind',
  'the halt replaced-cluster',
];

/** Each resolves with a result or an error. */
type Calls = Readonly<Record<string, Promise<unknown>>>;

const isServed = (outcome: unknown): boolean => !(outcome instanceof Error);

function isServedOrSentOn(outcome: unknown): boolean {
  if (outcome instanceof EtcdError) return outcome.code === CODES.unavailable;
  return isServed(outcome);
}

/** Returns the calls whose outcome after LIMIT_MS is not accepted. */
async function findFailures(
  world: ServedCluster,
  calls: Calls,
  accepts: (outcome: unknown) => boolean,
): Promise<string[]> {
  const timeout = world.sleep(LIMIT_MS).then(() => new Error('no response'));
  const failures = Object.entries(calls).map(async ([name, call]) => {
    const outcome = await Promise.race([call.catch((error: unknown) => error), timeout]);
    return accepts(outcome) ? [] : [`${name}: ${outcome}`];
  });
  return (await Promise.all(failures)).flat();
}

/** The store's own client changes nodes by itself, so it must be served. */
function callOwnPort({ kv }: ServedCluster): Calls {
  return {
    put: kv.put('own', ''),
    get: kv.get(BUSY_KEY),
    'get from any node': kv.get(BUSY_KEY, { readFrom: 'any' }),
  };
}

function callEtcdPort(world: ServedCluster, node: SimNode, lease: number): Calls {
  const key = Buffer.from('etcd');
  const { promise: renewed, resolve } = Promise.withResolvers();
  const renewals = world.etcd(node).start('LeaseKeepAlive', LONG_MS, resolve);
  renewals.send({ ID: lease });
  return {
    Put: world.etcd(node).unary('Put', { key }, LONG_MS),
    'Txn with a leader': world
      .etcd(node, true)
      .unary('Txn', { success: [{ request_put: { key } }] }, LONG_MS),
    Range: world.etcd(node).unary('Range', { key }, LONG_MS),
    LeaseKeepAlive: Promise.race([renewed, renewals.ended]),
  };
}

function watchEtcdPort(
  world: ServedCluster,
  node: SimNode,
  needsLeader: boolean,
): Promise<unknown> {
  const { promise, resolve } = Promise.withResolvers();
  const watch = world
    .etcd(node, needsLeader)
    .start('Watch', LONG_MS, ({ events }) => events.length > 0 && resolve(events));
  watch.send({ create_request: { key: Buffer.from('lock/holder') } });
  return Promise.race([promise, watch.ended]);
}

/** Begins the calls that end when the key `lock/holder` is deleted. */
function beginWaits(
  world: ServedCluster,
  node: SimNode,
  lease: number,
  { exception }: Fault,
): Calls {
  const watch = world.kv
    .watch({ key: 'lock/holder' }, { firstNode: node.id })
    [Symbol.asyncIterator]()
    .next();
  if (exception === 'silent') return { watch };
  const withLeader = { watch, 'Watch with a leader': watchEtcdPort(world, node, true) };
  if (exception === 'cut-off') return withLeader;
  const lock = world.etcd(node).unary('Lock', { name: Buffer.from('lock'), lease }, LONG_MS);
  return { ...withLeader, Watch: watchEtcdPort(world, node, false), Lock: lock };
}

async function checkClients(world: ServedCluster, sick: SimNode, fault: Fault): Promise<void> {
  const { kv, nodes } = world;
  const { id: lease } = await kv.grantLease(LONG_MS);
  await kv.put('lock/holder', '');
  await world.sleep(200);
  const waits = beginWaits(world, sick, lease, fault);
  await world.sleep(200);
  const answering = nodes.filter((node) => node !== sick || fault.exception !== 'silent');
  const callAll = (accepts: (outcome: unknown, node: SimNode) => boolean): Promise<string[]>[] =>
    answering.map((node) =>
      findFailures(world, callEtcdPort(world, node, lease), (outcome) => accepts(outcome, node)),
    );

  fault.inject(sick, world);
  // A leader with a full disk refuses writes until it has handed over.
  const isFromFullLeader = (outcome: unknown): boolean =>
    sick.replica?.isLeader === true &&
    outcome instanceof Error &&
    outcome.message === etcdError('noSpace').message;
  const atOnce = callAll((outcome) => isServedOrSentOn(outcome) || isFromFullLeader(outcome));
  await world.keepWriting(3_000);
  await kv.delete('lock/holder');
  const early = [
    ...atOnce,
    ...callAll(isServedOrSentOn),
    findFailures(world, { ...waits, ...callOwnPort(world) }, isServedOrSentOn),
  ];
  await world.keepWriting(LIMIT_MS, 500);
  expect((await Promise.all(early)).flat()).toEqual([]);

  expect(nodes.filter((node) => node !== sick && !isReady(node)).map(({ id }) => id)).toEqual([]);
  const late = callAll((outcome, node) =>
    isReady(node) ? isServed(outcome) : isServedOrSentOn(outcome),
  );
  expect(
    (await Promise.all([...late, findFailures(world, callOwnPort(world), isServed)])).flat(),
  ).toEqual([]);
  if (
    sick.replica !== null &&
    (sick.replica.isStuck || sick.replica.isLagging || sick.replica.notServing !== null)
  ) {
    expect(await world.etcd(sick, true).unary('Put', { key: Buffer.of(1) }, 100)).toMatchObject({
      message: REPEATED_BY_CLIENTS,
    });
  }
}

async function addLearner(world: ServedCluster): Promise<void> {
  new SimMemberChangeInjector(world.cluster, () => {}).add(world.cluster.unusedNodeId, true);
  while (!world.nodes.every(isReady)) await world.sleep(100);
}

async function scrapeUnderLoad(
  world: ServedCluster,
  count: number,
  intervalMs: number,
): Promise<Scrape[]> {
  const scrapes: Scrape[] = [];
  for (; scrapes.length < count; await world.keepWriting(intervalMs, 500)) {
    scrapes.push(scrape(world.nodes));
  }
  return scrapes;
}

describe.each(ROLES)('the clients of a %s are not held up by', (role) => {
  const names = searchCases(Object.keys(FAULTS), QUICK_FAULTS);
  it.each(Object.entries(FAULTS).filter(([name]) => names.includes(name)))(
    '%s',
    async (_, fault) => {
      for (let seed = 1; seed <= searchSize(5); seed += 1) {
        // Small segments leave a full disk little room.
        const options = { random: createSeededRandom(seed), segmentBytes: 8_192, ...fault.options };
        const unready = new Map<string, readonly Scrape[]>();
        await ServedCluster.run(async (world) => {
          if (role === 'learner') await addLearner(world);
          const sick = world.find(role);
          await checkClients(world, sick, fault);
          if (!isReady(sick) || fault.exception === 'silent') {
            unready.set(sick.id, await scrapeUnderLoad(world, 4, 500));
          }
        }, options);
        // The state lasts, so each scrape stands for a minute.
        if (HAS_PROMTOOL) {
          for (const [id, scrapes] of unready) await expectAlertFor(id, scrapes, 60);
        }
      }
    },
  );
});

it('fires no alert for a restart that catches up within a minute', needs('promtool'), async () => {
  const { inject, options } = returnFarBehind(100_000);
  let scrapes: readonly Scrape[] = [];
  await ServedCluster.run(async (world) => {
    inject(world.find('follower'), world);
    await world.keepWriting(1_900);
    scrapes = await scrapeUnderLoad(world, 14, 5_000);
  }, options);

  const isBehind = scrapes.map((statuses) =>
    [...statuses.values()].some((status) => status?.isCatchingUp),
  );

  expect([isBehind[10], isBehind[12]]).toEqual([true, false]);
  await expectAlertFor(null, scrapes, 5);
});

// A new process cannot know which names are silent, so two of them occupy its resolver once.
it.each([
  [1, 3, 2_000],
  [2, 5, RESOLVER_TIMEOUT_MS + 3_000],
])('regains its quorum while the names of %d of %d nodes are silent', (silent, nodes, restartMs) =>
  ServedCluster.run(
    async (world) => {
      const { cluster, kv } = world;
      const stopped = world.nodes.slice(0, silent);
      const [node = expect.fail(), ...others] = world.nodes.slice(silent);
      delayNames(cluster, Object.fromEntries(stopped.map(({ id }) => [id, 'never'])));
      for (const each of stopped) each.crash();
      await world.sleep(33_000);
      for (const { id } of others) cluster.network.reset(node.id, id);
      await kv.put('after a reset', '', { deadlineMs: 2_000 });
      node.crash();
      node.start();
      await world.sleep(restartMs);
      expect([node, ...others].every(isReady)).toBe(true);
      await kv.put('after a restart', '');
    },
    { nodes },
  ),
);

it('keeps all nodes ready during a delete that takes longer than a follower may lag', () =>
  ServedCluster.run(
    async (world) => {
      const { cluster, kv, nodes } = world;
      await Promise.all(Array.from({ length: 400 }, (_, i) => kv.put(`large/${i}`, '')));
      await world.sleep(500);

      // Applying takes no virtual time, so each node pauses after each slice.
      for (const node of nodes) {
        const machine = node.replica?.machine;
        if (!(machine instanceof KvMachine)) throw new Error('The node is down.');
        const continueRevision = machine.continueRevision.bind(machine);
        vi.spyOn(machine, 'continueRevision').mockImplementation((slice) => {
          continueRevision(slice);
          node.pause();
          cluster.queue.after(20, () => node.resume());
        });
      }

      const startedAt = cluster.queue.now;
      const deleted = kv.deleteRange({ prefix: 'large/' }, { deadlineMs: 30_000 }).then(() => true);
      while (!(await Promise.race([deleted, world.sleep(100)]))) {
        expect(nodes.map(isReady)).toEqual([true, true, true]);
      }

      expect(cluster.queue.now - startedAt).toBeGreaterThan(MAX_LAG_MS + 1_000);
    },
    { replicaSettings: { applySlice: 1 } },
  ));
