/**
 * Joins the trace records of all nodes into one list of messages. Messages carry no number on the
 * wire, so the records of the sender and the receiver are paired by content.
 */

import type { NodeId } from '../../base/brand.ts';
import type {
  DroppedRecord,
  ReceivedRecord,
  RoleRecord,
  SentRecord,
  TracedMessage,
  TraceRecord,
} from '../../protocol/status/trace.ts';
import { addReasonFacts } from '../status/add-reason-facts.ts';

export interface MessageRow {
  readonly type: 'message';
  readonly id: number;
  /** When the message ended; without an end, when it was sent. */
  readonly time: number;
  readonly message: TracedMessage;
  readonly sent: SentRecord | null;
  readonly end: ReceivedRecord | DroppedRecord | null;
  /** A heartbeat, its reply or another routine message that changed nothing. */
  readonly isRoutine: boolean;
}

/** In virtual time: what the user did, or an answer to a request. */
export interface NoteRow {
  readonly type: 'note';
  readonly id: number;
  readonly time: number;
  readonly text: string;
}

export type TraceRow = MessageRow | NoteRow | (RoleRecord & { readonly id: number });

export interface MessageTrace {
  /** Sorted by time. */
  readonly rows: readonly TraceRow[];
  /** Number of messages that sampling left out. */
  readonly omitted: number;
  /** Why a node gives no trace, as the end of a sentence. */
  readonly problems: ReadonlyMap<NodeId, string>;
}

export const EMPTY_MESSAGE_TRACE: MessageTrace = { rows: [], omitted: 0, problems: new Map() };

/**
 * Each class has its own bound, so that heartbeats do not evict appends, nor appends or pre-votes
 * an election.
 */
export const MAX_ROWS = { routine: 1_000, other: 3_000, preVote: 1_000, election: 2_000 } as const;
const EVICT_EVERY = 500;
/** Equal records further apart than this are different messages. */
const PAIR_MS = 10_000;
const ROUTINE_KINDS = new Set(['heartbeat', 'lease-promise', 'state-hash', 'hello']);
const QUIET_VERDICTS = new Set(['log-matches', 'matched', 'accepted']);

type MessageRecord = Exclude<TraceRecord, RoleRecord>;

export class MessageLog {
  #rows: TraceRow[] = [];
  /** Rows that lack one of their two records, by content. */
  readonly #open = new Map<string | number, readonly MessageRow[]>();
  /**
   * For each end of a link, the index that its last append reply matched. A reply that repeats it
   * is routine.
   */
  readonly #matched = new Map<string, unknown>();
  readonly #problems = new Map<NodeId, string>();
  #nextId = 0;
  #omitted = 0;
  /** Messages that only the receiver recorded. Their sender counts them as left out. */
  #receivedOnly = 0;
  #trace: MessageTrace | null = null;

  get trace(): MessageTrace {
    const omitted = Math.max(0, this.#omitted - this.#receivedOnly);
    this.#trace ??= { rows: [...this.#rows], omitted, problems: new Map(this.#problems) };
    return this.#trace;
  }

  copy(): MessageLog {
    const log = new MessageLog();
    log.#rows = [...this.#rows];
    for (const [key, rows] of this.#open) log.#open.set(key, rows);
    for (const [name, index] of this.#matched) log.#matched.set(name, index);
    for (const [node, problem] of this.#problems) log.#problems.set(node, problem);
    log.#nextId = this.#nextId;
    log.#omitted = this.#omitted;
    log.#receivedOnly = this.#receivedOnly;
    return log;
  }

  /** Returns the record's row. The records of one node must come in their order. */
  add(record: TraceRecord): TraceRow {
    this.#trace = null;
    const row =
      record.type === 'role'
        ? { ...addReasonFacts(record), id: this.#nextId++ }
        : this.#pair(record);
    let at = this.#rows.length;
    while (at > 0 && (this.#rows[at - 1]?.time ?? 0) > row.time) at -= 1;
    this.#rows.splice(at, 0, row);
    if (row.id === this.#nextId - 1 && row.id % EVICT_EVERY === 0) this.#evict();
    return row;
  }

  /** Returns a function that takes the note back. */
  note(time: number, text: string): () => void {
    const row: NoteRow = { type: 'note', id: this.#nextId++, time, text };
    this.#rows.push(row);
    this.#trace = null;
    return () => {
      this.#rows = this.#rows.filter((each) => each !== row);
      this.#nextId -= Number(row.id === this.#nextId - 1);
      this.#trace = null;
    };
  }

  /** Forgets the rows. Messages that are on their way get a row when they end. */
  clear(): void {
    this.#rows = [];
    this.#open.clear();
    this.#trace = null;
  }

  omit(count: number): void {
    this.#trace = null;
    this.#omitted += count;
  }

  setProblem(node: NodeId, problem: string | null): void {
    this.#trace = null;
    if (problem === null) this.#problems.delete(node);
    else this.#problems.set(node, problem);
  }

  #pair(record: MessageRecord): MessageRow {
    const { message } = record;
    const key = keyOf(message);
    const isRoutine = this.#isRoutine(record);
    const half = this.#takeOpen(key, record);
    const sent = record.type === 'sent' ? record : (half?.sent ?? null);
    const end = record.type === 'sent' ? (half?.end ?? null) : record;

    // The receiver's clock may be behind the sender's.
    const time = Math.max(sent?.time ?? 0, end?.time ?? 0);
    const id = half?.id ?? this.#nextId++;
    const row: MessageRow = {
      type: 'message',
      id,
      time,
      message,
      sent,
      end,
      isRoutine: isRoutine && (half?.isRoutine ?? true),
    };

    if (half === null) this.#open.set(key, [...(this.#open.get(key) ?? []), row]);
    if (end?.isElection === false) {
      this.#receivedOnly += Number(sent === null) - Number(half?.sent === null);
    }

    return row;
  }

  /** Removes the row that `record` completes: of several, the closest in time. */
  #takeOpen(key: string | number, { type, time }: MessageRecord): MessageRow | null {
    const open = this.#open.get(key) ?? [];
    let best: MessageRow | null = null;
    for (const row of open) {
      const distance = Math.abs(row.time - time);
      const fits =
        (row.sent === null) === (type === 'sent') &&
        (typeof key === 'number' || distance < PAIR_MS);
      if (fits && (best === null || distance < Math.abs(best.time - time))) best = row;
    }

    if (best === null) return null;
    this.#close(best);
    this.#rows.splice(this.#rows.lastIndexOf(best), 1);
    return best;
  }

  #close(row: MessageRow): void {
    const key = keyOf(row.message);
    const others = this.#open.get(key)?.filter((each) => each !== row) ?? [];
    if (others.length === 0) this.#open.delete(key);
    else this.#open.set(key, others);
  }

  #isRoutine(record: MessageRecord): boolean {
    const { kind, from, to, fields } = record.message;
    if (record.type === 'dropped') return record.reason !== 'by-user';

    const isQuiet = record.type === 'sent' || QUIET_VERDICTS.has(record.verdict);
    if (kind !== 'append-reply' && kind !== 'append' && kind !== 'heartbeat') {
      return isQuiet && ROUTINE_KINDS.has(kind);
    }

    const name = record.type === 'sent' ? `${from} ${to}` : `${to} ${from}`;
    if (kind !== 'append-reply') {
      // The trace may begin with this request.
      if (!this.#matched.has(name)) this.#matched.set(name, fields['prevLogIndex']);
      return isQuiet && kind === 'heartbeat';
    }

    const isSame =
      fields['matchIndex'] !== null && this.#matched.get(name) === fields['matchIndex'];
    this.#matched.set(name, fields['matchIndex']);
    return isQuiet && isSame;
  }

  #evict(): void {
    const room = { ...MAX_ROWS } as Record<keyof typeof MAX_ROWS, number>;
    const retained: TraceRow[] = [];
    let beforeElection = 0;
    for (const row of this.#rows.toReversed()) {
      const kind = classOf(row);
      // The pre-votes just before an election belong to it.
      beforeElection = kind === 'election' ? 100 : beforeElection - Number(kind === 'preVote');
      if (room[kind === 'preVote' && beforeElection > 0 ? 'election' : kind]-- > 0) {
        retained.push(row);
      } else if (row.type === 'message' && (row.sent === null || row.end === null)) {
        this.#close(row);
      }
    }

    this.#rows = retained.reverse();
  }
}

function keyOf({ id, kind, from, to, fields }: TracedMessage): string | number {
  return id ?? `${kind} ${from} ${to} ${Object.values(fields).join(' ')}`;
}

function classOf(row: TraceRow): keyof typeof MAX_ROWS {
  if (row.type === 'note') return 'other';
  if (row.type === 'role') {
    return row.role === 'leader' || row.role === 'candidate' ? 'election' : 'preVote';
  }
  if (row.message.kind.startsWith('pre-')) return 'preVote';
  if (row.sent?.isElection || row.end?.isElection) return 'election';
  return row.isRoutine ? 'routine' : 'other';
}

/** The records from which a log builds these rows again. */
export function recordsOf(rows: readonly TraceRow[]): readonly TraceRecord[] {
  const records = rows.flatMap((row): readonly TraceRecord[] => {
    if (row.type === 'message') return [row.sent, row.end].filter((record) => record !== null);
    if (row.type === 'note') return [];
    const { id: _, ...record } = row;
    return [record];
  });
  return records.sort((a, b) => a.time - b.time);
}

/**
 * The rows as they were at `time`: later messages are missing, and those that ended later are in
 * flight.
 */
export function rowsAt(rows: readonly TraceRow[], time: number): readonly TraceRow[] {
  return rows.flatMap((row) => {
    if (row.time <= time) return row;
    return row.type === 'message' && row.sent !== null && row.sent.time <= time
      ? { ...row, time: row.sent.time, end: null }
      : [];
  });
}
