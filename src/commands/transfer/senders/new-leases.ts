import { RpcError } from '../../../base/errors.ts';
import type { GrantedLease } from '../../../client/kv-client.ts';
import type { SourceLease } from '../formats/items.ts';
import type { SenderContext } from './sender.ts';

/** Grants a new lease for each lease in the source of an import. */
export class NewLeases {
  readonly #context: Pick<SenderContext, 'deadlineMs' | 'kv' | 'signal'>;
  readonly #granted = new Map<SourceLease['id'], Promise<GrantedLease>>();

  constructor(context: Pick<SenderContext, 'deadlineMs' | 'kv' | 'signal'>) {
    this.#context = context;
  }

  grant({ id, ttlMs }: SourceLease): Promise<GrantedLease> {
    const { deadlineMs, kv, signal } = this.#context;
    return this.#granted.getOrInsertComputed(id, () =>
      kv.grantLease(ttlMs, { deadlineMs, signal }),
    );
  }

  /** Repeats the write with another lease if the first one has expired during the import. */
  async use(lease: SourceLease, write: (lease: GrantedLease) => Promise<unknown>): Promise<void> {
    for (;;) {
      const isNew = !this.#granted.has(lease.id);
      const granted = this.grant(lease);
      try {
        await write(await granted);
        return;
      } catch (error) {
        if (isNew || !(error instanceof RpcError) || error.kind !== 'LEASE_NOT_FOUND') throw error;
        if (this.#granted.get(lease.id) === granted) this.#granted.delete(lease.id);
      }
    }
  }
}
