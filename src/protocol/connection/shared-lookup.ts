/**
 * Resolves host names so that a silent name does not delay the others. By default Node runs only
 * two lookups at a time, and none can be cancelled, so retries would fill its queue. Therefore all
 * callers share one pending lookup for each name, and the names whose last lookup timed out take
 * turns, which leaves one place free.
 *
 * A process that knows only one name has no other name to delay, and no other way to its cluster.
 * It repeats a slow lookup once, since the query may have been lost.
 */
import type { Clock } from '../../base/clock.ts';

/** The shortest timeout that a resolver can be given. */
const SLOW_MS = 1_000;
/** Longer than the pause between two attempts to connect. */
const KEEP_MS = 3_000;

export type Resolve<Result> = (host: string) => Promise<Result>;

export function shareLookups<Result>(
  clock: Pick<Clock, 'now'>,
  resolve: Resolve<Result>,
): Resolve<Result> {
  const shared = new Map<
    string,
    { readonly result: Promise<Result>; readonly expiresAt: number }
  >();
  const silentNames = new Set<string>();
  const names = new Set<string>();
  let repeatAt = Number.POSITIVE_INFINITY;
  let lastTurn: Promise<unknown> = Promise.resolve();

  const run = async (host: string): Promise<Result> => {
    const startedAt = clock.now();
    const result = resolve(host);
    const [{ status }] = await Promise.allSettled([result]);
    const tookMs = clock.now() - startedAt;
    shared.delete(host);
    silentNames.delete(host);
    if (tookMs < SLOW_MS) return result;

    if (status === 'rejected') silentNames.add(host);
    // The attempts that waited for a late answer may have timed out, so it is kept for the next
    // one.
    else shared.set(host, { result, expiresAt: clock.now() + KEEP_MS });

    return result;
  };

  const runInTurn = (host: string): Promise<Result> => {
    const result = lastTurn.then(() => run(host));
    lastTurn = Promise.allSettled([result]);
    return result;
  };

  return (host) => {
    const known = shared.get(host);
    const isPending = known?.expiresAt === Number.POSITIVE_INFINITY;
    const isRepeat = names.add(host).size === 1 && isPending && clock.now() >= repeatAt;
    if (known !== undefined && clock.now() < known.expiresAt && !isRepeat) return known.result;
    const isSilent = silentNames.has(host);
    const result = isSilent ? runInTurn(host) : run(host);
    repeatAt = isRepeat || isSilent ? Number.POSITIVE_INFINITY : clock.now() + SLOW_MS;
    shared.set(host, { result, expiresAt: Number.POSITIVE_INFINITY });
    return result;
  };
}
