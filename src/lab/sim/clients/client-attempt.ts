/** Types for an operation that a simulated client has in progress, and for the result of each attempt. */
import type { NodeId } from '../../../base/brand.ts';
import type { ErrorKind } from '../../../base/errors.ts';
import type { KvCommand, KvCommandReply, SessionRequestId, StoredRange } from '../../../store/kv/commands.ts';
import { smallestKeyAfter } from '../../../store/kv/key-order.ts';
import type { LinearizableReadMode } from '../../../store/raft/messages.ts';
import type { LogEntryId } from '../../../store/raft/stored-state.ts';
import type { Proposal } from '../../../store/replica/proposal.ts';
import type { KvReplica } from '../../../store/replica/replica.ts';
import type { WriteTicket } from '../../../store/wire/session-numbers.ts';
import type { EdgeRequest } from './edges.ts';
import { SIM_ALL_KEYS_QUERY, type SimClientRequest, type SimOperationResult } from './history.ts';

/** An operation of a simulated client in progress; `action` is null while the client opens a session. */
export interface PendingOperation {
  readonly action: EdgeRequest | null;
  /** The command that a node proposes for the operation; null for a read. */
  readonly proposal: Proposal | null;
  readonly ticket: WriteTicket | null;
  readonly callMs: number;
  readonly path: LinearizableReadMode;
  /** The newest revision that any client had observed when this operation began. A read must not return an older one. */
  readonly floor: number;
  attempts: number;
  /** Whether an earlier attempt of the simulated client's operation may have taken effect or still may. */
  open: boolean;
}

export type SimClientAttemptResult =
  | { readonly type: 'written'; readonly at: LogEntryId; readonly reply: KvCommandReply }
  | {
      readonly type: 'read';
      readonly result: Extract<SimOperationResult, { type: 'get' | 'range' | 'transaction' }>;
      readonly range: StoredRange | null;
    }
  /** Response to a simulated client's lease keep-alive. `ttlMs` is null if the lease has ended. */
  | { readonly type: 'kept-alive'; readonly ttlMs: number | null; readonly calledAt: number }
  | { readonly type: 'error'; readonly error: ErrorKind; readonly leader: NodeId | null }
  | { readonly type: 'silence' };

/** Executes a simulated client's read on a replica that has confirmed that its state is recent enough. */
export function readFromSimReplica(replica: KvReplica, action: SimClientRequest | null): SimClientAttemptResult {
  const { revision } = replica.machine;
  if (action?.type === 'get') {
    return { type: 'read', result: { outcome: 'ok', type: 'get', kv: replica.machine.get(action.key), revision }, range: null };
  }
  if (action?.type === 'transaction') {
    const reply = replica.machine.readTransaction({ ...action, request: null });
    if (reply.type !== 'transaction') return { type: 'error', error: 'TOO_LARGE', leader: null };
    return { type: 'read', result: { outcome: 'ok', ...reply }, range: null };
  }
  let range = replica.machine.range(SIM_ALL_KEYS_QUERY);
  while (range.more) {
    const page = replica.machine.range({ ...SIM_ALL_KEYS_QUERY, start: smallestKeyAfter(range.kvs.at(-1)?.key ?? '') });
    range = { ...range, more: page.more, kvs: [...range.kvs, ...page.kvs] };
  }
  return { type: 'read', result: { outcome: 'ok', type: 'range', kvs: range.kvs, revision }, range };
}

export interface InjectedSimClientBugs {
  readonly request?: (request: SessionRequestId) => SessionRequestId | null;
}

export function simOperationCommand(
  { action, ticket }: Pick<PendingOperation, 'action' | 'ticket'>,
  bugs: InjectedSimClientBugs,
): KvCommand | null {
  if (action === null) return { type: 'open-session' };
  if (ticket === null) return null;
  const plant = bugs.request;
  const request = plant === undefined ? ticket.request : plant(ticket.request);
  switch (action.type) {
    case 'put':
      return { type: 'put', key: action.key, value: action.value, request };
    case 'delete':
      return { type: 'delete', key: action.key, request };
    case 'cas':
      return { type: 'cas', key: action.key, expect: action.expect, value: action.value, request };
    case 'transaction':
      return action.etcd === undefined ? { ...action, request } : { type: 'etcd-transaction', ...action.etcd, request };
    case 'get':
    case 'range':
    case 'keep-alive':
      return null;
    default:
      return { ...action, request };
  }
}
