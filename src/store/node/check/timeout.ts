/** A disk or a name server that hangs must hold up neither a start nor `doctor`. */
const TIMEOUT_MS = 2_000;

export class CheckTimeoutError extends Error {}

export function withinTimeout<Result>(
  work: Promise<Result>,
  timeoutMs: number = TIMEOUT_MS,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(
      () => reject(new CheckTimeoutError(`no answer within ${timeoutMs} ms`)),
      timeoutMs,
    );
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
