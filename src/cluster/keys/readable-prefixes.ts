import { quoteWordIfNeeded } from '../../base/text/quote.ts';
import { joinWithConjunction } from '../../base/text/wording.ts';
import { isInRange } from '../../protocol/keys/key-range.ts';
import { KeyRights, type NamedRules, prefixRange } from '../../protocol/keys/key-rights.ts';

/**
 * The readable prefixes within `prefix`. If all or nothing of it is readable, that is `prefix`
 * itself, and the node decides.
 */
export function readablePrefixes(token: NamedRules | undefined, prefix: string): readonly string[] {
  const prefixes = new KeyRights(token?.rules ?? []).ranges.read.map(({ start }) => start);
  const within = prefixes.filter((each) => isInRange(each, prefixRange(prefix)));
  return within.length === 0 ? [prefix] : within;
}

/** Says which part of `prefix` is shown; null if nothing is left out. */
export function describeReadablePart(token: NamedRules | undefined, prefix = ''): string | null {
  const prefixes = readablePrefixes(token, prefix);
  if (token === undefined || prefixes[0] === prefix) return null;
  return `the token "${token.name}" shows only the keys under ${joinWithConjunction(prefixes.map(quoteWordIfNeeded))}`;
}
