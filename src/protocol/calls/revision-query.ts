/**
 * The cheapest `kv.range` that returns the revision, on nodes of every release. Released clients
 * send it for their watches.
 */
export const REVISION_QUERY = { prefix: ' ', countOnly: true } as const;
