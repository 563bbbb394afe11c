import { expect, it, onTestFinished, vi } from 'vitest';
import {
  explainOnInterrupt,
  installInterruptHandler,
  lendKeyboard,
} from '../../../src/commands/terminal/interrupt.ts';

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

it('leaves Ctrl-C to an editor, but not SIGTERM', async () => {
  using handler = installInterruptHandler();
  using _ = lendKeyboard();
  process.emit('SIGINT', 'SIGINT');
  process.emit('SIGTERM', 'SIGTERM');
  expect(await handler.interrupted).toBe('SIGTERM');
});

it('ends an interrupted process that ignores its own signal, as the first process of a container does', async () => {
  vi.spyOn(process, 'kill').mockReturnValue(true);
  const exit = vi.spyOn(process, 'exit').mockReturnValue(undefined as never);
  onTestFinished(() => void vi.restoreAllMocks());
  const explained = new Promise<void>((resolve) => explainOnInterrupt(resolve));
  process.emit('SIGINT', 'SIGINT');
  await explained;
  expect(exit).toHaveBeenCalledWith(130);
});
