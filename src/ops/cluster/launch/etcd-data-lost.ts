/** The exit reason by which the diagnosis knows that a restart cannot help. */
export const ETCD_DATA_LOST = 'its data is missing, and a member of etcd cannot rejoin without it';
