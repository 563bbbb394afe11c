import { expect, it, onTestFinished, vi } from 'vitest';
import { limitUnwinding } from '../../src/cli/run-process.ts';
import { installInterruptHandler, onHandledSignal } from '../../src/commands/terminal/interrupt.ts';
import { createProcessIo } from '../../src/commands/terminal/io.ts';

/** Signals a command that never ends, and lets two seconds pass. */
function signalStuckCommand(finishing?: string) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'setInterval'] });
  vi.spyOn(process, 'kill').mockReturnValue(true);
  const exit = vi.spyOn(process, 'exit').mockReturnValue(undefined as never);
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const io = createProcessIo();
  vi.spyOn(io.out, 'limitWaiting').mockReturnValue();
  onTestFinished(() => {
    onHandledSignal(() => {});
    vi.useRealTimers();
    vi.restoreAllMocks();
  });

  limitUnwinding(io);
  using _ = installInterruptHandler({ finishing });
  process.emit('SIGHUP', 'SIGHUP');
  vi.advanceTimersByTime(2_000);
  return { exits: exit.mock.calls.flat(), said: write.mock.calls.join('') };
}

it('ends a command that does not unwind after a signal', () => {
  expect(signalStuckCommand()).toEqual({ exits: [129], said: 'raftkv-tui: interrupted\n' });
});

it('lets a command finish what must not be cut short, and says so', () => {
  expect(signalStuckCommand('stopping the nodes')).toEqual({
    exits: [],
    said: 'raftkv-tui: still stopping the nodes; a second interruption exits at once\n',
  });
});
