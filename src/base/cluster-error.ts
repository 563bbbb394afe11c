import type { ConnectFailureCause } from './errors.ts';

/** An error whose JSON has its message, which that of a plain `Error` lacks. */
export class SerializableError extends Error {
  /** @internal */
  toJSON(): object {
    return { ...this, message: this.message };
  }
}

/**
 * An error of an operation on a local cluster. The message names the cause and the next step, and
 * is safe to show.
 */
export class ClusterError extends SerializableError {
  override readonly name: string = 'ClusterError';
}

/**
 * Also true for an error of another context: test runners such as jest get those from Node's own
 * modules.
 */
export function isError(value: unknown): value is Error {
  return (
    value instanceof Error ||
    /^\[object (Error|DOMException)\]$/.test(Object.prototype.toString.call(value))
  );
}

/** The code of a failed system call (`ENOENT`), or null for any other error. */
export function systemErrorCodeOf(error: unknown): string | null {
  return isError(error) && 'code' in error && typeof error.code === 'string' ? error.code : null;
}

export function errorMessageOf(error: unknown): string {
  return isError(error) ? error.message : String(error);
}

export function toError(thrown: unknown): Error {
  return isError(thrown) ? thrown : new Error(String(thrown));
}

/** No node of a cluster could be asked. */
export class NoAnswerError extends ClusterError {
  readonly failureCause: ConnectFailureCause;

  constructor(message: string, failureCause: ConnectFailureCause = 'other') {
    super(message);
    this.failureCause = failureCause;
  }
}
