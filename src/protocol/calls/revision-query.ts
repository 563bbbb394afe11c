/** The cheapest `kv.range` that returns the revision. Clients send it for their watches. */
export const REVISION_QUERY = { prefix: ' ', countOnly: true } as const;
