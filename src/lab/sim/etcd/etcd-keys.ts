/**
 * The programs for etcd and their keys, which sort before those of the callers, whose ranges
 * therefore do not include them.
 */

export const ETCD_PROGRAMS = ['e1', 'e2', 'e3'] as const;
export const ETCD_PREFIX = 'Etcd/';
export const LOCK_NAME = `${ETCD_PREFIX}lock`;
export const DATA_RANGE = { start: `${ETCD_PREFIX}data/`, end: `${ETCD_PREFIX}data0` } as const;
export const DATA_KEYS = ['a', 'b'].map((name) => DATA_RANGE.start + name);
/** What these keys and the claims of the lock usually count against a quota. */
export const USUAL_ETCD_BYTES = 600;
