import { quoteConsoleShellWord, quoteWordIfNeeded } from '../../base/text/quote.ts';
import { compareKeys, prefixRangeEnd } from './key-order.ts';
import { isInRange, type KeyRangeBounds } from './key-range.ts';

export type Right = 'read' | 'write';

/**
 * `write` includes `read`, so a write may return the previous value. The empty prefix stands for
 * all keys.
 */
export interface KeyRule {
  readonly right: Right;
  readonly prefix: string;
}

export interface NamedRules {
  readonly name: string;
  readonly rules: readonly KeyRule[];
}

export const prefixRange = (prefix: string): KeyRangeBounds => ({
  start: prefix,
  end: prefixRangeEnd(prefix),
});

/** A token's fingerprint is derived from this text, so all releases must agree on it. */
export const formatRules = (rules: readonly KeyRule[]): string =>
  rules.map(({ right, prefix }) => `${right} ${quoteWordIfNeeded(prefix)}`).join(', ');

/** Without its quotes, a prefix that is cut short would grant more keys. */
export const formatRulesForFile = (rules: readonly KeyRule[]): string =>
  rules.map(({ right, prefix }) => `${right} ${quoteConsoleShellWord(prefix)}`).join(' ');

/** For messages. */
export const describeRules = (rules: readonly KeyRule[]): string =>
  rules
    .map((rule) => (rule.prefix === '' ? `${rule.right} all keys` : formatRules([rule])))
    .join(', ');

/** The keys that a list of rules allows. Prefixes are compared as bytes. */
export class KeyRights {
  /** Sorted and disjoint. Each is the range of the prefix `start`. */
  readonly ranges: Readonly<Record<Right, readonly KeyRangeBounds[]>>;

  constructor(rules: readonly KeyRule[]) {
    this.ranges = {
      read: toRanges(rules),
      write: toRanges(rules.filter(({ right }) => right === 'write')),
    };
  }

  get readsAll(): boolean {
    return this.ranges.read[0]?.start === '';
  }

  allowsKey(right: Right, key: string): boolean {
    return this.ranges[right].some((range) => key.startsWith(range.start) || isInRange(key, range));
  }

  /** The range must lie within one prefix, whichever keys exist. */
  allowsRange(right: Right, { start, end }: KeyRangeBounds): boolean {
    return this.ranges[right].some(
      (range) =>
        isInRange(start, range) &&
        (range.end === null || (end !== null && compareKeys(end, range.end) <= 0)),
    );
  }
}

function toRanges(rules: readonly KeyRule[]): readonly KeyRangeBounds[] {
  const ranges: KeyRangeBounds[] = [];
  for (const prefix of rules.map((rule) => rule.prefix).sort(compareKeys)) {
    if (!ranges.some((range) => isInRange(prefix, range))) ranges.push(prefixRange(prefix));
  }
  return ranges;
}
