/**
 * Decides which calls a node sends to other nodes, because it lags, is stuck, has halted or has
 * diverged.
 */
import type { MethodName, RequestOf } from '../../../protocol/etcd/services.ts';
import type { NodeKvService } from '../api/service.ts';
import { type EtcdError, notRunError, ownError } from './errors.ts';
import { isSerializable } from './requests.ts';

type Service = Pick<NodeKvService, 'lagError' | 'servingError' | 'status' | 'stuckError'>;

/** These show an operator what is wrong, or need neither the node's data nor its log. */
const ADMIN_METHODS: ReadonlySet<MethodName> = new Set([
  'Status',
  'Alarm',
  'AuthStatus',
  'Defragment',
  'MoveLeader',
]);
/** The leader answers these, and the node that forwards them need not apply anything. */
const FORWARDED_READS: ReadonlySet<MethodName> = new Set([
  'LeaseKeepAlive',
  'LeaseTimeToLive',
  'LeaseLeases',
]);

/** Why this node cannot serve a method at present; null if it can. */
export function findUnavailable(service: Service, method: MethodName): EtcdError | null {
  const cause =
    service.servingError() ?? (FORWARDED_READS.has(method) ? null : service.stuckError());
  return cause === null || ADMIN_METHODS.has(method)
    ? null
    : ownError('unavailable', cause.message);
}

/**
 * Why this node refuses a new call with one response; null if it does not. A node that only lags
 * keeps its open calls.
 */
export function findRefusal(service: Service, method: MethodName): EtcdError | null {
  const lag = FORWARDED_READS.has(method) || ADMIN_METHODS.has(method) ? null : service.lagError();
  return findUnavailable(service, method) ?? (lag && ownError('unavailable', lag.message));
}

/**
 * Throws if this node could not finish a call with one response. It must run before any part of the
 * call does.
 */
export function checkAvailable<M extends MethodName>(
  service: Service,
  method: M,
  request: RequestOf<M>,
): void {
  const error = findRefusal(service, method);
  if (error === null || isAnsweredLocally(service, method, request)) return;
  // Clients repeat a range whatever the text of its error, so that text can give the reason.
  throw method === 'Range' ? error : notRunError();
}

function isAnsweredLocally(service: Service, method: MethodName, request: object): boolean {
  if (method !== 'MemberList') {
    return service.servingError() === null && isSerializable(method, request);
  }
  // Clients replace their endpoints with this list, so it must not be that of a replaced cluster.
  return (
    !(request as RequestOf<'MemberList'>).linearizable &&
    service.status().halted?.recovery !== 'replaced-cluster'
  );
}
