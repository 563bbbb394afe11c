/** Messages from a console to its guard process, one per line. */

/** Message to the guard process, sent before a console exits normally: there is nothing to clean up. */
export const CLEANUP_GUARD_RELEASE_MESSAGE = 'release';
/** Message to the guard process, sent if the nodes must keep running after the console ends. */
export const CLEANUP_GUARD_KEEP_NODES_MESSAGE = 'keep-nodes';
