/**
 * Runs a callback of the program without waiting for it. `onError` gets what it throws, also if it
 * is async.
 */
export function runCallback(callback: () => unknown, onError: (error: unknown) => void): void {
  try {
    const result = callback();
    if (result !== undefined) Promise.resolve(result).catch(onError);
  } catch (error) {
    onError(error);
  }
}
