import { expect, it, onTestFinished, vi } from 'vitest';
import { asLogIndex, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import type { LogEntry } from '../../../../src/protocol/raft/log-entry.ts';
import { encodeKvCommand } from '../../../../src/store/kv/command-text.ts';
import { replayLog } from '../../../../src/store/offline/recovery/folder-facts.ts';

it('notices an interruption in the middle of a long replay', async () => {
  const entries = Array.from(
    { length: 100 },
    (_, at): LogEntry => ({
      index: asLogIndex(at + 1),
      term: asTerm(1),
      time: asWallClockTime(1),
      kind: 'command',
      data: encodeKvCommand({ type: 'put', key: `k${at}`, value: '', request: null }),
    }),
  );

  const log = { snapshot: null, entries, last: { index: asLogIndex(100), term: asTerm(1) } };
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => {
    nowMs += 10;
    return nowMs;
  });
  onTestFinished(() => clock.mockRestore());
  expect((await replayLog(log)).size).toBe(100);

  // A signal of the system is handled only between two turns of the event loop.
  const interrupt = new AbortController();
  setImmediate(() => interrupt.abort());
  await expect(replayLog(log, log.last.index, interrupt.signal)).rejects.toThrow('aborted');
});
