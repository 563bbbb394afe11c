import { assert } from '../../../base/assert.ts';
import { asMillis } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import { encodeKvCommand } from '../../../store/kv/command-text.ts';
import type { SimCluster } from '../machine/cluster.ts';
import type { Distances } from '../machine/distances.ts';

/**
 * Each write occupies a link for longer than any election timeout, and all of them for longer than
 * their deadline.
 */
const TRANSFER_MS = 3 * LIMITS.electionMs;
const WRITES = 7;
/** The leader may have appended this many writes in vain before it knows the speed of its links. */
const MAX_UNKNOWN = 2;

/**
 * Gives the leader of a calm cluster more than its narrow links can carry. Does nothing if legal
 * values are too small for that.
 */
export async function floodNarrowLinks(
  cluster: SimCluster,
  distances: Distances | null,
): Promise<void> {
  const leader = cluster.leader();
  const units = TRANSFER_MS * (distances?.bytesPerMs ?? Number.POSITIVE_INFINITY);
  if (leader === null || units > LIMITS.valueBytes) return;

  const { elections } = cluster;
  // The comparison fails, so the store stays small.
  const data = encodeKvCommand({
    type: 'cas',
    key: 'absent',
    expect: 'x'.repeat(units),
    value: '',
    request: null,
  });

  const outcomes: string[] = [];
  leader.enter(leader.life, () => {
    const deadline = asMillis(leader.clock.now() + LIMITS.requestDeadlineMs);
    for (let count = 0; count < WRITES; count += 1) {
      leader.replica?.propose(data, deadline, (outcome) =>
        outcomes.push(outcome.ok ? 'ok' : outcome.error),
      );
    }
  });

  await cluster.until(() => outcomes.length === WRITES, 2 * LIMITS.requestDeadlineMs);
  const hasStayed = cluster.leader() === leader && cluster.elections === elections;
  assert(
    hasStayed && outcomes.includes('ok'),
    'a leader whose bytes are arriving is not deposed',
    () => outcomes,
  );

  const known = outcomes.filter((outcome) => outcome === 'ok' || outcome === 'OVERLOADED');
  assert(
    known.length >= WRITES - MAX_UNKNOWN,
    'a leader refuses what it cannot commit in time',
    () => outcomes,
  );
}
