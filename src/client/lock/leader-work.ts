/**
 * The functions that `lead()` is running in one client. An orderly end stops them and waits for
 * them before it resigns, so that the work of the next leader does not overlap with them.
 */
export class LeaderWork {
  readonly #stop = new AbortController();
  readonly #running = new Set<Promise<void>>();

  /** Aborts when the client begins to end. */
  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  get isRunning(): boolean {
    return this.#running.size > 0;
  }

  async run<T>(work: () => T | Promise<T>): Promise<T> {
    const done = Promise.withResolvers<void>();
    this.#running.add(done.promise);
    try {
      return await work();
    } finally {
      this.#running.delete(done.promise);
      done.resolve();
    }
  }

  /** Resolves when all work has returned or thrown. */
  async stop(reason: Error): Promise<void> {
    this.#stop.abort(reason);
    await Promise.all(this.#running);
  }
}
