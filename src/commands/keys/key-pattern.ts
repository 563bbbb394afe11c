/**
 * Converts key patterns of redis-cli to key ranges. Only patterns that select a prefix can be
 * converted.
 */

import { type AdviceTarget, formatCommand } from '../advised-command.ts';

const GLOB = /[*?]|\[.*\]/;

export function isKeyGlobPattern(text: string): boolean {
  return GLOB.test(text);
}

/** The key prefix of a glob pattern such as `user:*`; null for patterns of another form. */
export function prefixFromGlobPattern(pattern: string): string | null {
  const prefix = pattern.slice(0, -1);
  return pattern.endsWith('*') && !/[*?[]/.test(prefix) ? prefix : null;
}

/** What to type for a pattern that is not a prefix. `search` knows `*`, and `?` beside one. */
export function adviseOnPattern(target: AdviceTarget, pattern: string): string {
  const isSearchPattern = pattern.includes('*') && !/^!|\s|\[.*\]/.test(pattern);
  return isSearchPattern
    ? `to list the keys that match it: ${formatCommand(target, 'search', [pattern])}`
    : 'write PREFIX*, or use search, which takes patterns with *';
}
