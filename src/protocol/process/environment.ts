/** The variables that a command sets for a node that it starts. */

/**
 * The path of the local cluster's cluster.json. The nodes of a deployment do not have this
 * variable.
 */
export const CLUSTER_FILE_ENV_VARIABLE = 'RAFTKV_CLUSTER_FILE';

/** The number of the file descriptor to which the node writes `serving TERM`. */
export const NODE_READY_FD_ENV_VARIABLE = 'RAFTKV_READY_FD';
