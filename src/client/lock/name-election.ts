/** A leader election among the processes that campaign for one name. The first in the queue leads. */
import { pause } from '../../base/wait.ts';
import type { KvClient } from '../kv-client.ts';
import type { CallOptions } from '../kv-types.ts';
import type { KvValueInput } from '../values.ts';
import { isClaimOn, isRecoverable, listClaims } from './claim.ts';
import type { ClaimOptions, Locks, OwnedName } from './locks.ts';

export interface ElectionWinner {
  readonly value: string;
  /** See `OwnedName.token`. */
  readonly token: number;
}

interface Reading {
  readonly leader: ElectionWinner | null;
  readonly key: string | null;
  readonly revision: number;
}

const RETRY_MS = 200;

export class NameElection {
  readonly #kv: KvClient;
  readonly #locks: Locks;
  readonly name: string;

  constructor(kv: KvClient, locks: Locks, name: string) {
    this.#kv = kv;
    this.#locks = locks;
    this.name = name;
  }

  /** Resolves once this process leads. All processes can read `value`, for instance an address of the leader. */
  campaign(value: KvValueInput, options: ClaimOptions = {}): Promise<OwnedName> {
    return this.#locks.acquire(this.name, value, options);
  }

  /** Null if no process leads. */
  async leader(options: CallOptions = {}): Promise<ElectionWinner | null> {
    return (await this.#read(options)).leader;
  }

  /** Yields the current leader and each later one; null while there is none. Leaders that led only briefly may be skipped. */
  async *observe(options: CallOptions = {}): AsyncGenerator<ElectionWinner | null, void, undefined> {
    let last = await this.#read(options);
    yield last.leader;
    for (let next = await this.#next(last, options); next !== null; next = await this.#next(last, options)) {
      if (next.leader?.token !== last.leader?.token || next.leader?.value !== last.leader?.value) yield next.leader;
      last = next;
    }
  }

  /** Reads again when the leader may have changed. Null after an abort. */
  async #next(last: Reading, options: CallOptions): Promise<Reading | null> {
    for (let isRetry = false; options.signal?.aborted !== true; isRetry = true) {
      try {
        return isRetry || (await this.#untilChange(last, options)) ? await this.#read(options) : null;
      } catch (error) {
        if (!options.signal?.aborted && (this.#locks.isClosed || !isRecoverable(error))) throw error;
        await pause(RETRY_MS, options.signal);
      }
    }
    return null;
  }

  /** False if the watch ends first. */
  async #untilChange({ key, revision }: Reading, options: CallOptions): Promise<boolean> {
    const keys = key === null ? { prefix: `${this.name}/` } : { key };
    for await (const { kv } of this.#kv.watch({ ...keys, fromRevision: revision + 1 }, options)) {
      if (key !== null || (kv !== null && isClaimOn(this.name, kv))) return true;
    }
    return false;
  }

  async #read(options: CallOptions): Promise<Reading> {
    const { claims, revision } = await listClaims(this.#kv, this.name, options);
    const [first] = claims;
    if (first === undefined) return { leader: null, key: null, revision };
    return { leader: { value: first.value, token: first.createRevision }, key: first.key, revision };
  }
}
