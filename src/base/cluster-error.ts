/** An error of an operation on a local cluster. The message names the cause and the next step, and is safe to show. */
export class ClusterError extends Error {
  override readonly name: string = 'ClusterError';
}

/** The code of a failed system call (`ENOENT`), or null for any other error. */
export function systemErrorCodeOf(error: unknown): string | null {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : null;
}

/** Returns the message of a thrown value, which need not be an Error. */
export function errorMessageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export function toError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

/** No node of a cluster could be asked. */
export class NoAnswerError extends ClusterError {}
