/** Streams etcd's own snapshot: the database file of one member, followed by its SHA-256. */
import { createHash } from 'node:crypto';
import { ClusterError } from '../../base/cluster-error.ts';
import type { SnapshotPart } from '../../cluster/driver.ts';
import type { EtcdCaller } from './caller.ts';
import { classifyEtcdFailure } from './transport/call-error.ts';

const FIRST_PART_MS = 30_000;
const CHECKSUM_BYTES = 32;

/** Throws after the last part if the checksum is wrong. */
export async function* streamSnapshot(
  caller: EtcdCaller,
  signal: AbortSignal,
): AsyncGenerator<SnapshotPart> {
  // Finds an endpoint that answers. A snapshot needs no quorum.
  await caller.call('MemberList', {}, { signal });
  const [address = { url: '' }] = caller.endpoints();
  const status = await caller.transport
    .call(address, 'Status', {}, { timeoutMs: FIRST_PART_MS, signal })
    .catch(() => null);

  const source = { node: caller.nameAt(address.url), mayBeStale: status?.leader === 0 };
  const hash = createHash('sha256');
  let tail: Buffer = Buffer.alloc(0);
  try {
    for await (const part of caller.transport.stream(
      address,
      'Snapshot',
      {},
      { timeoutMs: FIRST_PART_MS, signal },
    )) {
      const unhashed = Buffer.concat([tail, part.blob]);
      hash.update(unhashed.subarray(0, -CHECKSUM_BYTES));
      tail = unhashed.subarray(-CHECKSUM_BYTES);
      yield { ...source, bytes: part.blob, remainingBytes: Number(part.remaining_bytes) };
    }
  } catch (error) {
    throw classifyEtcdFailure(error, false).error;
  }

  if (signal.aborted) throw new ClusterError('interrupted: no snapshot was saved');
  if (!hash.digest().equals(tail)) {
    throw new ClusterError(`The snapshot from ${address.url} does not match its checksum.`);
  }
}
