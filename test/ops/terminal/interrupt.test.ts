import { expect, it, onTestFinished, vi } from 'vitest';
import { installInterruptHandler } from '../../../src/ops/terminal/interrupt.ts';

it('exits at a second Ctrl-C, but not at a forwarded copy of the first', () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(5_000);
  const exit = vi.spyOn(process, 'exit').mockReturnValue(undefined as never);
  const { done, signal } = installInterruptHandler();
  onTestFinished(() => {
    done();
    vi.restoreAllMocks();
  });
  process.emit('SIGINT', 'SIGINT');
  now.mockReturnValue(5_010);
  process.emit('SIGINT', 'SIGINT');
  expect(signal.aborted).toBe(true);
  expect(exit).not.toHaveBeenCalled();
  now.mockReturnValue(5_300);
  process.emit('SIGINT', 'SIGINT');
  expect(exit).toHaveBeenCalledWith(130);
});
