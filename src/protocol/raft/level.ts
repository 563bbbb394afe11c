/**
 * A cluster's level is the stored format that all its members are known to understand. Log entries
 * and snapshots of a format may be used only from its level on (docs/decisions/0029-levels.md).
 */
export type ClusterLevel = 6 | 7;

/** Every log begins at this level. */
export const FIRST_LEVEL: ClusterLevel = 6;
export const NEWEST_LEVEL: ClusterLevel = 7;

/** Returns null for a number that is not a level of this release. */
export const toClusterLevel = (number: number): ClusterLevel | null =>
  number === 6 || number === 7 ? number : null;
