import { vi } from 'vitest';

/**
 * Calls the listeners of a signal. Once `conf` is loaded, one of them answers with the real signal,
 * which would arrive after the test and could end its worker.
 */
export function emitSignal(signal: NodeJS.Signals): void {
  using _ = vi.spyOn(process, 'kill').mockReturnValue(true);
  process.emit(signal, signal);
}
