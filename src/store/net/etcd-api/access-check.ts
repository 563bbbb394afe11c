import { bytesToText } from '../../../base/byte-text.ts';
import { RpcError } from '../../../base/errors.ts';
import type { MethodName, RequestOf, ResponseOf } from '../../etcd-proto/services.ts';
import type { Lease } from '../../kv/lease-table.ts';
import type { Need, TokenLimits } from '../access/token-limits.ts';
import type { NodeKvService } from '../api/service.ts';
import type { NetworkLogger } from '../rpc/rpc-handler.ts';
import type { Call } from './call.ts';
import { type EtcdError, etcdError, ownError } from './errors.ts';
import type { LeaderRoute, Response } from './leader-route.ts';
import { ETCD_NEEDS } from './needs.ts';
import { isSerializable } from './requests.ts';

export interface AccessCheckOptions {
  readonly service: Pick<NodeKvService, 'peek'>;
  readonly log: NetworkLogger;
  readonly randomHex: (bytes: number) => string;
}

const NO_KEYS: ReadonlySet<string> = new Set();

/**
 * Checks the calls of limited tokens on etcd's port, for gRPC and the gateway. `EtcdApi` passes each call with one response
 * through `run`, and streams ask `allows`. Clients match the whole text of etcd's refusal, so the reason goes to the node's log.
 */
export class AccessCheck {
  readonly #service: Pick<NodeKvService, 'peek'>;
  readonly #leader: Pick<LeaderRoute, 'confirm'>;
  readonly #log: NetworkLogger;
  readonly #randomHex: AccessCheckOptions['randomHex'];

  constructor({ service, log, randomHex }: AccessCheckOptions, leader: Pick<LeaderRoute, 'confirm'>) {
    this.#randomHex = randomHex;
    this.#service = service;
    this.#leader = leader;
    this.#log = log;
  }

  allows<M extends MethodName>(method: M, request: RequestOf<M>, { caller: { limits } }: Call): boolean {
    return limits === undefined || this.#passes(limits, method, ETCD_NEEDS[method]?.(request));
  }

  async run(
    limits: TokenLimits,
    { method, request, call }: { readonly method: MethodName; readonly request: never; readonly call: Call },
    respond: (request: never) => Promise<Response>,
  ): Promise<Response> {
    const needs = ETCD_NEEDS[method]?.(request);
    const readsLeases = needs?.some(([kind, id]) => kind === 'revoke-lease' || (kind === 'use-lease' && !limits.ownsLease(id)));
    if (readsLeases) await this.#leader.confirm(call);
    const refusal = this.#passes(limits, method, needs) ? refuseChosenId(method, request, limits) : etcdError('denied');
    if (refusal !== null) {
      // etcd refuses a call only after it has reached a quorum, so health checks take a refusal as proof of one.
      if (!readsLeases && !isSerializable(method, request)) await this.#leader.confirm(call);
      throw refusal;
    }
    if (method === 'LeaseGrant') return respond(this.#withOwnId(request, limits) as never);
    if (method !== 'LeaseTimeToLive') return respond(request);
    const lease = (await respond(request)) as Partial<ResponseOf<'LeaseTimeToLive'>>;
    return { ...lease, keys: lease.keys?.filter((key) => limits.rights.allowsKey('read', bytesToText(key))) ?? [] } as Response;
  }

  #withOwnId({ TTL }: RequestOf<'LeaseGrant'>, limits: TokenLimits): RequestOf<'LeaseGrant'> {
    return { ID: BigInt(limits.createLeaseId(this.#randomHex)), TTL };
  }

  #passes(limits: TokenLimits, method: MethodName, needs: readonly Need<string>[] | undefined): boolean {
    try {
      if (needs === undefined) throw limits.refuse(`call ${method}`);
      limits.check(needs, this.#findLease);
      return true;
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      this.#log('warn', `permission denied to the token "${limits.name}"`, { method, detail: error.message });
      return false;
    }
  }

  /** A missing lease counts as an empty one, since it could be granted before the call is applied. */
  readonly #findLease = (id: string): Pick<Lease, 'alias' | 'keys'> => {
    const { leaseIds } = this.#service.peek();
    return leaseIds.all.get(leaseIds.find(id) ?? 0) ?? { alias: id, keys: NO_KEYS };
  };
}

function refuseChosenId(method: MethodName, request: object, { name }: TokenLimits): EtcdError | null {
  if (method !== 'LeaseGrant' || (request as RequestOf<'LeaseGrant'>).ID === 0) return null;
  return ownError('denied', `permission denied: the token "${name}" may not choose the id of a lease; send 0`);
}
