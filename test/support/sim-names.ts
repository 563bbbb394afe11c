import { type Clock, sleep } from '../../src/base/clock.ts';
import type { SimCluster } from '../../src/lab/sim/machine/cluster.ts';
import { shareLookups } from '../../src/protocol/connection/shared-lookup.ts';

/** glibc gives up on one name server after this time. */
export const RESOLVER_TIMEOUT_MS = 10_000;

/** How long the lookup of each name takes. Other names resolve at once. */
type Delays = Readonly<Record<string, number | 'never'>>;
type Resolve = (host: string) => Promise<void>;

/** Like Node, it runs two lookups at a time, in the order of the calls. */
function createResolver(clock: Clock, delays: Delays): Resolve {
  const freeAt = [0, 0];
  return async (host) => {
    const delay = delays[host] ?? 0;
    const endsAt =
      Math.max(clock.now(), Math.min(...freeAt)) +
      (delay === 'never' ? RESOLVER_TIMEOUT_MS : delay);
    freeAt[freeAt.indexOf(Math.min(...freeAt))] = endsAt;
    await sleep(clock, endsAt - clock.now());
    if (delay === 'never') throw new Error('EAI_AGAIN');
  };
}

/**
 * From now on, each simulated node and client resolves a name before it connects, with the code of
 * the real ones.
 */
export function delayNames({ network }: SimCluster, delays: Delays): void {
  const resolvers = new WeakMap<object, Resolve>();
  network.ports.resolveName = (owner, host, done) => {
    const resolve =
      resolvers.get(owner) ?? shareLookups(owner.clock, createResolver(owner.clock, delays));
    resolvers.set(owner, resolve);
    resolve(host).then(done, () => {});
  };
}
