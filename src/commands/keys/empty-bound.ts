import { UsageError } from '../../base/usage-error.ts';

/** An empty variable in a script must not widen a delete. */
export function assertBoundsNotEmpty(bounds: readonly string[]): void {
  if (!bounds.includes('')) return;

  throw bounds.every((bound) => bound === '')
    ? new UsageError('an empty bound would match all keys', {
        next: 'write del --all to delete them',
      })
    : new UsageError('a bound of the range is empty', {
        next: 'leave its flag out if the range has no such bound',
      });
}
