/** Write protection: a protected driver checks a gate before every write and action, whatever its database engine. */
import { ClusterError } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { ClusterAction, ClusterActionResult, ClusterDriver, ClusterDriverWriteProtection } from './driver.ts';

const READ_ONLY = 'Read-only: nothing was sent.';

/**
 * Creates the write protection of a driver. `pinned` is the cluster's name if the configuration forbids changes; null
 * if they can be enabled.
 */
export function createClusterDriverWriteProtection({
  isOpen,
  pinned,
}: {
  readonly isOpen: boolean;
  readonly pinned: string | null;
}): ClusterDriverWriteProtection {
  let open = isOpen && pinned === null;
  return {
    pinned: pinned === null ? null : `${pinned} is read-only by configuration: raftkv-tui config unset read-only allows changes`,
    get isOpen(): boolean {
      return open;
    },
    setOpen(on: boolean): void {
      if (on && this.pinned !== null) throw new ClusterError(this.pinned);
      open = on;
    },
  };
}

/** Wraps a driver so that writes and actions are refused while `gate` is closed. Closing and detaching are always allowed. */
export function addWriteGateToClusterDriver(driver: ClusterDriver, gate: ClusterDriverWriteProtection): ClusterDriver {
  const assertOpen = (): void => {
    if (!gate.isOpen) throw new RpcError('FORBIDDEN', { detail: gate.pinned ?? READ_ONLY, reason: 'read-only' });
  };
  const kv = protectKvClient(driver.kv, assertOpen);
  const act = async (action: ClusterAction): Promise<ClusterActionResult> => {
    assertOpen();
    return driver.act(action);
  };
  const own = new Map<string | symbol, unknown>([
    ['kv', kv],
    ['act', act],
    ['gate', gate],
  ]);
  return new Proxy(driver, {
    get: (target, name) => {
      if (own.has(name)) return own.get(name);
      const value: unknown = Reflect.get(target, name, target);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

/** Methods of the key-value client that only read. All other methods are refused while the write gate is closed. */
const READS: ReadonlySet<string | symbol> = new Set([
  'get',
  'getBytes',
  'range',
  'history',
  'watch',
  'leaseTimeToLive',
  'listLeases',
]);

function protectKvClient(kv: KvClient, assertOpen: () => void): KvClient {
  return new Proxy(kv, {
    get: (target, name) => {
      const value: unknown = Reflect.get(target, name, target);
      if (typeof value !== 'function') return value;
      if (READS.has(name)) return value.bind(target);
      return async (...args: readonly unknown[]): Promise<unknown> => {
        assertOpen();
        return Reflect.apply(value, target, args);
      };
    },
  });
}
