/**
 * On Linux, Node opens a file to measure memory, and throws if the process is out of descriptors.
 * The last value is used then.
 */

function keepLast(measure: () => number): () => number {
  let last = 0;
  return () => {
    try {
      last = measure();
    } catch {
      // The node reports the lack of descriptors separately.
    }
    return last;
  };
}

export const measureResidentBytes: () => number = keepLast(() => process.memoryUsage.rss());
export const measureBufferBytes: () => number = keepLast(() => process.memoryUsage().arrayBuffers);
