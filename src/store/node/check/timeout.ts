/** A disk or a name server that hangs must hold up neither a start nor `doctor`. */
const TIMEOUT_MS = 2_000;

export const describeTimeout = (timeoutMs: number): string => `no answer within ${timeoutMs} ms`;

export function withinTimeout<Result>(
  work: Promise<Result>,
  timeoutMs: number = TIMEOUT_MS,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(describeTimeout(timeoutMs))), timeoutMs);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
