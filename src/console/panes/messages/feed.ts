/**
 * Forwards the message trace, and the state of virtual time, from the driver to the console and its
 * recording.
 */

import type { ClusterDriver, ClusterEvent } from '../../../cluster/driver.ts';
import type { ClusterRecording } from '../../../cluster/recording/recording.ts';
import type { Sink, Timers } from '../../state/pane.ts';
import { traceView } from './lines.ts';

const FRAME_MS = 250;

/** Returns a function that stops it. */
export function startTraceFeed(
  driver: ClusterDriver,
  store: Sink,
  timers: Timers,
  recording: ClusterRecording,
): () => void {
  let cancel: (() => void) | null = null;
  let readAt = 0;
  const soon = (): void => {
    cancel ??= timers.after(FRAME_MS, flush);
  };

  const feed = driver.followMessages?.(() => (driver.debugger === undefined ? soon() : flush()));
  if (feed === undefined) {
    store.dispatch({ type: 'trace', trace: null });
    return () => {};
  }

  // A past moment keeps the trace that it was opened with, since newer messages evict its own.
  const isCached = (): boolean => store.state.moment !== null && store.state.moment.wall < readAt;
  const flush = (): void => {
    cancel = null;
    const trace = feed.read();
    recording.messages = trace;
    if (isCached()) return;

    const stamp = { now: timers.now(), wall: timers.wall() };
    readAt = stamp.wall;
    const status = driver.debugger?.status();
    if (status !== undefined) {
      const events: ClusterEvent[] = [];
      driver.onEvent((event) => events.push(event))();
      const checks = driver.checks?.status() ?? null;
      const data = {
        status: driver.status(),
        checks,
        ownsNodes: false,
        events: [],
        dropped: 0,
        ...stamp,
      };
      store.dispatch(
        { type: 'trace', trace, debug: { status, events } },
        { type: 'data', ...data },
      );
    } else if (store.state.view === 'messages') {
      store.dispatch({ type: 'trace', trace }, { type: 'clock', ...stamp });
    } else {
      store.take({ type: 'trace', trace });
    }
  };

  const unsubscribe = store.subscribe(() => {
    feed.setDetailed(store.state.view === 'messages');
    if (recording.messages !== traceView.get(store.state).trace && !isCached()) soon();
  });

  flush();
  return () => {
    unsubscribe();
    feed.stop();
    cancel?.();
  };
}
