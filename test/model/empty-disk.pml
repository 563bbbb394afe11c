/*
 * The rules of docs/decisions/0005-repair.md together with one change of the voters by joint consensus, for Spin.
 *
 * Sets of nodes are bit masks. OLD and NEW are the voters before and after the change, and are equal for fixed members.
 * Node 0 leads term 1 at first. With FROM_JOINT it has already committed the joint configuration on all nodes. One disk at a
 * time, of the nodes in MORTAL, is wiped or damaged, LOSSES times in all.
 *
 * A message is one step of its receiver, at any time while the sender is still the candidate or leader that sent it. The sender
 * counts the answer in a later step, so a promise of a lost disk can count long after the loss. Any node may campaign, which
 * includes learners and removed nodes. Each WITHOUT_ flag removes one rule.
 */
#define ALL ((1 << NODES) - 1)
#define BIT(n) (1 << (n))
#define COUNT(s) (((s) & 1) + (((s) >> 1) & 1) + (((s) >> 2) & 1) + (((s) >> 3) & 1))
#define MAJORITY(s, voters) (2 * COUNT((s) & (voters)) > COUNT(voters))

/* A log is a number with four bits for each entry: its term and its kind. It has at most three entries. */
#define WRITE 0
#define JOINT 1
#define FINAL 2
#define ENTRY(l, i) (((l) >> (4 * ((i) - 1))) & 15)
#define TERM_AT(l, i) (ENTRY(l, i) >> 2)
#define LENGTH(l) ((l) == 0 -> 0 : ((l) < 16 -> 1 : ((l) < 256 -> 2 : 3)))
#define PREFIX(l, i) ((l) & ((1 << (4 * (i))) - 1))
#define STARTS_WITH(l, start) (PREFIX(l, LENGTH(start)) == (start))
#define HAS(l, kind) (((l) & 3) == kind || (((l) >> 4) & 3) == kind || (((l) >> 8) & 3) == kind)
#define CONFIG(l) (HAS(l, FINAL) -> FINAL : (HAS(l, JOINT) -> JOINT : WRITE))
/* A more up-to-date log has a higher rank. */
#define RANK(l) ((l) == 0 -> 0 : 4 * TERM_AT(l, LENGTH(l)) + LENGTH(l))

#define VOTERS(c) ((c) == WRITE -> OLD : ((c) == FINAL -> NEW : OLD | NEW))
#define MEMBERS(c) ((c) == FINAL -> NEW : ALL)
#define QUORUM(s, c) (((c) == FINAL || MAJORITY(s, OLD)) && ((c) == WRITE || MAJORITY(s, NEW)))
#define MEETS_EVERY_MAJORITY(s, c) (((c) == FINAL || !MAJORITY(~(s), OLD)) && ((c) == WRITE || !MAJORITY(~(s), NEW)))
#define LEAVING (OLD & ~NEW)

#define FOLLOWER 0
#define CANDIDATE 1
#define LEADER 2
byte term[NODES] = 1, role[NODES], votes[NODES], commit[NODES], match[NODES * NODES];
bool hasVoted[NODES] = true;
short log[NODES];

/* What an observer knows: the committed log, and the term in which its last entry was committed. */
short committed;
byte committedIn, losses;

/* The node with the lost disk, and what it has heard. */
#define WHOLE 0
#define SILENT 1
#define REPAIRING 2
byte disk, lost, repairFrom;
byte answered, unaware, highestTerm, bestRank, bestConfig;
byte leaderTerm, leaderRank, witnesses, witnessRank[NODES], witnessConfig[NODES];
byte confirming, confirmed;
#define IS(n, state) (disk == state && lost == (n))
#define HAS_LEADER_BOUND (leaderTerm > 0 && leaderTerm + 1 >= repairFrom)

hidden byte i, set, rank, config, allowed;

inline follow(n, newTerm) {
  if :: newTerm > term[n] -> term[n] = newTerm; hasVoted[n] = false :: else fi;
  role[n] = FOLLOWER; votes[n] = 0; commit[n] = 0;
  for (i : 0 .. NODES - 1) { match[n * NODES + i] = 0 };
  skip
}

inline forgetAnswers() {
  answered = 0; unaware = 0; highestTerm = 0; bestRank = 0; bestConfig = 0; confirming = 0; confirmed = 0
}

inline becomeWhole() {
  forgetAnswers();
  disk = WHOLE; lost = 0; repairFrom = 0; leaderTerm = 0; leaderRank = 0; witnesses = 0;
  for (i : 0 .. NODES - 1) { witnessRank[i] = 0; witnessConfig[i] = 0 };
  skip
}

/* Sets `allowed`: whether node n may support a candidate with log l. */
inline checkCover(n, l) {
  set = 0; rank = 0; config = WRITE;
  for (i : 0 .. NODES - 1) {
    if
    :: (witnesses & BIT(i)) && witnessRank[i] <= RANK(l) ->
      set = set | BIT(i);
      if :: witnessRank[i] > rank -> rank = witnessRank[i]; config = witnessConfig[i] :: else fi
    :: else
    fi
  }
  allowed = !IS(n, REPAIRING) || (HAS_LEADER_BOUND && RANK(l) >= leaderRank) || MEETS_EVERY_MAJORITY(set, config);
#ifdef WITHOUT_COVER
  allowed = true
#endif
}

inline append(n, kind) {
  log[n] = log[n] | ((4 * term[n] + kind) << (4 * LENGTH(log[n])))
}

#define MAY_APPEND (role[a] == LEADER && LENGTH(log[a]) < ENTRIES)
#ifdef WITHOUT_LEAVING
#define LEAVING_IS_SETTLED true
#else
#define LEAVING_IS_SETTLED (bestConfig != FINAL || !(unaware & NEW) || ((answered | BIT(a)) & LEAVING) == LEAVING)
#endif
#ifdef WITHOUT_REFUSAL
#define IS_REFUSED false
#else
#define IS_REFUSED (CONFIG(log[b]) == FINAL && (LEAVING & BIT(a)))
#endif
#ifdef WITHOUT_WITNESS_TERM
#define HAS_LEFT_OLD_TERMS true
#else
#define HAS_LEFT_OLD_TERMS (term[b] >= repairFrom)
#endif

/* One process for each pair of nodes. With a == b it has the steps of a single node. */
proctype pair(byte a, b) {
end:
  do
  /* Elections */
  :: d_step { a == b && term[a] < TERMS && !IS(a, SILENT) ->
      checkCover(a, log[a]);
      if :: allowed -> set = term[a] + 1; follow(a, set); role[a] = CANDIDATE; hasVoted[a] = true; votes[a] = BIT(a) :: else fi }
  :: d_step { a != b && role[a] == CANDIDATE && (VOTERS(CONFIG(log[a])) & BIT(b)) && !IS(b, SILENT) && !IS_REFUSED &&
              (term[a] > term[b] || (term[a] == term[b] && !hasVoted[b])) && RANK(log[a]) >= RANK(log[b]) ->
      checkCover(b, log[a]);
      if :: allowed -> follow(b, term[a]); hasVoted[b] = true; votes[a] = votes[a] | BIT(b) :: else fi }
  :: d_step { a == b && role[a] == CANDIDATE && QUORUM(votes[a], CONFIG(log[a])) ->
      for (i : 0 .. NODES - 1) { assert(role[i] != LEADER || term[i] != term[a]) }
      assert(committedIn >= term[a] || STARTS_WITH(log[a], committed));
      role[a] = LEADER; votes[a] = 0 }

  /* Replication, and the change of the voters */
  :: d_step { a == b && MAY_APPEND && (log[a] == 0 || ENTRY(log[a], LENGTH(log[a])) != 4 * term[a]) -> append(a, WRITE) }
  :: d_step { a == b && MAY_APPEND && OLD != NEW && CONFIG(log[a]) == WRITE -> append(a, JOINT) }
  :: d_step { a == b && MAY_APPEND && CONFIG(log[a]) == JOINT && HAS(PREFIX(log[a], commit[a]), JOINT) -> append(a, FINAL) }
  :: d_step { a != b && role[a] == LEADER && term[a] >= term[b] && !IS(b, SILENT) && log[a] != 0 ->
      follow(b, term[a]);
      rank = 1;
      do :: rank < LENGTH(log[a]) && ENTRY(log[a], rank) == ENTRY(log[b], rank) -> rank++ :: else -> break od;
      if :: ENTRY(log[a], rank) != ENTRY(log[b], rank) -> log[b] = PREFIX(log[a], rank) :: else fi;
      if :: rank > match[a * NODES + b] -> match[a * NODES + b] = rank :: else fi }
  :: d_step { a == b && role[a] == LEADER && commit[a] < LENGTH(log[a]) ->
      for (rank : 1 .. LENGTH(log[a])) {
        set = BIT(a);
        for (i : 0 .. NODES - 1) { if :: match[a * NODES + i] >= rank -> set = set | BIT(i) :: else fi }
        if :: rank > commit[a] && TERM_AT(log[a], rank) == term[a] && QUORUM(set, CONFIG(log[a])) -> commit[a] = rank :: else fi
      }
      assert(STARTS_WITH(committed, PREFIX(log[a], commit[a])) || STARTS_WITH(log[a], committed));
      for (i : 0 .. NODES - 1) { assert(role[i] != LEADER || term[i] < term[a] || STARTS_WITH(log[i], PREFIX(log[a], commit[a]))) }
      if :: commit[a] > LENGTH(committed) -> committed = PREFIX(log[a], commit[a]); committedIn = term[a] :: else fi }

  /* A disk is lost, or its log is damaged. */
  :: d_step { a == b && disk == WHOLE && losses < LOSSES && (MORTAL & BIT(a)) ->
      losses++; follow(a, 0); term[a] = 0; hasVoted[a] = false; log[a] = 0; disk = SILENT; lost = a }
  :: d_step { a == b && disk == WHOLE && losses < LOSSES && (MORTAL & BIT(a)) && term[a] < TERMS && log[a] != 0 ->
      losses++; set = term[a] + 1; follow(a, set); log[a] = 0; disk = REPAIRING; lost = a; repairFrom = term[a] }

  /* The empty node a asks b. It continues when all have answered that may count a promise of its former disk. */
  :: d_step { a != b && IS(a, SILENT) && !(answered & BIT(b)) ->
      answered = answered | BIT(b);
      if :: CONFIG(log[b]) != FINAL -> unaware = unaware | BIT(b) :: else fi;
      if :: term[b] > highestTerm -> highestTerm = term[b] :: else fi;
      if :: RANK(log[b]) > bestRank -> bestRank = RANK(log[b]); bestConfig = CONFIG(log[b]) :: else fi }
  :: d_step { a == b && IS(a, SILENT) && (VOTERS(bestConfig) & BIT(a)) &&
              ((answered | BIT(a)) & MEMBERS(bestConfig)) == MEMBERS(bestConfig) && LEAVING_IS_SETTLED ->
      term[a] = highestTerm; hasVoted[a] = true; repairFrom = highestTerm + 1; disk = REPAIRING; forgetAnswers() }

  /* It hears a leader or a witness, and moves the others to the term of its repair. */
  :: d_step { a != b && disk != WHOLE && lost == a && role[b] == LEADER && term[b] > leaderTerm ->
      leaderTerm = term[b]; leaderRank = RANK(log[b]) }
  :: d_step { a != b && IS(a, REPAIRING) && !(witnesses & BIT(b)) && HAS_LEFT_OLD_TERMS ->
      witnesses = witnesses | BIT(b); witnessRank[b] = RANK(log[b]); witnessConfig[b] = CONFIG(log[b]) }
  :: d_step { IS(a, REPAIRING) && term[b] < repairFrom && repairFrom <= TERMS -> follow(b, repairFrom) }

  /* Its log is whole when the committed part reaches a leader's last index, or the term of the repair. */
  :: d_step { a == b && IS(a, REPAIRING) ->
      rank = 0;
      do :: rank < LENGTH(committed) && ENTRY(log[a], rank + 1) == ENTRY(committed, rank + 1) -> rank++ :: else -> break od;
      if
      :: (HAS_LEADER_BOUND && rank >= leaderRank % 4) || (rank > 0 && TERM_AT(log[a], rank) >= repairFrom) -> becomeWhole()
      :: else
      fi }

  /* A leader confirms to an empty learner that it never had a vote, after a read round that began after the question. */
  :: d_step { a != b && IS(a, SILENT) && !(OLD & BIT(a)) && role[b] == LEADER && confirming == 0 ->
      confirming = term[b]; confirmed = BIT(b) }
  :: d_step { a != b && IS(a, SILENT) && confirming > 0 && term[b] == confirming -> confirmed = confirmed | BIT(b) }
  :: d_step { a != b && IS(a, SILENT) && role[b] == LEADER && term[b] == confirming && CONFIG(log[b]) == WRITE &&
              QUORUM(confirmed, WRITE) -> becomeWhole() }
  od
}

init {
  byte n;
  atomic {
    role[0] = LEADER;
#ifdef FROM_JOINT
    for (n : 0 .. NODES - 1) { log[n] = 4 + JOINT; match[n] = 1 }
    committed = log[0]; committedIn = 1; commit[0] = 1;
#endif
    for (n : 0 .. NODES * NODES - 1) { run pair(n / NODES, n % NODES) }
  }
}
