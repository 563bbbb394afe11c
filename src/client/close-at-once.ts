/**
 * An async generator runs `return` only after its pending `next` has settled, which may be never if
 * it waits for a change. Here `return` and `throw` first abort the signal by which it waits.
 */
export function closingAtOnce<T>(
  signal: AbortSignal | undefined,
  open: (signal: AbortSignal) => AsyncGenerator<T, void, undefined>,
): AsyncGenerator<T, void, undefined> {
  const closed = new AbortController();
  const either = signal === undefined ? closed.signal : AbortSignal.any([signal, closed.signal]);

  async function* untilClosed(): AsyncGenerator<T, void, undefined> {
    try {
      yield* open(either);
    } catch (error) {
      if (!closed.signal.aborted) throw error;
    }
  }

  const generator = untilClosed();
  const finish = generator.return.bind(generator);
  generator.return = (value) => {
    closed.abort();
    return finish(value);
  };
  generator.throw = async (error: unknown) => {
    await generator.return();
    throw error;
  };
  return generator;
}
