/** How the size of keys is counted, and how keys are grouped by their prefixes. */

/** Estimated memory that the store needs for each key, besides the key's text and value. */
export const KEY_OVERHEAD_BYTES = 128;

export interface PrefixUsage {
  /**
   * Key prefix whose usage this row shows, up to and including a separator. A key without a
   * separator after the parent prefix has its own row.
   */
  readonly prefix: string;
  readonly keys: number;
  /**
   * Total size of the keys with this prefix and of their values. It is estimated from a sample if
   * there are many keys.
   */
  readonly bytes: number;
  /** Counts recent writes only. */
  readonly writes: number;
  /**
   * The client sessions with the most recent writes to this prefix, in descending order; `session`
   * is null for clients without one, which are told apart by `name` where it is known.
   */
  readonly writers: readonly {
    readonly session: number | null;
    readonly name?: string;
    readonly writes: number;
  }[];
}

export interface PrefixUsageQuery {
  readonly prefix: string;
  readonly separators: string;
  /** Asks for the page of rows from this name on. */
  readonly start?: string | undefined;
}

export interface PrefixUsageReport {
  /** Storage use and recent writes of each key prefix, the largest in bytes first. */
  readonly rows: readonly PrefixUsage[];
  readonly keys: number;
  /**
   * Number of recent writes that the report counted in the whole store. `since` is the time of the
   * oldest in milliseconds since 1970; null without writes.
   */
  readonly recentWrites: number;
  readonly since: number | null;
  /** The first prefix that has no row of its own. It is absent if all have one. */
  readonly next?: string | undefined;
}

/**
 * Creates a function that returns the prefix of a key one level below `parent`, for example `user:`
 * for `user:7:name` below the empty prefix. It is the whole key if no separator follows.
 */
export function prefixFinder(parent: string, separators: string): (key: string) => string {
  const escaped = [...separators].map((each) => `\\u{${each.codePointAt(0)?.toString(16)}}`);
  const upToSeparator = new RegExp(`^.*?[${escaped.join('')}]`, 'su');
  return (key) => {
    const level = upToSeparator.exec(key.slice(parent.length))?.[0];
    return level === undefined ? key : key.slice(0, parent.length + level.length);
  };
}
