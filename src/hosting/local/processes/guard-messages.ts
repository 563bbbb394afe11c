/** Messages from a console to its guard process, one per line. */

/**
 * Message to the guard process, sent before a console exits normally: there is nothing to clean up.
 */
export const GUARD_RELEASE = 'release';
/** Message to the guard process, sent if the nodes must keep running after the console ends. */
export const GUARD_KEEP_NODES = 'keep-nodes';
