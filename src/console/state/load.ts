/** Loads data into a slot. Only the response to the slot's latest request is applied. */

import { RpcError } from '../../base/errors.ts';
import type { KvClient, ReadOptions } from '../../client/kv-client.ts';
import { atRevision } from '../../cluster/recording/past-keys.ts';
import { commandResultFromError } from '../../commands/failure.ts';
import { startTask, type Task } from './messages.ts';
import type { Slot } from './slot.ts';
import type { State } from './state.ts';

export interface Loading {
  /** The id of the request in flight. */
  readonly loading: number | null;
  readonly loadedAt: number | null;
}

export const NOT_LOADED: Loading = { loading: null, loadedAt: null };
export const READ_DEADLINE_MS = 1_500;

/** Whether `load` fills the slot that has this value. */
export const isLoadable = (value: object): value is Loading => 'loading' in value;

/** How often shown data are read again. A cluster that is polled is asked less often. */
export const reloadMs = ({ status }: State): number =>
  status.polling === undefined ? 1_000 : 5_000;

export const isStoreNewer = ({ status }: State, revision: number): boolean =>
  status.nodes.some((node) => (node.status?.revision ?? 0) > revision);

export const describeReadError = (error: unknown): string =>
  commandResultFromError(error, false).lines[0] ?? 'The read failed.';

/** The task must only read. No other slot may use its name, or the two would abort each other. */
export function load<T>(state: State, into: Slot<Loading>, task: Omit<Task<T>, 'changes'>): State {
  const id = state.nextId;
  const done = (later: State, result: T): State =>
    into.get(later).loading === id
      ? task.done(into.set(later, { loading: null, loadedAt: later.now }), result)
      : later;
  return startTask(into.set({ ...state, nextId: id + 1 }, { loading: id }), {
    ...task,
    changes: 'nothing',
    done,
  });
}

export interface ReadFailure {
  readonly problem: string;
  /** The user's roles do not cover the keys. */
  readonly isDenied: boolean;
}

/**
 * Reads with a quorum, and if that fails from any node. A past revision is not read again, since
 * any node could answer.
 */
export async function readOrStale<T>(
  kv: KvClient,
  at: number | null,
  read: (kv: KvClient, options: ReadOptions) => Promise<T>,
): Promise<{ readonly result: T; readonly stale: boolean } | ReadFailure> {
  const options = { deadlineMs: READ_DEADLINE_MS };
  return read(at === null ? kv : atRevision(kv, at), options)
    .then(
      (result) => ({ result, stale: false }),
      async (error: unknown) => {
        if (at !== null) throw error;
        return { result: await read(kv, { ...options, consistency: 'stale' }), stale: true };
      },
    )
    .catch((error: unknown) => ({
      problem: describeReadError(error),
      isDenied: error instanceof RpcError && error.data.reason === 'etcd-permission',
    }));
}
