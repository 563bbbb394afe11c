/**
 * Memory for arrays that grow with the key-value store. Large arrays grow in place: copying them
 * would block the event loop, and unused parts take no physical memory. V8 does not start a garbage
 * collection because of them.
 */

/**
 * Smaller arrays are copied when they grow, which takes less than a millisecond. Larger ones grow
 * in place.
 */
const IN_PLACE_BYTES = 1_024 * 1_024;

/**
 * Keeps the content of `before`, which must not be used afterwards. A large buffer can grow in
 * place up to `most`.
 */
export function growArrayBuffer(
  before: ArrayBufferLike,
  bytes: number,
  most: number,
): ArrayBufferLike {
  if (before instanceof SharedArrayBuffer && before.growable && before.maxByteLength >= bytes) {
    before.grow(bytes);
    return before;
  }
  const moved =
    bytes < IN_PLACE_BYTES
      ? new ArrayBuffer(bytes)
      : new SharedArrayBuffer(bytes, { maxByteLength: most });
  new Uint8Array(moved).set(new Uint8Array(before));
  return moved;
}
