import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { PackedRecordQueue } from '../../src/base/packed-record-queue.ts';
import { collectGarbage } from '../../src/store/node/process/memory-limit-monitor.ts';

/** Fills three pages and drops their records. Returns the last page. */
function fillAndDrop(queue: PackedRecordQueue): WeakRef<Buffer> {
  queue.push(200_000);
  queue.push(200_000);
  const page = new WeakRef(queue.push(200_000).bytes);
  queue.drop(3);
  return page;
}

it('reuses a free page', () => {
  const queue = new PackedRecordQueue();
  const page = fillAndDrop(queue);
  expect(queue.push(1).bytes === page.deref()).toBe(true);
});

it('gives its free pages up to a garbage collection', async () => {
  const queue = new PackedRecordQueue();
  const page = fillAndDrop(queue);
  // A weak reference keeps its target until the end of the turn.
  await setImmediate();
  await collectGarbage();
  expect(page.deref()?.length).toBeUndefined();
  expect(queue.push(1).at).toBe(0);
});
