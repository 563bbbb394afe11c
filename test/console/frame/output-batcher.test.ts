import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { OutputBatcher } from '../../../src/console/frame/output-batcher.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('hands over what came in the meantime, all at once', () => {
  const shown: (readonly string[])[] = [];
  const telling = new OutputBatcher((lines) => void shown.push(lines));
  expect(telling.emit({ lines: ['a'] })).toBeUndefined();
  expect(telling.emit({ lines: ['b'] })).toBeUndefined();
  expect(shown).toEqual([]);
  vi.advanceTimersByTime(60);
  expect(shown).toEqual([['a', 'b']]);
  telling.emit({ lines: ['last'] });
  telling.flush();
  telling.flush();
  vi.advanceTimersByTime(60);
  expect(shown.slice(1)).toEqual([['last']]);
});

it('lets a flood go on before the next frame, and hands over only its end', async () => {
  const shown: (readonly string[])[] = [];
  const batcher = new OutputBatcher((lines) => void shown.push(lines));
  const lines = Array.from({ length: 3_000 }, (_, at) => `${at}`);
  const onTurn = vi.fn();

  void batcher.emit({ lines })?.then(onTurn);
  await vi.advanceTimersByTimeAsync(1);
  expect(onTurn).toHaveBeenCalled();
  expect(shown).toEqual([]);

  vi.advanceTimersByTime(60);
  expect(shown).toEqual([lines.slice(-500)]);
});
