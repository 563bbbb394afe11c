/**
 * A read-only cluster driver for a recorded moment: users can inspect the cluster and get
 * explanations, but change nothing.
 */

import type { KvClient } from '../../client/kv-client.ts';
import type { ClusterDriver, ClusterEvent, ClusterStatus } from '../driver.ts';
import { NO_CHANGE, pastClient } from './past-keys.ts';

const NO_KEYS = 'A recording has no keys or values. Read them from a running cluster.';

/**
 * `kv` serves keys as of the recorded moment. By default it rejects, since a recording holds no
 * keys.
 */
export function recordedDriver(
  status: ClusterStatus,
  events: readonly ClusterEvent[],
  kv: KvClient = pastClient(NO_KEYS),
): ClusterDriver {
  return {
    kv,
    status: () => status,
    refresh: async () => {},
    onEvent: (listener) => {
      for (const event of events) listener(event);
      return () => {};
    },
    act: () => Promise.reject(new Error(NO_CHANGE)),
    close: async () => {},
  };
}
