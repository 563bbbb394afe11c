/**
 * The terms of Raft, for `why TERM`. Sections refer to the extended paper by Ongaro and Ousterhout.
 */
import { suggestSimilarWords } from '../base/text/suggest.ts';

/**
 * Names with `|` between them, the usual one first; two sentences; the lesson or scenario that
 * shows it; further advice.
 */
type Term = readonly [
  names: string,
  text: string,
  demo: `${'lesson' | 'scenario'} ${string}`,
  advice?: string,
];

export const GLOSSARY: readonly Term[] = [
  [
    'leader election|electing|request vote|requestvote|vote|votes|voting|领导者选举|选举',
    'A follower that hears no leader for an election timeout raises its term and asks all voters for their votes (RequestVote). Each voter grants one vote per term, and the candidate with a majority leads (§5.2).',
    'lesson first-election',
  ],
  [
    'term|terms|current term|logical clock',
    'A term is a numbered period that begins with an election and has at most one leader. A node that sees a higher term adopts it and becomes a follower, and messages of lower terms are rejected (§5.1).',
    'lesson first-election',
  ],
  [
    'follower',
    'A follower only responds: it stores the entries of the leader and answers vote requests. If it hears no leader for an election timeout, it becomes a candidate (§5.1).',
    'lesson first-election',
  ],
  [
    'candidate',
    'A candidate has raised its term, voted for itself and asked the others for their votes. It wins with a majority, follows a leader of at least its term, or times out and tries again (§5.2).',
    'lesson split-vote',
  ],
  [
    'strong leader',
    'Only the leader accepts writes, and entries flow only from the leader to the followers. This keeps replication simple, and makes an election necessary whenever the leader fails (§5).',
    'scenario leader-killed',
  ],
  [
    'heartbeat',
    'A heartbeat is an AppendEntries request without entries, which the leader sends at a fixed interval. It resets the election timer of each follower and carries the commit index (§5.2).',
    'lesson first-election',
  ],
  [
    'election timeout|timeout|timing|broadcast time',
    'A follower starts an election when it has heard no leader for this time. It must be much longer than a round trip and much shorter than the time between failures (§5.6).',
    'lesson first-election',
  ],
  [
    'random timeouts|randomized timeouts|randomised timeouts|random election timeouts|randomized election timeouts|randomised election timeouts',
    'Each node draws its election timeout at random, again for each election. So one node usually times out first, and wins before another becomes a candidate (§5.2).',
    'lesson split-vote',
  ],
  [
    'split vote',
    'Several candidates of one term share the votes, and none gets a majority. They time out after different random times and try again in a higher term (§5.2).',
    'lesson split-vote',
  ],
  [
    'quorum|majority',
    'A quorum is more than half of the voters, and every election and every commit needs one. Any two quorums share a node, so each decision is known to the next (§5.2).',
    'scenario majority-minority',
  ],
  [
    'split brain|two leaders|partition|network partition',
    'After a partition, an old leader may still consider itself leader beside a new one. It cannot commit without a majority, so only one side accepts writes (§5.2).',
    'lesson minority-write',
  ],
  [
    'election safety',
    'At most one leader is elected in a term. Each voter votes once per term, and any two majorities share a voter (§5.2).',
    'lesson split-vote',
  ],
  [
    'election restriction|up to date',
    'A voter refuses a candidate whose log is less up to date: its last term is lower, or equal with a shorter log. Every majority has a node with all committed entries, so only a candidate with all of them can win (§5.4.1).',
    'scenario log-behind',
  ],
  [
    'pre-vote|pre-candidate|disruptive servers',
    'Before a node raises its term, it asks whether a majority would vote for it. Nodes that hear a leader refuse, so a node that was cut off cannot depose the leader when it returns (Raft dissertation §9.6).',
    'scenario pre-vote',
  ],
  [
    'check quorum|step down',
    'A leader that has not heard a majority for an election timeout steps down. Its clients then look for another leader instead of waiting (Raft dissertation §6.2).',
    'scenario isolated-leader',
  ],
  [
    'leadership transfer|leader transfer|timeout now|transfer',
    'The leader stops accepting writes, brings a follower up to date and tells it to start an election at once (TimeoutNow). The cluster changes its leader without waiting for an election timeout (Raft dissertation §3.10).',
    'scenario transfer',
  ],
  [
    'log replication|replication|log|log entry|entry|replicated log|日志复制|复制',
    'The leader appends each write to its log as an entry with an index and a term, and sends it to all followers. It answers the client once the entry is committed and applied (§5.3).',
    'lesson minority-write',
    'To follow a real write, type put x 1 in the console, and then press J.',
  ],
  [
    'AppendEntries|consistency check|prev log index|prev log term|append',
    'The leader sends new entries together with the index and term of the entry before them. A follower accepts them only if it has that entry, and deletes its own entries that conflict with them (§5.3).',
    'scenario figure-7',
  ],
  [
    'log matching',
    'If two logs have an entry with the same index and term, they are identical up to that entry. A leader creates one entry per index, and AppendEntries checks the preceding entry (§5.3).',
    'scenario figure-7',
  ],
  [
    'log conflict|log repair|conflict|conflicting entries|truncation|figure 7|log inconsistencies',
    'A follower may have entries of an old term that never reached a majority. The leader finds the last entry on which both logs agree, and the follower replaces everything after it (§5.3).',
    'scenario figure-7',
  ],
  [
    'nextIndex',
    "For each follower, the leader keeps the index of the next entry to send. It starts after the leader's last entry, and goes back after each rejection until the logs match (§5.3).",
    'scenario figure-7',
  ],
  [
    'matchIndex',
    'For each follower, the leader keeps the highest index that the follower is known to have stored. An entry of the current term is committed once the matchIndex of a majority has reached it (§5.3).',
    'scenario slow-follower',
  ],
  [
    'commit index|commit|committed|commitment|leader commit',
    'An entry is committed once the leader of its term has stored it on a majority, and all earlier entries are committed with it. The commit index is the highest such entry that a node knows of (§5.3).',
    'lesson minority-write',
  ],
  [
    'lastApplied|applied index|apply|applied',
    'Each node applies committed entries to its state machine in the order of their indexes. lastApplied is the last of them, and never exceeds the commit index (§5.3).',
    'scenario catch-up',
  ],
  [
    'figure 8|previous term|entries from previous terms|committing entries from previous terms|commit rule',
    'An entry of an older term can be overwritten even after a majority has stored it. So a leader counts replicas only for entries of its own term, and older ones commit with those (§5.4.2).',
    'lesson figure-8',
  ],
  [
    'no-op entry|no-op',
    'A new leader first appends an empty entry of its own term. Once that is committed, the leader knows that all earlier entries are committed, and can serve reads (§8).',
    'scenario read-after-election',
  ],
  [
    'leader append-only|append-only',
    'A leader never overwrites or deletes entries of its own log. Only followers delete entries, where they conflict with those of the leader (§5.3).',
    'scenario figure-7',
  ],
  [
    'leader completeness',
    'A committed entry is in the log of every leader of a later term. The election restriction ensures this, so a new leader never has to fetch entries (§5.4).',
    'scenario figure-8-safe',
  ],
  [
    'state machine safety|safety',
    'If one node has applied an entry at an index, no node ever applies another entry at that index. This follows from log matching and leader completeness (§5.4.3).',
    'lesson figure-8',
  ],
  [
    'replicated state machine|state machine|consensus|raft',
    'Nodes that apply the same commands in the same order reach the same state. Raft makes them agree on that order as long as a majority works (§2).',
    'scenario leader-killed',
  ],
  [
    'persistent state|what is persisted|persisted|persistence|voted for|stable storage|durability|crash recovery',
    "A node stores its term, its vote and its log on disk before it answers a request. The commit index and the leader's nextIndex and matchIndex may be lost in a crash, since they are learned again (figure 2).",
    'scenario power-loss',
  ],
  [
    'snapshot|snapshotting',
    'A snapshot holds the state machine as of one index, with the term of that entry and the members. Each node takes its own, and it replaces the log up to that index (§7).',
    'scenario snapshot-install',
  ],
  [
    'log compaction|compaction',
    'A node deletes the entries that its snapshot covers, so that its log does not grow without bound. The command compact is something else: it deletes old versions of keys (§7).',
    'scenario snapshot-power-loss',
  ],
  [
    'InstallSnapshot',
    'If a follower needs entries that the leader has compacted, the leader sends its snapshot in chunks. The follower replaces its state with it and continues from its index (§7).',
    'scenario snapshot-install',
  ],
  [
    'joint consensus|joint configuration|membership change|member change|configuration change|membership|configuration|cluster membership changes',
    'While the voters change, elections and commits need majorities of both the old and the new configuration. So the two can never decide separately, whichever of them a node knows (§6).',
    'lesson joint-consensus',
  ],
  [
    'learner|non-voting member|non-voter',
    'A learner receives the log, but does not vote and does not count for a majority. A new node joins as one, so that commits do not wait while it catches up (§6).',
    'scenario members-replaced',
  ],
  [
    'linearizability|linearizable',
    'Each operation appears to take effect once, at one moment between its call and its response. A read therefore sees every write that was acknowledged before it began (§8).',
    'lesson stale-read',
  ],
  [
    'ReadIndex|read-only queries|read-only operations|reads',
    'For a read, the leader notes its commit index and confirms with a majority that it still leads. It answers once it has applied that index, without writing to the log (§8).',
    'lesson stale-read',
  ],
  [
    'lease read|leader lease',
    'After a majority has answered its heartbeat, the leader serves reads without asking again for less than an election timeout. This saves a round trip, but is safe only if clocks run at nearly the same rate (§8).',
    'scenario clock-rate',
  ],
  [
    'stale read',
    "A stale read is answered from one node's own state, without a majority. It works in a minority, and may miss acknowledged writes (§8).",
    'lesson stale-read',
  ],
  [
    'client session|session|exactly once|serial number|duplicate requests|client interaction',
    'A client numbers its writes, and the state machine remembers the response to each number. A retry gets the stored response instead of being applied twice (§8).',
    'scenario exactly-once',
  ],
  [
    'availability|liveness|fault tolerance',
    'The cluster makes progress while a majority of the voters runs and can communicate. Safety never depends on timing, but availability does (§5.6).',
    'lesson cap',
  ],
  [
    'RPC|remote procedure call|JSON-RPC|远程过程调用',
    'A remote procedure call looks like a local call, but travels as a message: clients send JSON-RPC, and nodes send each other RequestVote and AppendEntries (§5.1). If its reply is lost, the caller cannot know whether it has run (§8).',
    'lesson rpc',
    'To see the calls between the nodes, press m in the console.',
  ],
];

const LISTS = ['topic', 'glossary'];

/**
 * Ignores case, spaces, hyphens, plurals and the words around a question:
 * `What is the Log Matching property?`.
 */
function normalize(text: string): string {
  const words = text.toLowerCase().split(/[^\p{L}\p{N}]+/u);
  const keywords = words.filter(
    (word) => !['', 'what', 'is', 'are', 'a', 'an', 'the', 'property'].includes(word),
  );
  // `AppendEntries RPC` asks about AppendEntries.
  return keywords
    .filter((word) => word !== 'rpc' || keywords.length === 1)
    .map((word) => word.replace(/s$/, ''))
    .join('')
    .replace(/s$/, '');
}

const nameOf = ([names]: Term): string => names.split('|')[0] ?? '';

/** Explains a term, or lists all for `topics`; null if `question` is neither. */
export function explainTerm(question: string): readonly string[] | null {
  const wanted = normalize(question);
  if (LISTS.includes(wanted)) {
    return [`why explains these terms: ${GLOSSARY.map(nameOf).join(', ')}.`];
  }
  const term = GLOSSARY.find(([names]) =>
    names.split('|').some((name) => normalize(name) === wanted),
  );
  if (term === undefined) return null;
  const [, text, demo, advice] = term;
  const language = /\p{sc=Han}/u.test(question) ? ' --lang zh' : '';
  const command = demo.replace(/^lesson (.*)/, `learn $1${language}`);
  return [text, `To see it: raftkv-tui ${command}`, ...(advice === undefined ? [] : [advice])];
}

export function suggestTerm(question: string): string {
  const [near] = suggestSimilarWords(question, GLOSSARY.map(nameOf), 1);
  return near === undefined ? 'why topics lists the terms of Raft' : `did you mean ${near}?`;
}
