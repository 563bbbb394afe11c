/**
 * A program that lives through a recovery or a restore. Each of its calls must then tell it to open
 * a new client.
 */
import { asNodeId } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import { hasRetry } from '../../../src/client/call-errors.ts';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import { isOtherCluster } from '../../../src/client/connection/cluster-pin.ts';
import type { KeptLease } from '../../../src/client/kept-leases.ts';
import type { SimProcess } from '../../../src/lab/sim/machine/sim-process.ts';
import type { World } from './world.ts';

const TTL_MS = 20_000;
const FOR_EVER_MS = 3_600_000;
/** A lease that runs out this soon after the change may not have met the new cluster. */
const RENEWAL_MS = TTL_MS / 5;
const MACHINE = 'app';

type Calls = Readonly<Record<string, () => Promise<unknown>>>;

const untilAborted = (signal: AbortSignal): Promise<never> =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));

/** An unknown outcome, a lost lease and a failed `end()` have the refusal as their cause. */
const namesOtherCluster = (error: unknown): boolean =>
  isOtherCluster(error) || (error instanceof Error && namesOtherCluster(error.cause));

/**
 * The run calls `begin` while the old cluster serves, and `expectRefusals` once the new one does.
 */
export class OldClient {
  readonly #world: World;
  readonly #program: SimProcess;
  readonly #kv: ClusterClient;
  /** The result or error of each call; null while it runs. */
  readonly #calls = new Map<string, { readonly ended: unknown } | null>();
  readonly #later: Record<string, () => Promise<unknown>> = {};
  #lease: KeptLease | null = null;

  constructor(world: World) {
    this.#world = world;
    this.#program = world.spawn(MACHINE);
    this.#kv = world.openClient(this.#program, 'client');
  }

  async begin(): Promise<void> {
    const world = this.#world;
    let isReady = false;
    this.#prepare().then(
      () => {
        isReady = true;
      },
      (error: unknown) => world.queue.fail(error),
    );
    await world.until('the old client is ready', () => isReady);
  }

  async expectRefusals(): Promise<void> {
    const kv = this.#kv;
    const lease = this.#lease;
    if (lease !== null && lease.validUntil > kv.runtime.clock.now() + RENEWAL_MS) {
      this.#start({ renewal: () => untilAborted(lease.signal) });
    }

    this.#start({
      'put behind an unknown outcome': () => kv.put('app/put', 'v'),
      'cas behind that put': () => kv.cas('app/put', 'v', 'w'),
      'deleteRange behind all of them': () => kv.deleteRange({ prefix: 'app/' }),
      put: () => kv.put('other', 'v'),
      delete: () => kv.delete('other'),
      transaction: () => kv.transaction({ success: [{ get: 'app/put' }] }),
      update: () => kv.update('app/put', () => 'v'),
      compact: () => kv.compact(1),
      get: () => kv.get('other'),
      'stale get': () => kv.get('other', { consistency: 'stale' }),
      'range from any node': () => kv.range({}, { readFrom: 'any' }),
      history: () => kv.history('other'),
      lease: () => kv.lease({ ttlMs: TTL_MS }),
      keepLeasesAlive: () => kv.keepLeasesAlive([1]),
      leaseTimeToLive: () => kv.leaseTimeToLive(1),
      listLeases: () => kv.listLeases(),
      tryLock: () => kv.tryLock('free'),
      leader: () => kv.election('taken').leader(),
      status: () => kv.status(asNodeId('n1')),
    });

    this.#startWaiting('new');
    await this.#check();
    this.#start(this.#later);
    await this.#check();
    this.#start({ end: () => kv.end() });
    await this.#check();
  }

  stop(): void {
    this.#world.kill(this.#program);
  }

  async #prepare(): Promise<void> {
    const kv = this.#kv;
    const world = this.#world;
    const other = await kv.grantLease(FOR_EVER_MS);
    await kv.put(`taken/${other.id.toString(16)}`, '', { lease: other });
    const held = await kv.lock('held', { ttlMs: FOR_EVER_MS });
    const released = await kv.lock('released', { ttlMs: FOR_EVER_MS });
    this.#lease = await kv.lease({ ttlMs: TTL_MS });
    this.#start({ 'held lock': () => untilAborted(held.signal) });
    this.#startWaiting('waiting');

    // The client learns the life of its cluster meanwhile, and so does not write to one that starts
    // from empty disks.
    await new Promise<void>((resolve) => world.queue.after(2_000, resolve));
    const cuts = world.machines.map(({ id }) => world.network.sever(id, MACHINE));
    const soon = { deadlineMs: 50 };
    await this.#leaveUnknown('put', kv.put('app/put', 'v', soon));
    await this.#leaveUnknown('lease', kv.lease({ ttlMs: TTL_MS, ...soon }));
    await this.#leaveUnknown('release', released.release(soon));
    for (const heal of cuts) heal();
  }

  async #leaveUnknown(name: string, write: Promise<unknown>): Promise<void> {
    const error = await write.catch((thrown: unknown) => thrown);
    if (!hasRetry(error)) {
      throw new Error(`the ${name} has an unknown outcome, but it gets: ${error}`);
    }

    this.#later[`retry of ${name}`] = async () => {
      const retried = await error.retry().catch((thrown: unknown) => thrown);
      const isUnknown = retried instanceof RpcError && retried.outcome === 'unknown';
      this.#world.demand(
        isUnknown && !hasRetry(retried),
        `the ${name} stays unknown for good, but it gets: ${retried}`,
      );
      return retried;
    };
  }

  /** These calls would never end in the old cluster. */
  #startWaiting(age: string): void {
    const kv = this.#kv;
    this.#start({
      [`${age} watch`]: () => Array.fromAsync(kv.watch({ prefix: 'app/' })),
      [`${age} mirror`]: async () => untilAborted((await kv.mirror('app/')).signal),
      [`${age} observer`]: () => Array.fromAsync(kv.election('taken').observe()),
      [`${age} lock`]: () => kv.lock('taken', { ttlMs: FOR_EVER_MS }),
      [`${age} lead`]: () => kv.election('taken').lead('', () => {}),
    });
  }

  #start(calls: Calls): void {
    for (const [name, call] of Object.entries(calls)) {
      const end = (ended: unknown): void => void this.#calls.set(name, { ended });
      this.#calls.set(name, null);
      call().then(end, end);
    }
  }

  async #check(): Promise<void> {
    const { queue } = this.#world;
    await queue.advance(queue.now + 2 * TTL_MS, () => ![...this.#calls.values()].includes(null));
    const wrong = [...this.#calls].filter(([, call]) => !namesOtherCluster(call?.ended));
    const lines = wrong.map(
      ([name, call]) => `${name}: ${call === null ? 'has not ended' : call.ended}`,
    );
    if (lines.length > 0) {
      throw new Error(
        ['every call of an old client names the other cluster, except:', ...lines].join('\n'),
      );
    }
  }
}
