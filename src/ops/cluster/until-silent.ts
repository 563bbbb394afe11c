import type { PutOrDeleteEvent } from '../../client/kv-client.ts';

/** Yields the events of an etcd watch until none has arrived for `silenceMs` milliseconds: all old events were then sent. */
export async function* untilSilent(events: AsyncIterable<PutOrDeleteEvent>, silenceMs: number): AsyncGenerator<PutOrDeleteEvent> {
  const iterator = events[Symbol.asyncIterator]();
  for (;;) {
    let timer: NodeJS.Timeout | undefined;
    const silence = new Promise<null>((resolve) => {
      timer = setTimeout(() => resolve(null), silenceMs);
    });
    const next = iterator.next();
    // After the silence, the caller ends the watch, so its pending next event may reject. That error is ignored.
    next.catch(() => {});
    const result = await Promise.race([next, silence]).finally(() => clearTimeout(timer));
    if (result === null || result.done === true) return;
    yield result.value;
  }
}
