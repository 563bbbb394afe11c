import { errorMessageOf } from '../../base/cluster-error.ts';
import { ClusterClient } from '../../client/cluster-client.ts';
import type { CallOptions, KvClient } from '../../client/kv-client.ts';
import { WINDOW } from '../../protocol/calls/session-numbers.ts';
import { TORTURE_PREFIX } from './load.ts';

/**
 * A delete of this key takes a sequence number, and leaves nothing for the other checks to explain.
 */
const ABSENT_KEY = `${TORTURE_PREFIX}/absent`;

/**
 * Describes the clients that cannot write in a healed cluster. A write that a client can neither
 * finish nor cancel stops it only when its window of sequence numbers is used up, so each client
 * writes beyond that. etcd's clients have no such numbers.
 */
export async function findStuckClients(
  clients: readonly KvClient[],
  options: CallOptions,
): Promise<readonly string[]> {
  const stuck: string[] = [];
  for (const [at, client] of clients.entries()) {
    const length = client instanceof ClusterClient ? WINDOW + 1 : 1;
    const writes = Array.from({ length }, () =>
      client.delete(ABSENT_KEY, { ...options, ordered: false }),
    );
    const failed = (await Promise.allSettled(writes)).find((write) => write.status === 'rejected');
    if (failed !== undefined) {
      stuck.push(`client c${at} cannot write after the faults: ${errorMessageOf(failed.reason)}`);
    }
  }

  return stuck;
}
