/** `min` wins if it is above `max`. */
export function clamp(value: number, min: number, max: number): number {
  return Math.max(min, Math.min(max, value));
}

/** Binary search: returns the first index in [from, to) for which `isBefore` is false, or `to`. */
export function bisect(from: number, to: number, isBefore: (at: number) => boolean): number {
  let low = from;
  for (let high = to; low < high;) {
    const middle = (low + high) >>> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
