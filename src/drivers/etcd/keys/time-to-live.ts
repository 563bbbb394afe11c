/** etcd has no time to live for a key, so each put with `ttlMs` gets a lease of its own. */
import { RpcError } from '../../../base/errors.ts';
import { type Call, dispatch, type RouteOptions } from '../../../client/call.ts';
import type { RpcMethodParamsInput } from '../../../protocol/calls/methods.ts';

type Step = NonNullable<RpcMethodParamsInput<'kv.txn'>['success']>[number];

interface Put {
  readonly lease?: number | undefined;
  readonly ttlMs?: number | undefined;
}

/** The leases of one write. Its grants and the write itself share the caller's deadline. */
class WriteLeases {
  readonly #call: Call;
  readonly #options: RouteOptions;
  readonly #startedAt = performance.now();
  readonly #granted: number[] = [];

  constructor(call: Call, options: RouteOptions) {
    this.#call = call;
    this.#options = options;
  }

  get #remaining(): RouteOptions {
    const { deadlineMs } = this.#options;
    if (deadlineMs === undefined) return this.#options;
    const usedMs = Math.floor(performance.now() - this.#startedAt);
    return { ...this.#options, deadlineMs: Math.max(1, deadlineMs - usedMs) };
  }

  async attach<P extends Put>(put: P): Promise<P> {
    const { ttlMs } = put;
    if (ttlMs === undefined) return put;

    const { lease } = await this.#call('lease.grant', { ttlMs }, this.#remaining).catch(asDefinite);
    this.#granted.push(lease);
    return { ...put, ttlMs: undefined, lease };
  }

  attachAll(steps: readonly Step[] = []): Promise<Step[]> {
    return Array.fromAsync(steps, (step) => (step.type === 'put' ? this.attach(step) : step));
  }

  /** Revokes the leases that `usedBy` does not name. After an unknown outcome, all of them stay. */
  async write<Result>(
    send: (options: RouteOptions) => Promise<Result>,
    usedBy: (result: Result) => readonly (number | undefined)[],
  ): Promise<Result> {
    try {
      const result = await send(this.#remaining);
      await this.#revokeExcept(usedBy(result));
      return result;
    } catch (error) {
      if (error instanceof RpcError && error.outcome === 'definite') await this.#revokeExcept([]);
      throw error;
    }
  }

  /** A lease that cannot be revoked expires by itself. */
  async #revokeExcept(used: readonly (number | undefined)[]): Promise<void> {
    const unused = this.#granted.filter((lease) => !used.includes(lease));
    await Promise.allSettled(
      unused.map((lease) => this.#call('lease.revoke', { lease }, this.#remaining)),
    );
  }
}

/** No key has been written yet, whatever became of the grant. */
function asDefinite(error: unknown): never {
  if (!(error instanceof RpcError) || error.outcome === 'definite') throw error;
  throw new RpcError('NO_QUORUM', {
    detail: 'etcd did not confirm the lease of the key, so nothing was written.',
  });
}

const leasesOf = (steps: readonly Step[]): readonly (number | undefined)[] =>
  steps.map((step) => (step.type === 'put' ? step.lease : undefined));

export function withLeasesForTtls(call: Call): Call {
  return dispatch(
    {
      'kv.put': async (params, options) => {
        const leases = new WriteLeases(call, options);
        const put = await leases.attach(params);
        return leases.write(
          (remaining) => call('kv.put', put, remaining),
          () => [put.lease],
        );
      },
      'kv.txn': async (params, options) => {
        const leases = new WriteLeases(call, options);
        const success = await leases.attachAll(params.success);
        const failure = await leases.attachAll(params.failure);
        return leases.write(
          (remaining) => call('kv.txn', { ...params, success, failure }, remaining),
          ({ succeeded }) => leasesOf(succeeded ? success : failure),
        );
      },
    },
    call,
  );
}
