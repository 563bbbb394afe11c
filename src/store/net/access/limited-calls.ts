import { isByteText } from '../../../base/byte-text.ts';
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import { cancellationKeyOf, isCancellation } from '../../../protocol/calls/cancellation.ts';
import { parseRpcParams } from '../../../protocol/calls/check.ts';
import type {
  RpcMethodName,
  RpcMethodParams,
  RpcMethodResult,
} from '../../../protocol/calls/methods.ts';
import { REVISION_QUERY } from '../../../protocol/calls/revision-query.ts';
import type {
  NotificationChannel,
  RpcCallContext,
  RpcHandler,
} from '../../../protocol/connection/rpc/rpc-handler.ts';
import { buildRpcErrorResponse } from '../../../protocol/connection/rpc/wire-errors.ts';
import { isDeadlineId } from '../../../protocol/keys/deadline.ts';
import type { NodeKvService } from '../api/service.ts';
import { limitEvents } from './limited-events.ts';
import { RPC_NEEDS } from './rpc-needs.ts';
import type { Need, TokenLimits } from './token-limits.ts';

export interface LimitedCallOptions {
  readonly handlers: ReadonlyMap<string, RpcHandler>;
  readonly service: Pick<NodeKvService, 'peek' | 'read'>;
  readonly randomHex: (bytes: number) => string;
}

/** The parameters that several methods share. */
interface Params {
  readonly key?: string;
  readonly session?: number | undefined;
  readonly lease?: number | undefined;
  readonly leases?: readonly number[];
  readonly success?: readonly Params[];
  readonly failure?: readonly Params[];
  readonly deadlineMs?: number | undefined;
  readonly forward?: boolean;
}

type Run<M extends RpcMethodName> = (
  params: RpcMethodParams<M>,
  context?: RpcCallContext,
) => Promise<RpcMethodResult<M>>;
type Adapters = {
  readonly [M in RpcMethodName]?: (
    params: RpcMethodParams<M>,
    run: Run<M>,
    context: RpcCallContext,
  ) => ReturnType<Run<M>>;
};
type Batch = RpcMethodParams<'kv.batch'>;
type LogRow = RpcMethodResult<'node.log'>['rows'][number];

/** No lease gets this id. */
const NO_LEASE = Number.MAX_SAFE_INTEGER;

/**
 * The RPC handlers for one limited token. Each checks its call, and passes it to the handler that
 * full tokens call directly.
 */
export class LimitedCalls {
  readonly handlers: ReadonlyMap<string, RpcHandler>;
  readonly #limits: TokenLimits;
  readonly #options: LimitedCallOptions;
  /** One for each connection, so that a new subscription replaces the earlier one. */
  readonly #eventChannels = new WeakMap<NotificationChannel, NotificationChannel>();

  constructor(limits: TokenLimits, options: LimitedCallOptions) {
    this.#limits = limits;
    this.#options = options;
    this.handlers = new Map(
      [...options.handlers].map(([name, handler]) => [
        name,
        this.#guard(name as RpcMethodName, handler),
      ]),
    );
  }

  readonly #findLease = (id: number) => this.#options.service.peek().leaseIds.all.get(id);
  readonly #canRead = (key: string): boolean => this.#limits.rights.allowsKey('read', key);

  readonly #adapters: Adapters = {
    'kv.batch': (params, run, context) => this.#runBatch(params, run, context),
    'kv.range': (params, run) => run(this.#redirectRevisionQuery(params)),
    'session.open': async (params, run) => ({
      session: this.#limits.sessions.encrypt((await run(params)).session),
    }),
    'lease.grant': async (params, run) => {
      if (params.alias !== undefined) throw this.#limits.refuse('choose the id of a lease');
      const granted = await run({
        ...params,
        alias: this.#limits.createLeaseId(this.#options.randomHex),
      });
      // `alias` tells a client that another lease has this number in etcd's API. The client then
      // takes no lock with it.
      return this.#options.service.peek().leaseIds.find(String(granted.lease)) === null
        ? { ...granted, alias: undefined }
        : granted;
    },
    'lease.keepAlive': async (params, run) => ({
      leases: (await run(params)).leases.map(({ lease, ttlMs }, at) => ({
        lease: params.leases[at] ?? lease,
        ttlMs,
      })),
    }),
    'lease.timeToLive': async (params, run) => {
      const lease = await run(params);
      return { ...lease, keys: lease.keys?.filter(this.#canRead) };
    },
    'lease.claims': async (params, run) => {
      const { claims, next } = await run(params);
      return { claims: claims.filter(({ key }) => this.#canRead(key)), next };
    },
    'view.read': async (params, run) => {
      if (!isByteText(params.start)) {
        throw new RpcError('INVALID_PARAMS', { detail: 'start: is not a key' });
      }
      const { kvs, next } = await run(params);
      return { kvs, next: next !== null && this.#canRead(next) ? next : null };
    },
    'node.log': async (params, run) =>
      this.#limits.rights.readsAll
        ? run(params)
        : { rows: (await run(params)).rows.map(hideCommands) },
    'node.subscribe': (params, run, context) => {
      const connection = this.#eventChannels.getOrInsertComputed(context.connection, (channel) =>
        limitEvents(channel, this.#limits.rights),
      );
      return run(params, { ...context, connection });
    },
    'cluster.members': async (params, run) => ({
      ...(await run(params)),
      limitedToken: { name: this.#limits.name, rules: [...this.#limits.rules] },
    }),
  };

  #guard(method: RpcMethodName, handler: RpcHandler): RpcHandler {
    const run = (params: Params, context: RpcCallContext): unknown => {
      const needs = this.#needsOf(method, params);
      const checked = (): unknown => handler(this.#check(method, params, needs), context);
      return this.#mustCatchUp(needs) ? this.#catchUp(params, context).then(checked) : checked();
    };

    const adapt = this.#adapters[method] as
      | ((params: Params, run: unknown, context: RpcCallContext) => unknown)
      | undefined;

    return (unparsed, context) => {
      if (RPC_NEEDS[method] === undefined) throw this.#limits.refuse(`call ${method}`);
      const params = parseRpcParams(method, unparsed) as Params;
      return adapt === undefined
        ? run(params, context)
        : adapt(params, async (own: Params, ownContext = context) => run(own, ownContext), context);
    };
  }

  /**
   * Every watch needs the revision. An empty range within the token's own keys returns it, and
   * counts no other key.
   */
  #redirectRevisionQuery(query: RpcMethodParams<'kv.range'>): RpcMethodParams<'kv.range'> {
    if (query.prefix !== REVISION_QUERY.prefix || !query.countOnly || this.#canRead(query.prefix)) {
      return query;
    }
    if (query.start || query.end !== undefined) return query;
    const own = this.#limits.rules[0]?.prefix ?? '';
    return { ...query, prefix: own, end: own };
  }

  #needsOf(method: RpcMethodName, params: Params): readonly Need<number>[] {
    const declare = RPC_NEEDS[method];
    if (declare === undefined) throw this.#limits.refuse(`call ${method}`);
    return declare(params as never);
  }

  /**
   * The owner of a lease never changes. Whether it exists, and which keys it has, must be read from
   * the current state.
   */
  #mustCatchUp(needs: readonly Need<number>[]): boolean {
    return needs.some(
      ([kind, id]) =>
        kind === 'revoke-lease' ||
        (kind === 'use-lease' &&
          !isDeadlineId(id) &&
          !this.#limits.ownsLease(this.#findLease(id)?.alias)),
    );
  }

  async #catchUp(
    { deadlineMs = LIMITS.requestDeadlineMs, forward }: Params,
    context: RpcCallContext,
  ): Promise<void> {
    const { handlers, service } = this.#options;
    // Like the call itself, this read of no keys waits for a leader.
    if (forward) {
      await handlers.get('kv.range')?.({ end: '', countOnly: true, deadlineMs }, context);
    }
    await service.read(deadlineMs, forward ? 'here' : 'leader');
  }

  /** Throws FORBIDDEN, or returns the parameters for the store. */
  #check(method: RpcMethodName, params: Params, needs: readonly Need<number>[]): Params {
    // A cancellation must take its sequence number, whatever the rules are. The node names the key,
    // so that it deletes none.
    if (
      isCancellation(method, params) &&
      !this.#limits.rights.allowsKey('write', params.key ?? '')
    ) {
      return this.#decryptSession({
        ...params,
        key: cancellationKeyOf(this.#options.randomHex(16)),
      });
    }

    this.#limits.check(needs, this.#findLease);
    return this.#decryptSession(
      needs.some((need) => typeof need[1] === 'number')
        ? this.#replaceMissingLeases(params)
        : params,
    );
  }

  #decryptSession(params: Params): Params {
    return params.session === undefined
      ? params
      : { ...params, session: this.#limits.sessions.decrypt(params.session) };
  }

  /**
   * Another client could get a missing id before the call is applied. The call must still run,
   * since it may be a retry. No client can get the id of a deadline.
   */
  #replaceMissingLeases(params: Params): Params {
    const { lease, leases, success, failure } = params;
    const replace = (id: number): number =>
      isDeadlineId(id) ? id : (this.#findLease(id)?.id ?? NO_LEASE);
    return {
      ...params,
      ...(lease !== undefined && { lease: replace(lease) }),
      ...(leases && { leases: leases.map(replace) }),
      ...(success && { success: success.map((step) => this.#replaceMissingLeases(step)) }),
      ...(failure && { failure: failure.map((step) => this.#replaceMissingLeases(step)) }),
    };
  }

  /** Clients batch unrelated writes, so a refused write fails alone. */
  async #runBatch(
    batch: Batch,
    run: Run<'kv.batch'>,
    context: RpcCallContext,
  ): ReturnType<Run<'kv.batch'>> {
    const writes: Batch['writes'] = [];
    const refusals = new Map<number, RpcError>();
    let caughtUp: Promise<void> | undefined;
    for (const { method, params: unparsed } of batch.writes) {
      try {
        const params = parseRpcParams(method, unparsed);
        const needs = this.#needsOf(method, params);
        if (this.#mustCatchUp(needs)) {
          caughtUp ??= this.#catchUp(batch, context);
          await caughtUp;
        }
        // Without the defaults of `params`, a forwarded batch stays within the limits of a frame.
        writes.push({ method, params: this.#check(method, unparsed as Params, needs) });
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        refusals.set(writes.length + refusals.size, error);
      }
    }

    const { responses } = writes.length === 0 ? { responses: [] } : await run({ ...batch, writes });
    for (const [at, { kind, data }] of refusals) {
      responses.splice(at, 0, { error: buildRpcErrorResponse(null, kind, data).error });
    }

    return { responses };
  }
}

/**
 * One entry may mix the keys of several applications, and its text is cut anywhere. So all commands
 * are hidden.
 */
function hideCommands(row: LogRow): LogRow {
  const { index, term, kind, time, request, sequences, putCount } = row;
  return kind === 'command'
    ? { index, term, kind, time, request, sequences, putCount, text: '(hidden)' }
    : row;
}
