/**
 * Notices a long turn of the event loop while it lasts. Node serves all ready sockets before it
 * runs a timer, and has no limit on their number. When thousands of clients call or disconnect at
 * once, one turn takes seconds, even if their calls only join a queue. So the work for each client
 * reports here, and what cannot wait for a timer runs in between.
 */
import { performance } from 'node:perf_hooks';

/**
 * Gets the time for which this turn has served clients. It runs in the middle of their work, so it
 * must not change state.
 */
type Listener = (busyMs: number) => void;

const listeners = new Set<Listener>();
let startedAt: number | null = null;

function endTurn(): void {
  startedAt = null;
}

/** Call it wherever one turn can do something for every connection. */
export function noteClientWork(): void {
  if (listeners.size === 0) return;
  if (startedAt === null) {
    startedAt = performance.now();
    setImmediate(endTurn);
    return;
  }
  const busyMs = performance.now() - startedAt;
  for (const listener of listeners) listener(busyMs);
}

/** Returns the function that removes the listener. */
export function onClientWork(listener: Listener): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}
