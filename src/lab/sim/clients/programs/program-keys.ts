/**
 * The keys of the programs. They sort before those of the callers, whose ranges therefore do not
 * include them.
 */

/** The keys that each program mirrors. */
export const MIRRORED_PREFIX = 'Data/';

export interface ProgramKeys {
  readonly lock: string;
  readonly election: string;
  readonly counter: string;
  readonly fenced: string;
  readonly leased: string;
  readonly watched: string;
  readonly data: readonly string[];
  /** Only one client writes this key, since the order of writes holds only within a client. */
  readonly ordered: string;
}

/** `client` counts the clients that the program has opened. */
export function programKeysOf(program: string, client: number): ProgramKeys {
  return {
    lock: 'Lock',
    election: 'Election',
    counter: `${MIRRORED_PREFIX}counter`,
    fenced: `${MIRRORED_PREFIX}fenced`,
    leased: `${MIRRORED_PREFIX}${program}/leased`,
    watched: `Watched/${program}`,
    data: ['a', 'b', 'c'].map((name) => `${MIRRORED_PREFIX}${program}/${name}`),
    ordered: `Ordered/${program}/${client}`,
  };
}
