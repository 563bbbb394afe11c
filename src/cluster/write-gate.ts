/**
 * Write protection: a protected driver checks a gate before every write and action, whatever its
 * database engine.
 */
import { ClusterError } from '../base/cluster-error.ts';
import { RpcError } from '../base/errors.ts';
import { isReadOnly } from '../client/call.ts';
import type { KvClient } from '../client/kv-client.ts';
import type { ClusterDriver, WriteProtection } from './driver.ts';

const READ_ONLY = 'Read-only: nothing was sent.';

/**
 * `pinned` is the cluster's name if the configuration forbids changes; null if they can be enabled.
 */
export function createWriteProtection({
  isOpen,
  pinned,
}: {
  readonly isOpen: boolean;
  readonly pinned: string | null;
}): WriteProtection {
  let open = isOpen && pinned === null;
  return {
    pinned:
      pinned === null
        ? null
        : `${pinned} is read-only by configuration. To allow changes, list only the other clusters with raftkv-tui config read-only OTHERS, or clear the list with config unset read-only`,
    get isOpen(): boolean {
      return open;
    },
    setOpen(on: boolean): void {
      if (on && this.pinned !== null) throw new ClusterError(this.pinned);
      open = on;
    },
  };
}

export function assertWritable(gate: WriteProtection | undefined): void {
  if (gate?.isOpen === false) {
    throw new RpcError('FORBIDDEN', { detail: gate.pinned ?? READ_ONLY, reason: 'read-only' });
  }
}

/**
 * Wraps a driver so that writes and actions are refused while `gate` is closed. Closing and
 * detaching are always allowed.
 */
export function withWriteGate(driver: ClusterDriver, gate: WriteProtection): ClusterDriver {
  const gated =
    <Args extends unknown[], Result>(run: (...args: Args) => Promise<Result>) =>
    async (...args: Args): Promise<Result> => {
      assertWritable(gate);
      return run(...args);
    };

  const protect = (kv: KvClient): KvClient =>
    kv.wrap(
      (call) => async (method, params, options) => {
        if (!isReadOnly(method)) assertWritable(gate);
        return call(method, params, options);
      },
      {
        retryUnknown: gated((options) => kv.retryUnknown(options)),
      },
    );

  const { kvAt } = driver;
  return {
    ...driver,
    kv: protect(driver.kv),
    ...(kvAt && { kvAt: (node) => protect(kvAt(node)) }),
    gate,
    act: gated(driver.act),
  };
}
