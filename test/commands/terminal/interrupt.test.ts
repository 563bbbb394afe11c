import { expect, it, onTestFinished, vi } from 'vitest';
import {
  explainOnInterrupt,
  installInterruptHandler,
  lendKeyboard,
} from '../../../src/commands/terminal/interrupt.ts';
import { emitSignal } from '../../support/emit-signal.ts';

it('exits at a second Ctrl-C, but not at a forwarded copy of the first', () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(5_000);
  const exit = vi.spyOn(process, 'exit').mockReturnValue(undefined as never);
  const { done, signal } = installInterruptHandler();
  onTestFinished(() => {
    done();
    vi.restoreAllMocks();
  });

  emitSignal('SIGINT');
  now.mockReturnValue(5_010);
  emitSignal('SIGINT');
  expect(signal.aborted).toBe(true);
  expect(exit).not.toHaveBeenCalled();
  now.mockReturnValue(5_300);
  emitSignal('SIGINT');
  expect(exit).toHaveBeenCalledWith(130);
});

it('leaves Ctrl-C to an editor, but not SIGTERM', async () => {
  using handler = installInterruptHandler();
  using _ = lendKeyboard();
  emitSignal('SIGINT');
  emitSignal('SIGTERM');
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
