import type { ErrorKind } from '../../base/errors.ts';

export interface LastFailure {
  readonly line: string;
  /** When the command failed, in wall-clock milliseconds since 1970. */
  readonly time: number;
  readonly kind: ErrorKind;
  readonly message: string;
}
