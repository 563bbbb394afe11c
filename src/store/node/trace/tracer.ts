/** Turns what a replica sends and handles into trace records, on real and on simulated nodes. */
import type { NodeId } from '../../../base/brand.ts';
import type { RaftMessage } from '../../../protocol/raft/messages.ts';
import { encodeRaftMessage } from '../../../protocol/raft/raft-codec.ts';
import type { RaftEvent, RaftStatus } from '../../../protocol/raft/status.ts';
import type { MessageVerdict } from '../../../protocol/raft/verdict.ts';
import {
  type DropReason,
  messageKindOf,
  type TracedMessage,
  type TraceRecord,
} from '../../../protocol/status/trace.ts';
import type { MessageObserver } from '../../replica/message-observer.ts';

/**
 * The first records of a term with each peer belong to its election: the new leader's entry, and
 * the search for a common one.
 */
const OPENING_RECORDS = 16;
/** Fields that hold user data or are derived from it, and those that the record has elsewhere. */
const HIDDEN_FIELDS = new Set(['from', 'to', 'data', 'hash']);

export interface TraceSink {
  now(): number;
  /** Whether to record a message to or from `peer` that is not part of an election. */
  wants(peer: NodeId, isSent: boolean): boolean;
  add(record: TraceRecord): void;
  idOf?(message: RaftMessage): number | undefined;
}

export class Tracer implements MessageObserver {
  readonly #node: NodeId;
  readonly #sink: TraceSink;
  readonly #openings = new Map<NodeId, { term: number; records: number }>();
  /**
   * The traced messages that this node sent, so that a drop is traced exactly if the sending was.
   */
  readonly #sent = new WeakMap<
    RaftMessage,
    { readonly message: TracedMessage; readonly isElection: boolean }
  >();

  constructor(node: NodeId, sink: TraceSink) {
    this.#node = node;
    this.#sink = sink;
  }

  sent(message: RaftMessage): void {
    const isElection = this.#isElection(message, message.to);
    if (!isElection && !this.#sink.wants(message.to, true)) return;
    const traced = { message: traceMessage(message, this.#sink.idOf?.(message)), isElection };
    this.#sent.set(message, traced);
    this.#sink.add({ type: 'sent', time: this.#sink.now(), ...traced });
  }

  dropped(message: RaftMessage, reason: DropReason): void {
    const traced = this.#sent.get(message);
    if (traced !== undefined) {
      this.#sink.add({ type: 'dropped', time: this.#sink.now(), ...traced, reason });
    }
  }

  receiving(
    received: RaftMessage,
    status: () => RaftStatus,
  ): ((verdict: MessageVerdict) => void) | null {
    const isElection = this.#isElection(received, received.from);
    if (!isElection && !this.#sink.wants(received.from, false)) return null;

    const { role, term, votedFor, lastIndex, lastTerm, commitIndex } = status();
    const receiver = { role, term, votedFor, lastIndex, lastTerm, commitIndex };
    const message = traceMessage(received, this.#sink.idOf?.(received));
    return (verdict) =>
      this.#sink.add({
        type: 'received',
        time: this.#sink.now(),
        isElection,
        message,
        verdict,
        receiver,
      });
  }

  happened(event: RaftEvent): void {
    if (event.type !== 'role') return;
    const { role, term, reason, cause } = event;
    this.#sink.add({
      type: 'role',
      time: this.#sink.now(),
      isElection: true,
      node: this.#node,
      role,
      term,
      reason,
      cause,
    });
  }

  #isElection({ type, term }: RaftMessage, peer: NodeId): boolean {
    if (type !== 'append-request' && type !== 'append-reply') {
      return type === 'vote-request' || type === 'vote-reply' || type === 'timeout-now';
    }
    const opening = this.#openings.get(peer);
    if (opening !== undefined && term <= opening.term) return opening.records++ < OPENING_RECORDS;
    this.#openings.set(peer, { term, records: 1 });
    return true;
  }
}

export function traceMessage(message: RaftMessage, id?: number): TracedMessage {
  const isAppend = message.type === 'append-request';
  const { params } = encodeRaftMessage(isAppend ? { ...message, entries: [] } : message);
  const fields: Record<string, TracedMessage['fields'][string]> = {};
  for (const name in params) {
    const value = params[name];
    if (isAppend && name === 'entries') {
      fields[name] = message.entries.length;
      const first = message.entries[0];
      const last = message.entries.at(-1);
      if (first !== undefined && last !== undefined) {
        Object.assign(fields, { firstEntryTerm: first.term, lastEntryTerm: last.term });
      }
    } else if (isScalar(value) && !HIDDEN_FIELDS.has(name)) {
      fields[name] = value;
    }
  }

  const { from, to } = message;
  return { kind: messageKindOf(message), from, to, fields, ...(id === undefined ? {} : { id }) };
}

function isScalar(value: unknown): value is TracedMessage['fields'][string] {
  return (
    value === null ||
    typeof value === 'number' ||
    typeof value === 'boolean' ||
    typeof value === 'string'
  );
}
