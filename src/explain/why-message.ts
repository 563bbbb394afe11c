/**
 * Puts traced messages into words. The verdict comes from the receiver's Raft core; this file
 * decides nothing.
 */
import { formatCountWithNoun } from '../base/text/wording.ts';
import type { MessageRow, TraceRow } from '../cluster/trace/message-log.ts';
import type { MessageVerdict } from '../protocol/raft/verdict.ts';
import type {
  DropReason,
  MessageKind,
  ReceivedRecord,
  TracedMessage,
} from '../protocol/status/trace.ts';

export type OutcomeTone = 'good' | 'bad' | 'plain';

interface Context {
  readonly from: string;
  readonly to: string;
  readonly fields: TracedMessage['fields'];
  readonly receiver: ReceivedRecord['receiver'];
  /** `vote` or `pre-vote`. */
  readonly vote: string;
}

type Wording = readonly [word: string, tone: OutcomeTone, why: (context: Context) => string];

const entry = (index: unknown, term: unknown): string => `${index}/T${term}`;
const receiverLast = ({ receiver }: Context): string =>
  entry(receiver.lastIndex, receiver.lastTerm);
const candidateLast = ({ fields }: Context): string =>
  entry(fields['lastLogIndex'], fields['lastLogTerm']);
const previous = ({ fields }: Context): string =>
  entry(fields['prevLogIndex'], fields['prevLogTerm']);

const VERDICTS: Readonly<Record<MessageVerdict, Wording>> = {
  accepted: ['accepted', 'plain', (c) => `${c.to} accepts it.`],
  malformed: ['ignored', 'bad', (c) => `${c.to} ignores it: no correct peer sends such a message.`],
  'empty-disk': [
    'ignored',
    'bad',
    (c) => `${c.to} ignores it: its disk is empty, and it does not participate yet.`,
  ],
  'older-term': [
    'rejected: old term',
    'bad',
    (c) => `${c.to} rejects it: it is in term ${c.receiver.term}, which is newer (§5.1).`,
  ],
  'other-role': [
    'ignored',
    'plain',
    (c) => `${c.to} ignores it: it does not expect this message in its current role.`,
  ],
  granted: [
    'granted',
    'good',
    (c) =>
      `${c.to} grants its ${c.vote}: it has not voted for another node, and the log of ${c.from} (${candidateLast(c)}) is not behind its own (${receiverLast(c)}).`,
  ],
  'rival-members': [
    'ignored',
    'bad',
    (c) => `${c.to} gives no answer: nodes with another member list may elect another leader.`,
  ],
  'leader-is-alive': [
    'refused: hears a leader',
    'bad',
    (c) => `${c.to} refuses: it has heard from a leader within the election timeout.`,
  ],
  'lease-may-hold': [
    'refused: bound by a lease',
    'bad',
    (c) => `${c.to} refuses: a leader's lease may still depend on its vote.`,
  ],
  'already-voted': [
    'refused: has voted',
    'bad',
    ({ to, receiver: { term, votedFor } }) =>
      `${to} refuses: in term ${term} it has ${votedFor === null ? 'accepted a leader' : `voted for ${votedFor}`} (§5.2).`,
  ],
  repairing: [
    'refused: lost its data',
    'bad',
    (c) => `${c.to} refuses: it has lost data, and has no vote until that is repaired.`,
  ],
  'log-behind': [
    'refused: has a newer log',
    'bad',
    (c) =>
      `${c.to} refuses: the log of ${c.from} (${candidateLast(c)}) is behind its own (${receiverLast(c)}) (§5.4.1).`,
  ],
  'storage-stalled': [
    'refused: disk is stuck',
    'bad',
    (c) => `${c.to} refuses: its disk does not answer, so it cannot store a vote.`,
  ],
  counted: [
    'vote counted',
    'plain',
    (c) => `${c.to} counts the answer. The ${c.vote} is not decided yet.`,
  ],
  'not-counted': [
    'not counted',
    'plain',
    (c) => `${c.to} does not count it: it is a repeat, or belongs to another round.`,
  ],
  won: ['majority', 'good', (c) => `With this answer ${c.to} has the ${c.vote}s of a majority.`],
  lost: [
    'election lost',
    'bad',
    (c) => `With this answer ${c.to} cannot reach a majority, and gives up.`,
  ],
  'other-leader': [
    'ignored',
    'bad',
    (c) => `${c.to} ignores it: it knows another leader of this term.`,
  ],
  'contradicts-committed': [
    'ignored',
    'bad',
    (c) => `${c.to} stops serving: it contradicts committed entries.`,
  ],
  'log-mismatch': [
    'rejected: logs differ',
    'bad',
    (c) =>
      `${c.to} rejects it: its log has no entry ${previous(c)}; it ends at ${receiverLast(c)} (§5.3).`,
  ],
  'log-matches': [
    'matches',
    'plain',
    (c) => `${c.to} accepts it: its log has entry ${previous(c)}. Nothing is new.`,
  ],
  appended: [
    'appended',
    'good',
    (c) =>
      `${c.to} appends the new entries, because its log has the one before them, ${previous(c)}.`,
  ],
  replaced: [
    'replaced',
    'good',
    (c) =>
      `${c.to} deletes its conflicting entries up to ${receiverLast(c)}, and appends those of ${c.from} (§5.3).`,
  ],
  'has-snapshot': [
    'not needed',
    'plain',
    (c) => `${c.to} already has all entries of this snapshot.`,
  ],
  'not-a-member': ['ignored', 'bad', (c) => `${c.to} ignores it: ${c.from} is not a member.`],
  'backs-up': [
    'backs up',
    'plain',
    ({ to, from, fields }) =>
      `${to} looks for a common entry with ${from}, at or before ${entry(fields['hintIndex'], fields['hintTerm'])} (§5.3).`,
  ],
  outdated: ['ignored', 'plain', (c) => `${c.to} ignores the index: it is outside of its log.`],
  matched: [
    'noted',
    'plain',
    (c) =>
      `${c.to} notes that ${c.from} has its log up to ${c.fields['matchIndex']}. This reply commits nothing; the leader's own disk or another reply may.`,
  ],
  'older-entry': [
    'no commit',
    'bad',
    (c) =>
      `A majority has the entries, but ${c.to} commits nothing: they are from an older term (§5.4.2, figure 8).`,
  ],
  committed: [
    'commits',
    'good',
    (c) => `${c.to} commits: with ${c.from}, a majority has an entry of its own term (§5.3).`,
  ],
  'cannot-lead': [
    'ignored',
    'bad',
    (c) => `${c.to} ignores it: it cannot lead now, or ${c.from} is not its leader.`,
  ],
};

const DROPS: Readonly<Record<DropReason, string>> = {
  'link-fault': 'a fault on the link lost it',
  'no-connection': 'the receiver is down, or the connection to it is closed or congested',
  'sender-down': 'the sender stopped before the message left',
  'by-user': 'you dropped it',
};

const NAMES: Readonly<Partial<Record<MessageKind, string>>> = {
  'pre-vote': 'RequestVote (pre-vote)',
  'pre-vote-reply': 'RequestVote result (pre-vote)',
  vote: 'RequestVote',
  'vote-reply': 'RequestVote result',
  append: 'AppendEntries',
  heartbeat: 'AppendEntries (heartbeat)',
  'append-reply': 'AppendEntries result',
  snapshot: 'InstallSnapshot',
  'snapshot-reply': 'InstallSnapshot result',
  'timeout-now': 'TimeoutNow',
};

/** Words from a later release are not in the tables. */
function lookUp<T>(table: Readonly<Partial<Record<string, T>>>, word: string): T | undefined {
  return Object.hasOwn(table, word) ? table[word] : undefined;
}

export const rpcNameOf = ({ kind }: TracedMessage): string => lookUp(NAMES, kind) ?? kind;

const LOG_VERDICTS: readonly string[] = [
  'appended',
  'replaced',
  'older-entry',
  'committed',
] satisfies MessageVerdict[];

/**
 * Whether a message with this verdict changed a log, or decided whether its entries are committed.
 */
export const changesLog = (verdict: string): boolean => LOG_VERDICTS.includes(verdict);

export function outcomeOf({ end }: Pick<MessageRow, 'end'>): {
  readonly word: string;
  readonly tone: OutcomeTone;
} {
  if (end === null) return { word: 'sent', tone: 'plain' };
  if (end.type === 'dropped') return { word: 'dropped', tone: 'bad' };
  if (end.verdict === 'counted' && end.message.fields['voteGranted'] === false) {
    return { word: 'refusal noted', tone: 'plain' };
  }
  const [word, tone] = lookUp(VERDICTS, end.verdict) ?? [end.verdict, 'plain'];
  return { word, tone };
}

export function explainOutcome({
  end,
  message: { from, to, kind, fields },
}: Pick<MessageRow, 'end' | 'message'>): string {
  if (end === null) {
    return `${to} has not reported it: it is in flight, was lost, or was not traced there.`;
  }
  if (end.type === 'dropped') return `Dropped: ${lookUp(DROPS, end.reason) ?? end.reason}.`;

  const context = {
    from,
    to,
    fields,
    receiver: end.receiver,
    vote: kind.startsWith('pre-') ? 'pre-vote' : 'vote',
  };

  return lookUp(VERDICTS, end.verdict)?.[2](context) ?? `${to} reports: ${end.verdict}.`;
}

/**
 * Explains an answer that reports a lower index than an earlier one, as in 13, 12, 13. Null for any
 * other message.
 */
export function explainLowerAnswer(row: MessageRow, rows: readonly TraceRow[]): string | null {
  const { kind, from, to, fields } = row.message;
  if (kind !== 'append-reply' || fields['matchIndex'] === null) return null;
  const highest = findHighestConfirmed(row, rows);
  // The hint is the end of the follower's log. If that is lower too, the answer was delayed or the
  // disk was lost.
  if (Number(fields['matchIndex']) >= highest || Number(fields['hintIndex']) < highest) return null;
  return [
    `${from} has already confirmed ${highest} and still has it, so this ${fields['matchIndex']} is harmless: ${to} keeps the highest index.`,
    'A follower confirms an entry as soon as its disk has it. If a heartbeat is already waiting, it answers that with the index from before the disk write.',
    'A late or repeated message can have the same effect.',
  ].join(' ');
}

/** The highest index that the same follower has confirmed in the same term, before this answer. */
function findHighestConfirmed({ id, message }: MessageRow, rows: readonly TraceRow[]): number {
  let highest = 0;
  for (const row of rows) {
    if (row.id === id) break;
    if (row.type !== 'message' || row.end?.type === 'dropped') continue;
    const { from, fields } = row.message;
    if (from === message.from && fields['term'] === message.fields['term']) {
      highest = Math.max(highest, Number(fields['matchIndex'] ?? 0));
    }
  }
  return highest;
}

/**
 * A message with its main fields, the longest form first. All but the last have the paper's names:
 * `RequestVote T3 last 7/T2`.
 */
export function summarizeMessage(message: TracedMessage): readonly string[] {
  const { kind, fields } = message;
  const term = `T${fields['term']}`;
  const short = mainFields(kind, fields);
  const name = lookUp(SHORT_NAMES, kind) ?? rpcNameOf(message);
  return [
    `${name} ${term}: ${describeFields(kind, fields) ?? short}`.replace(/: $/, ''),
    `${name} ${term} ${short}`.trimEnd(),
    `${kind} ${term} ${short}`.trimEnd(),
  ];
}

const SHORT_NAMES: Readonly<Partial<Record<MessageKind, string>>> = {
  'pre-vote': 'PreVote',
  'pre-vote-reply': 'PreVote result',
  heartbeat: 'heartbeat',
};

/** Null if the short form is clear enough. */
function describeFields(kind: string, fields: TracedMessage['fields']): string | null {
  const place = (index: string, term: string): string =>
    `index ${fields[index]} (term ${fields[term]})`;
  if (kind.endsWith('vote')) return `log ends at ${place('lastLogIndex', 'lastLogTerm')}`;
  if (kind === 'append-reply') {
    return fields['matchIndex'] === null ? 'no' : `has all up to index ${fields['matchIndex']}`;
  }
  if (kind !== 'append') return null;
  return `${formatCountWithNoun(Number(fields['entries']), 'entry', 'entries')} after ${place('prevLogIndex', 'prevLogTerm')}`;
}

function mainFields(kind: string, fields: TracedMessage['fields']): string {
  switch (kind) {
    case 'pre-vote':
    case 'vote':
      return `last ${entry(fields['lastLogIndex'], fields['lastLogTerm'])}`;
    case 'pre-vote-reply':
    case 'vote-reply':
      return fields['voteGranted'] === true ? 'yes' : 'no';
    case 'append':
      return `+${fields['entries']} after ${entry(fields['prevLogIndex'], fields['prevLogTerm'])}`;
    case 'heartbeat':
      return `commit ${fields['leaderCommit']}`;
    case 'append-reply':
      return fields['matchIndex'] === null ? 'no' : `has ${fields['matchIndex']}`;
    case 'snapshot':
      return `to ${fields['lastIncludedIndex']}, byte ${fields['offset']}`;
    case 'snapshot-reply':
      return `byte ${fields['nextOffset']}`;
    default:
      return '';
  }
}

/** All fields, including the ones in figure 2 that are not sent because they can be derived. */
export function listMessageFields({
  kind,
  from,
  fields,
}: TracedMessage): readonly (readonly [name: string, value: string])[] {
  const { term, ...others } = fields;
  const leader = /^(?:append|heartbeat|snapshot)$/.test(kind) ? { leaderId: from } : {};
  const sender = kind.endsWith('vote') ? { candidateId: from } : leader;
  const success = kind === 'append-reply' ? { success: fields['matchIndex'] !== null } : {};
  return Object.entries({ term, ...sender, ...success, ...others }).map(([name, value]) => [
    name,
    String(value ?? 'none'),
  ]);
}
