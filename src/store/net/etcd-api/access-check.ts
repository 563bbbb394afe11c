import { bytesToText } from '../../../base/byte-text.ts';
import { RpcError } from '../../../base/errors.ts';
import type { NetworkLogger } from '../../../protocol/connection/rpc/rpc-handler.ts';
import type {
  Int64,
  PutRequest,
  RequestOp,
  TxnRequest,
} from '../../../protocol/etcd/generated/messages.ts';
import type { MethodName, RequestOf, ResponseOf } from '../../../protocol/etcd/services.ts';
import type { Lease } from '../../kv/lease-table.ts';
import type { Need, TokenLimits } from '../access/token-limits.ts';
import type { NodeKvService } from '../api/service.ts';
import type { Call } from './call.ts';
import { type EtcdError, etcdError, ownError } from './errors.ts';
import type { LeaderRoute, Response } from './leader-route.ts';
import { ETCD_NEEDS } from './needs.ts';
import { checkRequest, isSerializable } from './requests.ts';

export interface AccessCheckOptions {
  readonly service: Pick<NodeKvService, 'peek'>;
  readonly log: NetworkLogger;
  readonly randomHex: (bytes: number) => string;
}

type Respond = (request: never) => Promise<Response>;

/**
 * Checks the calls of limited tokens on etcd's port, for gRPC and the gateway. `EtcdApi` passes
 * each call with one response through `run`, and streams ask `allows`. Clients match the whole text
 * of etcd's refusal, so the reason goes to the node's log.
 */
export class AccessCheck {
  readonly #service: Pick<NodeKvService, 'peek'>;
  readonly #leader: Pick<LeaderRoute, 'confirm'>;
  readonly #log: NetworkLogger;
  readonly #randomHex: AccessCheckOptions['randomHex'];

  constructor(
    { service, log, randomHex }: AccessCheckOptions,
    leader: Pick<LeaderRoute, 'confirm'>,
  ) {
    this.#randomHex = randomHex;
    this.#service = service;
    this.#leader = leader;
    this.#log = log;
  }

  allows<M extends MethodName>(
    method: M,
    request: RequestOf<M>,
    { caller: { limits } }: Call,
  ): boolean {
    return limits === undefined || this.#passes(limits, method, ETCD_NEEDS[method]?.(request));
  }

  async run(
    limits: TokenLimits,
    {
      method,
      request,
      call,
    }: { readonly method: MethodName; readonly request: never; readonly call: Call },
    respond: Respond,
  ): Promise<Response> {
    const needs = ETCD_NEEDS[method]?.(request);
    const readsLeases = needs?.some(
      ([kind, id]) => kind === 'revoke-lease' || (kind === 'use-lease' && !limits.ownsLease(id)),
    );

    if (readsLeases) await this.#leader.confirm(call);
    const refusal = this.#passes(limits, method, needs)
      ? refuseChosenId(method, request, limits)
      : etcdError('denied');
    if (refusal !== null) {
      checkRequest(method, request);
      // etcd refuses a call only after it has reached a quorum, so health checks take a refusal as
      // proof of one.
      if (!readsLeases && !isSerializable(method, request)) await this.#leader.confirm(call);
      throw refusal;
    }
    if (readsLeases) return this.#runWithLeases(limits, method, request, respond);
    if (method === 'LeaseGrant') return respond(this.#withOwnId(request, limits) as never);
    if (method !== 'LeaseTimeToLive') return respond(request);

    const lease = (await respond(request)) as Partial<ResponseOf<'LeaseTimeToLive'>>;
    return {
      ...lease,
      keys: lease.keys?.filter((key) => limits.rights.allowsKey('read', bytesToText(key))) ?? [],
    } as Response;
  }

  /**
   * A missing lease passes the check, so that the caller learns that it has expired. But another
   * client could be granted its id before the call is applied, so the id is never passed on. The
   * steps of locks and elections come here as transactions.
   */
  async #runWithLeases(
    limits: TokenLimits,
    method: MethodName,
    request: object,
    respond: Respond,
  ): Promise<Response> {
    const isUnclaimed = (id: Int64): boolean =>
      !limits.ownsLease(String(id)) && this.#findLease(String(id)) === undefined;
    // No client can be granted the id of a deadline.
    const isDeadline = (id: Int64): boolean => this.#service.peek().acceptsDeadline(Number(id));
    const replace = (put: PutRequest): PutRequest =>
      put.lease !== 0 && isUnclaimed(put.lease) && !isDeadline(put.lease)
        ? { ...put, lease: BigInt(limits.createLeaseId(this.#randomHex)) }
        : put;
    if (method === 'Put') return respond(replace(request as PutRequest) as never);
    if (method === 'Txn') return respond(mapPuts(request as TxnRequest, replace) as never);

    const { ID } = request as RequestOf<'LeaseRevoke' | 'LeaseKeepAlive'>;
    if (method === 'LeaseRevoke' && isUnclaimed(ID)) throw etcdError('lease-not-found');
    if (method === 'LeaseKeepAlive' && isUnclaimed(ID)) return { ID, TTL: 0 } as Response;

    return respond(request as never);
  }

  #withOwnId({ TTL }: RequestOf<'LeaseGrant'>, limits: TokenLimits): RequestOf<'LeaseGrant'> {
    return { ID: BigInt(limits.createLeaseId(this.#randomHex)), TTL };
  }

  #passes(
    limits: TokenLimits,
    method: MethodName,
    needs: readonly Need<string>[] | undefined,
  ): boolean {
    try {
      if (needs === undefined) throw limits.refuse(`call ${method}`);
      limits.check(needs, this.#findLease);
      return true;
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      this.#log('warn', `permission denied to the token "${limits.name}"`, {
        method,
        detail: error.message,
      });
      return false;
    }
  }

  readonly #findLease = (id: string): Lease | undefined => {
    const { leaseIds } = this.#service.peek();
    return leaseIds.all.get(leaseIds.find(id) ?? 0);
  };
}

function mapPuts(
  { compare, success, failure }: TxnRequest,
  map: (put: PutRequest) => PutRequest,
): TxnRequest {
  const mapStep = (op: RequestOp): RequestOp => ({
    ...op,
    ...(op.request_put && { request_put: map(op.request_put) }),
    ...(op.request_txn && { request_txn: mapPuts(op.request_txn, map) }),
  });
  return { compare, success: success.map(mapStep), failure: failure.map(mapStep) };
}

function refuseChosenId(
  method: MethodName,
  request: object,
  { name }: TokenLimits,
): EtcdError | null {
  if (method !== 'LeaseGrant' || (request as RequestOf<'LeaseGrant'>).ID === 0) return null;
  return ownError(
    'denied',
    `permission denied: the token "${name}" may not choose the id of a lease; send 0`,
  );
}
