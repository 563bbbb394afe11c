/**
 * The invariants that no store can keep once a wrong folder has counted in a quorum
 * (folder-monitor.ts). They all rest on the cluster having one history. What a node owes its own
 * disk and log is not among them, and neither is progress.
 */
const EXCUSABLE: readonly string[] = [
  // The folder has forgotten its votes and acknowledgements.
  'one vote per term',
  'one leader per term',
  'one leader a term',
  'matchIndex never decreases within a term',
  'a new leader holds everything committed before',
  'a leader of a later term holds what is committed',
  'a cluster that may have lost data commits nothing',
  // Two histories meet.
  'the same index and term is the same entry after the same prefix',
  "a follower acknowledges only its leader's entries",
  'all commit the same entry',
  'the same applied index is the same state',
  'replicas find no difference between their states',
  'a node with an intact disk does not halt',
  'a node sets aside only data that its cluster has',
  'what was ever committed is on every node',
  // The monitors do not see what a leader from another history appends and commits.
  'a committed entry is in the log',
  'a snapshot holds only what is committed',
  'a node uses the newest configuration in its log',
  'a leader commits in its own term before it changes the members',
  'members change one step at a time',
  'only a leader that tracks the TTL of a lease expires it',
  // Clients get responses from the other history, or from a deposed leader that the folder has
  // confirmed.
  'what is acknowledged is committed',
  'what was acknowledged is what is committed',
  'the answer is what the log says',
  'an attempt that a node has refused is never applied',
  'an acknowledged write took effect where it says',
  'a write comes after all that ended before it began',
  'a read sees all that ended before it began',
  'a read sees only what is committed',
  'a read returns what was there',
  'a range returns what was there',
  'a lease lives for its whole time after it was renewed',
  "a leader's clock is not behind those of earlier ones",
  'a key never expires early',
  'a lock has one holder',
  'the history is linearizable',
];

/** The names of Raft's invariants are followed by their details. */
export const isExcusable = (invariant: string): boolean =>
  EXCUSABLE.some((name) => invariant === name || invariant.startsWith(`${name}: `));
