/** The memory and disk that a node needs for a quota. docs/operate/capacity.md explains them. */

export const memoryBytesFor = (quotaBytes: number): number => 3 * quotaBytes + 256 * 2 ** 20;

export const diskBytesFor = (quotaBytes: number): number => 5 * quotaBytes + 1e9;
