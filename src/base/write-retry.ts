/**
 * The type of `RpcError.retry`. It has its own file because the deterministic code must not name
 * promises.
 */
export type WriteRetry = (options?: {
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal;
}) => Promise<unknown>;
