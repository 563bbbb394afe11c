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

export interface WeightedValue {
  readonly value: number;
  readonly weight: number;
}

/** The least value at which half of the total weight is reached; null without values. */
export function weightedMedian(items: readonly WeightedValue[]): number | null {
  let missing = items.reduce((sum, { weight }) => sum + weight, 0) / 2;
  for (const { value, weight } of items.toSorted((a, b) => a.value - b.value)) {
    missing -= weight;
    if (missing <= 0) return value;
  }
  return null;
}
