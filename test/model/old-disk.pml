/*
 * The rules of docs/decisions/0017-one-disk.md for three nodes, for Spin. It builds on empty-disk.pml, which checks elections and
 * the repair of an empty disk message by message. Here each of them is one step, which leaves room for wrong folders.
 *
 * All disks are copied once. With REHEARSAL, the copies then run by themselves. RESTORES nodes get their copies back, and REFILLS
 * disks are replaced by empty ones. The voters may change from OLD to NEW. There is no clock: any node may be silent for any time.
 *
 * The three WITHOUT_ flags together are the rules of release 0.5.0. ONLY_COMMITTED and ONLY_ACKNOWLEDGED judge a disk by
 * one position, without runs and disk ids.
 */
#define BIT(n) (1 << (n))
#define NONE 3

/* A log is a number with five bits for each entry: its term, whether a rehearsal wrote it, and whether it changes the voters. */
#define CHANGE 1
#define REHEARSED 2
#define LENGTH(l) ((l) == 0 -> 0 : ((l) < 32 -> 1 : ((l) < 1024 -> 2 : 3)))
#define PREFIX(l, i) ((l) & ((1 << (5 * (i))) - 1))
#define STARTS_WITH(l, start) (PREFIX(l, LENGTH(start)) == (start))
#define RANK(l) ((l) == 0 -> 0 : 4 * ((l) >> (5 * LENGTH(l) - 3)) + LENGTH(l))
#define APPENDED(l, t, kind) ((l) | ((4 * (t) + (kind)) << (5 * LENGTH(l))))
#define VOTERS(l) (((l) & (CHANGE | CHANGE << 5 | CHANGE << 10)) -> NEW : OLD)
#define ARE_QUORUM(a, b) ((VOTERS(disk[a].log) & BIT(a)) && (VOTERS(disk[a].log) & BIT(b)))

/* The run in which a disk is. A copy begins another run of the first disk, and a refill begins another disk. */
#define FIRST 0
#define COPY 1
#define REFILLED 2

typedef Disk {
  short log, committed;
  byte term, lastRun;
  /* For a copy, its position when it was made. */
  byte copiedAt;
  /* What it has seen of each peer. `replaced` has the peers whose first disk it knows to be replaced. */
  byte seenRun[3], seenAt[3], seenCommit[3], replaced;
  bool isOutdated
}
/* The copy of disk n is disk 3 + n. */
Disk disk[6];
#define POSITION(n) (4 * disk[n].term + LENGTH(disk[n].log))
byte leader = NONE, serving;

/* What an observer knows. A witness has answered the nodes in `reached`. A loss is excused once another wrong disk has counted. */
short acknowledged;
byte wrong, reached, restores, refills;
bool hasCopy, isExcused;

hidden byte i, j, isOlder, admits;

/* Whether a disk with an unknown id can have come after the one that was seen at position p. */
#ifdef WITHOUT_FILLED
#define SUCCEEDS(m, p) (disk[m].term >= (p) / 4)
#else
#define SUCCEEDS(m, p) (disk[m].term >= (p) / 4 && ((p) % 4 == 0 || RANK(disk[m].log) >= (p)))
#endif

/* Sets `isOlder`: whether node n refuses the disk of node m. */
inline judge(n, m) {
#if defined(ONLY_COMMITTED)
  isOlder = LENGTH(disk[m].log) < disk[n].seenCommit[m];
#elif defined(ONLY_ACKNOWLEDGED)
  isOlder = POSITION(m) < disk[n].seenAt[m];
#else
  if
  :: disk[m].lastRun == disk[n].seenRun[m] -> isOlder = POSITION(m) < disk[n].seenAt[m]
  :: disk[m].lastRun == COPY && disk[n].seenRun[m] == FIRST -> isOlder = disk[m].copiedAt < disk[n].seenAt[m]
  :: disk[m].lastRun == FIRST && disk[n].seenRun[m] == COPY -> isOlder = true
  :: else -> isOlder = (disk[m].lastRun != REFILLED && (disk[n].replaced & BIT(m))) || !SUCCEEDS(m, disk[n].seenAt[m])
  fi;
  isOlder = isOlder && !((serving & BIT(m)) && RANK(disk[m].committed) >= disk[n].seenAt[m]);
#endif
#ifndef WITHOUT_LINEAGE
  isOlder = isOlder || !(STARTS_WITH(disk[n].committed, disk[m].committed) || STARTS_WITH(disk[m].committed, disk[n].committed))
#endif
}

inline connect(n, m) {
  judge(n, m); admits = !isOlder; judge(m, n); admits = admits && !isOlder
}

inline see(n, m) {
  if
  :: disk[m].lastRun == REFILLED && disk[n].seenRun[m] != REFILLED && disk[n].seenAt[m] > 0 -> disk[n].replaced = disk[n].replaced | BIT(m)
  :: else
  fi;
  disk[n].seenRun[m] = disk[m].lastRun; disk[n].seenAt[m] = POSITION(m);
#ifdef ONLY_COMMITTED
  disk[n].seenCommit[m] = LENGTH(disk[m].committed)
#endif
}

/* Node m takes the log of the leader n, as from a snapshot, which no comparison of entries precedes. */
inline install(n, m) {
  if
  :: STARTS_WITH(disk[n].log, disk[m].committed) -> disk[m].log = disk[n].log; disk[m].term = disk[n].term
  :: else ->
    /* Promise 1. A leader that has committed less sends entries instead, and the follower rejects those. */
    assert(LENGTH(disk[n].committed) <= LENGTH(disk[m].committed));
    admits = false
  fi
}

/* The leader n commits an entry with node m, which does not learn of that commit yet. */
inline commit(n, m, kind) {
  disk[n].log = APPENDED(disk[n].log, disk[n].term, kind);
  install(n, m);
  if
  :: admits ->
    isExcused = isExcused || (wrong & ~reached & (BIT(n) | BIT(m)));
    /* Promise 2 */
    assert(isExcused || STARTS_WITH(disk[n].log, acknowledged));
    acknowledged = (isExcused -> 0 : disk[n].log);
    if :: disk[n].committed > disk[m].committed -> disk[m].committed = disk[n].committed :: else fi;
    disk[n].committed = disk[n].log; serving = serving | BIT(n);
    see(n, m); see(m, n)
  :: else
  fi
}

inline copy(from, to) {
  disk[to].log = disk[from].log; disk[to].committed = disk[from].committed; disk[to].term = disk[from].term;
  disk[to].lastRun = COPY; disk[to].copiedAt = (from < 3 -> POSITION(from) : disk[from].copiedAt);
  disk[to].replaced = 0; disk[to].isOutdated = false;
  for (i : 0 .. 2) {
    disk[to].seenRun[i] = disk[from].seenRun[i]; disk[to].seenAt[i] = disk[from].seenAt[i];
    disk[to].seenCommit[i] = disk[from].seenCommit[i]
  }
  skip
}

#define BOTH_RUN (a != b && !disk[a].isOutdated && !disk[b].isOutdated)
#define MAY_APPEND (BOTH_RUN && ARE_QUORUM(a, b) && LENGTH(disk[a].log) < ENTRIES && disk[a].term >= disk[b].term)
/* Node b is intact, and has seen the member beyond the state of its copy. */
#define IS_WITNESS (!(wrong & BIT(b)) && disk[b].seenRun[a] != COPY && disk[b].seenAt[a] > disk[a].copiedAt)

/* One process for each pair of nodes. With a == b it has the steps of a single node. */
proctype pair(byte a, b) {
end:
  do
  /* Raft */
  :: d_step { MAY_APPEND && leader == NONE && disk[a].term < TERMS && RANK(disk[a].log) >= RANK(disk[b].log) ->
      connect(a, b);
      if :: admits -> leader = a; disk[a].term++; commit(a, b, 0) :: else fi }
  :: d_step { MAY_APPEND && leader == a -> connect(a, b); if :: admits -> commit(a, b, 0) :: else fi }
  :: d_step { MAY_APPEND && leader == a && VOTERS(disk[a].log) != NEW && (NEW & BIT(a)) && (NEW & BIT(b)) ->
      connect(a, b);
      if :: admits -> commit(a, b, CHANGE) :: else fi }
  /* A follower takes what the leader sends, even if the leader refuses its answers. */
  :: d_step { BOTH_RUN && leader == a && (serving & BIT(a)) && disk[a].term >= disk[b].term ->
      judge(b, a); admits = !isOlder;
      if :: admits -> install(a, b) :: else fi;
      if :: admits -> disk[b].committed = disk[a].committed; judge(a, b) :: else fi;
      if :: admits && !isOlder -> serving = serving | BIT(b); see(a, b); see(b, a) :: else fi }
  :: d_step { a == b && leader == a -> leader = NONE; serving = 0 }
  /* Without a leader, a failed election raises a term. */
  :: d_step { a == b && leader == NONE && !disk[a].isOutdated && disk[a].term < TERMS -> disk[a].term++ }

  /* Node a dials node b. It accepts a verdict unless it serves, or would refuse b itself. */
  :: d_step { BOTH_RUN && !(serving & BIT(a)) ->
      judge(a, b); admits = !isOlder; judge(b, a);
      disk[a].isOutdated = isOlder && admits;
      if :: !REHEARSAL && (wrong & BIT(a)) && IS_WITNESS -> reached = reached | BIT(a) :: else fi;
      /* Promise 3: only a rehearsal's folder refuses an intact disk. */
      assert(!isOlder || isExcused || (wrong & BIT(a)) || (REHEARSAL && (wrong & BIT(b)))) }
#ifdef WITHOUT_MEMORY
  :: d_step { a == b && disk[a].isOutdated && restores == RESTORES -> disk[a].isOutdated = false }
#endif

  /* The leader b fills an empty disk of node a. The third node has answered it, and may see the new disk later. */
  :: d_step { a != b && hasCopy && leader == b && refills < REFILLS && disk[a].lastRun != REFILLED && !(wrong & ~BIT(a)) &&
              !disk[3 - a - b].isOutdated && disk[3 - a - b].term <= disk[b].term ->
      refills++; wrong = 0; reached = 0; serving = serving | BIT(a);
      copy(b, a); disk[a].lastRun = REFILLED; disk[a].copiedAt = 0;
      for (i : 0 .. 2) { disk[a].seenRun[i] = FIRST; disk[a].seenAt[i] = 0; disk[a].seenCommit[i] = 0 }
      see(a, b); see(b, a) }
  :: d_step { a != b && (serving & BIT(a)) && (serving & BIT(b)) -> connect(a, b); if :: admits -> see(a, b); see(b, a) :: else fi }

  /* Folders are copied, rehearsed and restored. */
  :: d_step { a == 0 && b == 0 && !hasCopy ->
      hasCopy = true;
      for (j : 3 - RESTORES .. 2) { copy(j, 3 + j) }
      skip }
  :: d_step { a == b && REHEARSAL && restores == 0 && disk[3 + a].lastRun == COPY && disk[3 + a].term < TERMS &&
              LENGTH(disk[3 + a].log) < ENTRIES ->
      j = 3 + a; disk[j].term++; disk[j].log = APPENDED(disk[j].log, disk[j].term, REHEARSED); disk[j].committed = disk[j].log;
      for (i : 0 .. 2) { disk[j].seenRun[i] = COPY; disk[j].seenAt[i] = POSITION(j) }
      skip }
  :: d_step { a == b && leader != a && restores < RESTORES && disk[3 + a].lastRun == COPY && disk[a].lastRun != COPY ->
      restores++; copy(3 + a, a); wrong = wrong | BIT(a); serving = serving & ~BIT(a) }
  od
}

init {
  byte n;
  atomic {
    for (n : 0 .. 8) { disk[n / 3].term = 1; disk[n / 3].seenAt[n % 3] = 4; run pair(n / 3, n % 3) }
  }
}
