import { RpcError } from '../../base/errors.ts';
import type { Runtime } from '../runtime.ts';

/** Each kind of call may take this much, however much the others take. */
export const RESERVED_BYTES = 18 * 2 ** 20;

const REFUSAL =
  'The unfinished calls of this program take a quarter of its heap, so this call was not sent. Await some calls before you make more, give them a deadlineMs, or raise --max-old-space-size.';

/**
 * The rule of admission, for one kind of call of one client. It keeps an outage or an overload from
 * filling the heap. An allowance becomes full only when the program awaits something, so a loop is
 * never cut in two. The errors for the rest of a loop would take as much room as its small calls.
 */
export class Allowance {
  readonly #runtime: Runtime;
  #bytes = 0;
  #isInLoop = false;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  get isFull(): boolean {
    if (this.#isInLoop || this.#bytes <= RESERVED_BYTES) return false;

    const { callMemory } = this.#runtime;
    return callMemory.usedBytes > callMemory.limitBytes();
  }

  take(bytes: number): void {
    const mayBeginLoop = !this.#isInLoop && !this.isFull;
    this.#bytes += bytes;
    this.#runtime.callMemory.usedBytes += bytes;
    if (!mayBeginLoop || this.#bytes <= RESERVED_BYTES) return;

    this.#isInLoop = true;
    void Promise.resolve().then(() => {
      this.#isInLoop = false;
    });
  }

  free(bytes: number): void {
    this.#bytes -= bytes;
    this.#runtime.callMemory.usedBytes -= bytes;
  }

  /**
   * A loop that repeats a refused call must not keep the calls ahead of it from finishing. The error
   * is made in the next turn too, since its stack would otherwise keep the call's values in memory.
   */
  refuse(): Promise<never> {
    return new Promise((_, reject) => {
      this.#runtime.clock.nextTurn(() => reject(new RpcError('OVERLOADED', { detail: REFUSAL })));
    });
  }
}
