/**
 * Converts key patterns of redis-cli to key ranges. Only patterns that select a prefix can be
 * converted.
 */

const GLOB = /[*?]|\[.*\]/;

export function isKeyGlobPattern(text: string): boolean {
  return GLOB.test(text);
}

/** The key prefix of a glob pattern such as `user:*`; null for patterns of another form. */
export function prefixFromGlobPattern(pattern: string): string | null {
  const prefix = pattern.slice(0, -1);
  return pattern.endsWith('*') && !/[*?[]/.test(prefix) ? prefix : null;
}
