/** The system's resolver, shared by all connections of this process. */
import type { LookupAddress } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { realClock } from '../../base/clock.ts';
import { USES_ADDRCONFIG } from '../../base/platform.ts';
import { type Resolve, shareLookups } from './shared-lookup.ts';

/** All addresses of a name, with the hints that Node's sockets use. */
export const resolveHost: Resolve<LookupAddress[]> = shareLookups(realClock, async (host) => {
  const { ADDRCONFIG, promises } = process.getBuiltinModule('node:dns');
  return promises.lookup(host, { all: true, hints: USES_ADDRCONFIG ? ADDRCONFIG : 0 });
});

/** For the `lookup` option of a connection that accepts both address families. */
export const lookup: LookupFunction = (host, { all }, callback) => {
  resolveHost(host).then(
    (found) =>
      all === true
        ? callback(null, found)
        : callback(null, found[0]?.address ?? '', found[0]?.family),
    (error: Error) => callback(error, ''),
  );
};
