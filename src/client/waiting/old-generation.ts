/**
 * The size of the old generation, in which waiting calls stay. V8 reports only the limit of both
 * generations, of which the young one is the larger if Node's options make the old one small. Those
 * options take precedence over the limit of a worker thread.
 */
export function findOldGenerationBytes(
  heapLimitBytes: number,
  nodeOptions: string,
  workerMebibytes = 0,
): number {
  const sizes = [...nodeOptions.replaceAll('_', '-').matchAll(/--max-old-space-size=(\d+)/g)];
  const mebibytes = Number(sizes.at(-1)?.[1] ?? 0) || workerMebibytes;
  return mebibytes > 0 ? Math.min(heapLimitBytes, mebibytes * 2 ** 20) : heapLimitBytes;
}
