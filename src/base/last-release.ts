/** The release before this one. Its nodes and those of this release can form a cluster. */
export const LAST_RELEASE = '0.15.0';
