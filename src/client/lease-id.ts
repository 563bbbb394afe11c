/**
 * A lease id is opaque outside the store that granted it: callers compare it, print it and pass it
 * back. This store's ids are numbers. etcd's have 63 bits, more than a number holds, so its driver
 * puts their hexadecimal text in the same fields. That is also how etcdctl prints them, and how
 * they appear in the keys of locks.
 */
export function hexLeaseId(hex: string): number {
  return hex.toLowerCase().replace(/^0+(?=.)/, '') as unknown as number;
}
