import type { Clock } from '../../base/clock.ts';
import { LIMITS } from '../../base/limits.ts';
import type { ClientRequest, HeldCall, HoldVerdict } from '../calls/hold-methods.ts';

const LIST_WAIT_MS = 1_000;
/** These bounds keep a list within one frame. */
const MAX_LISTED = { calls: 8, texts: 256, textLength: 160 };

export type Holder = Pick<HeldCall, 'client' | 'connection' | 'etcdClientPort'>;

/**
 * The calls that wait for an admin's verdict under the client fault `hold`. A link stops each call
 * here before it runs and before its reply. `explore` lists and releases them, so it can aim a
 * fault at one request, and crash a program at an exact moment.
 */
export class HeldCalls {
  readonly #clock: Clock;
  readonly #isHeld: (holder: Holder) => boolean;
  readonly #held = new Map<
    number,
    { readonly call: HeldCall; readonly resolve: (verdict: HoldVerdict) => void }
  >();
  readonly #listeners = new Set<() => void>();
  #lastId = 0;
  #lastCall = 0;

  constructor(clock: Clock, isHeld: (holder: Holder) => boolean) {
    this.#clock = clock;
    this.#isHeld = isHeld;
  }

  /** Returns the function that holds this call at one of its stages. */
  begin(holder: Holder, whole: ClientRequest): (stage: HeldCall['stage']) => Promise<HoldVerdict> {
    this.#lastCall += 1;
    const request = { ...whole, keys: shorten(whole.keys), leases: shorten(whole.leases) };
    const shared = { ...holder, request, call: this.#lastCall };
    return async (stage) => {
      if (!this.#isHeld(holder)) return 'pass';
      if (this.#held.size >= LIMITS.heldMessages) return 'close';
      const { promise, resolve } = Promise.withResolvers<HoldVerdict>();
      this.#lastId += 1;
      this.#held.set(this.#lastId, { call: { ...shared, id: this.#lastId, stage }, resolve });
      for (const listener of this.#listeners) listener();
      return promise;
    };
  }

  async list(after: number): Promise<HeldCall[]> {
    const find = (): HeldCall[] =>
      [...this.#held.values()].flatMap(({ call }) => (call.id > after ? call : []));
    if (find().length === 0) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const cancelTimer = this.#clock.inBackground(LIST_WAIT_MS, resolve);
      this.#listeners.add(resolve);
      await promise;
      this.#listeners.delete(resolve);
      cancelTimer();
    }
    return find().slice(0, MAX_LISTED.calls);
  }

  release(id: number, verdict: HoldVerdict): void {
    this.#held.get(id)?.resolve(verdict);
    this.#held.delete(id);
  }

  /** Passes the calls whose rule has ended. */
  review(): void {
    for (const [id, { call }] of this.#held) if (!this.#isHeld(call)) this.release(id, 'pass');
    for (const listener of this.#listeners) listener();
  }
}

function shorten(texts: readonly string[]): string[] {
  return [...new Set(texts)]
    .slice(0, MAX_LISTED.texts)
    .map((text) => text.slice(0, MAX_LISTED.textLength));
}
