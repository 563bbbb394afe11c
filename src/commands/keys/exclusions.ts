/** The keys and folders that `--except` leaves out of `diff` and `copy`. */

import { quoteConsoleShellWord } from '../../base/text/quote.ts';
import { UsageError } from '../../base/usage-error.ts';
import { type Flag, flag } from '../flag.ts';
import type { KeySelection } from './change/selection.ts';

export const EXCEPT_FLAG: Flag<readonly string[]> = {
  ...flag.list('leave out this row, or a folder ending in / or :; may be repeated', 'name'),
  kind: 'key',
};

export const isFolderName = (name: string): boolean => /[/:]$/.test(name);

/** `name` is the part of its keys after the prefix. */
export interface Exclusion extends KeySelection {
  readonly typed: string;
}

export function checkExceptFlag(names: readonly string[], isPrefix: boolean): void {
  if (names.length > 0 && !isPrefix) {
    throw new UsageError('--except needs --prefix', {
      next: 'add --prefix, or leave out --except',
    });
  }
  if (names.includes('')) {
    throw new UsageError('--except is empty', { next: 'check for an empty variable' });
  }
}

/** A command asks `has` about each of its keys, and then refuses what `listUnmatched` returns. */
export class Exclusions {
  readonly #all: readonly Exclusion[];
  readonly #keys: ReadonlyMap<string, readonly Exclusion[]>;
  readonly #folders: readonly Exclusion[];
  readonly #matched = new Set<Exclusion>();

  /**
   * A name that begins with one of `prefixes` is a whole key, and the first of them counts. Any
   * other name is the part after the prefix.
   */
  constructor(names: readonly string[], prefixes: readonly string[]) {
    this.#all = names.map((typed) => ({
      typed,
      name: typed.slice(prefixes.find((prefix) => typed.startsWith(prefix))?.length ?? 0),
      isPrefix: isFolderName(typed),
    }));
    this.#keys = Map.groupBy(
      this.#all.filter(({ isPrefix }) => !isPrefix),
      ({ name }) => name,
    );
    this.#folders = this.#all.filter(({ isPrefix }) => isPrefix);
  }

  /** `rest` is the part of a key after its prefix. */
  has(rest: string): boolean {
    if (this.#all.length === 0) return false;
    const matches = [
      ...(this.#keys.get(rest) ?? []),
      ...this.#folders.filter(({ name }) => rest.startsWith(name)),
    ];
    for (const each of matches) this.#matched.add(each);
    return matches.length > 0;
  }

  listUnmatched(): readonly Exclusion[] {
    return this.#all.filter((each) => !this.#matched.has(each));
  }
}

/** A mistyped name would let through the very key that the user wants to keep out. */
export const unmatchedError = ({ typed }: Exclusion): UsageError =>
  new UsageError(`--except ${quoteConsoleShellWord(typed)} matches no key`, {
    next: 'write the name as its row shows it; the name of a folder ends in / or :',
  });
