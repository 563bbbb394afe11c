/**
 * Converts Raft messages to JSON-RPC notifications, with the names of the Raft paper, and back. The
 * schemas in raft-methods.ts check each field; decoding adds the rules between fields. The Raft
 * core can use a decoded message without further checks.
 */
import { assertUnreachable } from '../../base/assert.ts';
import { asLogIndex, asMillis, asTerm, asWallClockTime, type NodeId } from '../../base/brand.ts';
import { bytesToText } from '../../base/byte-text.ts';
import { RpcError } from '../../base/errors.ts';
import { parseRpcParams } from '../calls/check.ts';
import type { RpcMethodParams } from '../calls/methods.ts';
import { RAFT_METHOD_SPECS } from '../calls/raft-methods.ts';
import type { LogEntry, SentSnapshot } from './log-entry.ts';
import { validateConfiguration } from './membership.ts';
import type { AppendRequest, InstallSnapshot, MemberHello, RaftMessage } from './messages.ts';

export type RaftMethodName = keyof typeof RAFT_METHOD_SPECS;

export function isRaftMethodName(method: string): method is RaftMethodName {
  return Object.hasOwn(RAFT_METHOD_SPECS, method);
}

/**
 * A short array, as peers send it. The index is left out, since it follows from the position in the
 * message.
 */
export type EncodedLogEntry = RpcMethodParams<'raft.appendEntries'>['entries'][number];

type Params = Readonly<Record<string, unknown>>;

export function encodeRaftMessage(message: RaftMessage): {
  readonly method: RaftMethodName;
  readonly params: Params;
} {
  const { from, to, term } = message;
  switch (message.type) {
    case 'hello':
      return { method: 'raft.hello', params: encodeHello(message) };
    case 'vote-request': {
      const { last, preVote, transfer } = message;
      const params = {
        from,
        to,
        term,
        lastLogIndex: last.index,
        lastLogTerm: last.term,
        preVote,
        transfer,
      };
      return { method: 'raft.requestVote', params };
    }
    case 'vote-reply': {
      const { preVote, granted, refusal } = message;
      return {
        method: 'raft.requestVoteReply',
        params: { from, to, term, preVote, voteGranted: granted, refusal },
      };
    }
    case 'append-request':
      return { method: 'raft.appendEntries', params: encodeAppend(message) };
    case 'append-reply': {
      const { matched, hint, readRound } = message;
      const params = {
        from,
        to,
        term,
        matchIndex: matched,
        hintIndex: hint.index,
        hintTerm: hint.term,
        readRound,
      };
      return { method: 'raft.appendEntriesReply', params };
    }
    case 'state-hash': {
      const { index, hash, asks } = message;
      return { method: 'raft.stateHash', params: { from, to, term, index, hash, asks } };
    }
    case 'lease-promise': {
      const { readRound, boundMs } = message;
      return { method: 'raft.leasePromise', params: { from, to, term, readRound, boundMs } };
    }
    case 'read-index-request':
      return { method: 'raft.readIndex', params: { from, to, term, read: message.read } };
    case 'read-index-reply':
      return {
        method: 'raft.readIndexReply',
        params: { from, to, term, read: message.read, index: message.index },
      };
    case 'timeout-now':
      return { method: 'raft.timeoutNow', params: { from, to, term } };
    case 'install-snapshot':
      return { method: 'raft.installSnapshot', params: encodePiece(message) };
    case 'install-snapshot-reply': {
      const { last, next } = message;
      const params = {
        from,
        to,
        term,
        lastIncludedIndex: last.index,
        lastIncludedTerm: last.term,
        nextOffset: next,
      };
      return { method: 'raft.installSnapshotReply', params };
    }
    default:
      return assertUnreachable(message);
  }
}

function encodeHello({ type: _, answers, members, ...fields }: MemberHello): Params {
  return {
    ...fields,
    answers: answers?.incarnation ?? null,
    answeredRound: answers?.round ?? 0,
    members: members?.configuration ?? null,
    membersSince: members?.since ?? 0,
  };
}

function encodePiece({ from, to, term, snapshot, offset, data }: InstallSnapshot): Params {
  const { last, sizeBytes, hash, historyBytes }: SentSnapshot = snapshot;
  const piece = {
    from,
    to,
    term,
    lastIncludedIndex: last.index,
    lastIncludedTerm: last.term,
    sizeBytes,
    hash,
    offset,
    data: data.toString('base64'),
  };

  return historyBytes === undefined ? piece : { ...piece, historyBytes };
}

function encodeAppend({
  from,
  to,
  term,
  previous,
  entries,
  commit,
  readRound,
}: AppendRequest): Params {
  return {
    from,
    to,
    term,
    prevLogIndex: previous.index,
    prevLogTerm: previous.term,
    entries: entries.map(encodeLogEntry),
    leaderCommit: commit,
    readRound,
  };
}

export function encodeLogEntry(entry: LogEntry): EncodedLogEntry {
  if (entry.kind === 'command') return [entry.term, entry.time, entry.data];
  if (entry.kind === 'noop') return [entry.term, entry.time];
  return [entry.term, entry.time, entry.data, 'config'];
}

export type RaftMessageDecodeResult =
  | { readonly ok: true; readonly message: RaftMessage }
  | { readonly ok: false; readonly problem: string };

/**
 * Decodes and validates a Raft message from a peer: fields, ranges, sizes and the order of terms.
 * The message must travel between the two nodes of this connection: `from` is the peer, `to` this
 * node.
 */
export function decodeRaftMessage(
  method: string,
  params: unknown,
  from: NodeId,
  to: NodeId,
): RaftMessageDecodeResult {
  try {
    ensure(isRaftMethodName(method), 'is not a message between peers');
    const message = decode(method, params);
    ensure(message.from === from, '`from` is not the node of this connection');
    ensure(message.to === to, '`to` is not this node');
    return { ok: true, message };
  } catch (error) {
    if (error instanceof RpcError) {
      return { ok: false, problem: `${method.slice(0, 32)}: ${error.message}` };
    }
    throw error;
  }
}

function ensure(isValid: boolean, detail: string): asserts isValid {
  if (!isValid) throw new RpcError('INVALID_PARAMS', { detail });
}

function decode<M extends RaftMethodName>(method: M, params: unknown): RaftMessage {
  return DECODERS[method](parseRpcParams(method, params));
}

const DECODERS: { readonly [M in RaftMethodName]: (params: RpcMethodParams<M>) => RaftMessage } = {
  'raft.hello': decodeHello,
  'raft.requestVote': ({ lastLogIndex, lastLogTerm, ...fields }) => {
    ensure(lastLogTerm <= fields.term, 'the log is ahead of the term');
    return { type: 'vote-request', last: { index: lastLogIndex, term: lastLogTerm }, ...fields };
  },
  'raft.requestVoteReply': ({ voteGranted, ...fields }) => ({
    type: 'vote-reply',
    granted: voteGranted,
    ...fields,
  }),
  'raft.appendEntries': decodeAppend,
  'raft.appendEntriesReply': ({ from, to, term, matchIndex, hintIndex, hintTerm, readRound }) => {
    const hint = { index: hintIndex, term: hintTerm };
    return { type: 'append-reply', from, to, term, matched: matchIndex, hint, readRound };
  },
  'raft.stateHash': (fields) => ({ type: 'state-hash', ...fields }),
  'raft.leasePromise': (fields) => ({
    type: 'lease-promise',
    ...fields,
    boundMs: asMillis(fields.boundMs),
  }),
  'raft.readIndex': (fields) => ({ type: 'read-index-request', ...fields }),
  'raft.readIndexReply': (fields) => ({ type: 'read-index-reply', ...fields }),
  'raft.timeoutNow': (fields) => ({ type: 'timeout-now', ...fields }),
  'raft.installSnapshot': ({
    lastIncludedIndex,
    lastIncludedTerm,
    sizeBytes,
    historyBytes,
    hash,
    ...fields
  }) => {
    ensure(lastIncludedTerm <= fields.term, 'the snapshot is ahead of the term');
    ensure(fields.offset < sizeBytes, 'a piece begins beyond the snapshot');
    ensure((historyBytes ?? 0) < sizeBytes, 'the history leaves no room for the snapshot');
    const last = { index: lastIncludedIndex, term: lastIncludedTerm };
    const snapshot: SentSnapshot = {
      last,
      sizeBytes,
      hash,
      ...(historyBytes !== undefined && { historyBytes }),
    };
    return {
      type: 'install-snapshot',
      snapshot,
      ...fields,
      data: Buffer.from(fields.data, 'base64'),
    };
  },
  'raft.installSnapshotReply': ({ lastIncludedIndex, lastIncludedTerm, nextOffset, ...fields }) => {
    const last = { index: lastIncludedIndex, term: lastIncludedTerm };
    return { type: 'install-snapshot-reply', last, next: nextOffset, ...fields };
  },
};

/**
 * Decodes a Raft hello message. Unknown fields are ignored, since a peer with a later release may
 * send more.
 */
function decodeHello(params: RpcMethodParams<'raft.hello'>): MemberHello {
  const {
    from,
    to,
    term,
    incarnation,
    round,
    asks,
    disk,
    lastIndex,
    lastTerm,
    leads,
    features,
    version,
    isFirstStart,
  } = params;

  const { answers, answeredRound, members, membersSince } = params;
  const configuration = members && validateConfiguration(members);
  ensure(members === null || configuration !== null, '`members` is not a valid configuration');
  ensure(
    (members === null) === (membersSince === 0),
    '`members` and `membersSince` contradict each other',
  );

  return {
    type: 'hello',
    from,
    to,
    term,
    incarnation,
    round,
    asks,
    disk,
    lastIndex,
    lastTerm,
    leads,
    features,
    version,
    isFirstStart,
    answers: answers === null ? null : { incarnation: answers, round: answeredRound },
    electionMs: asMillis(params.electionMs),
    members: configuration && { since: membersSince, configuration },
  };
}

function decodeAppend(params: RpcMethodParams<'raft.appendEntries'>): AppendRequest {
  const { from, to, term, prevLogIndex, prevLogTerm, leaderCommit, readRound } = params;
  ensure(
    Number.isSafeInteger(prevLogIndex + params.entries.length),
    'the last index must be a safe integer',
  );

  const entries = params.entries.map((entry, i) => decodeLogEntry(entry, prevLogIndex + 1 + i));
  let newest = prevLogTerm;
  for (const entry of entries) {
    ensure(entry.term >= newest, 'terms go back within the entries');
    newest = entry.term;
  }

  ensure(newest <= term, 'an entry is ahead of the term');
  const previous = { index: prevLogIndex, term: prevLogTerm };
  return {
    type: 'append-request',
    from,
    to,
    term,
    previous,
    entries,
    commit: leaderCommit,
    readRound,
  };
}

function decodeLogEntry([term, time, data, kind]: EncodedLogEntry, index: number): LogEntry {
  if (kind === 'base64') {
    const text = bytesToText(Buffer.from(data, 'base64'));
    ensure(text.isWellFormed(), 'an entry is not UTF-8');
    return decodeLogEntry([term, time, text], index);
  }

  return {
    index: asLogIndex(index),
    term: asTerm(term),
    time: asWallClockTime(time),
    kind: kind ?? (data === undefined ? 'noop' : 'command'),
    data: data ?? '',
  };
}
