/** A part of the message or of `next` that repeats a value, and what a log gets in its place. */
export type Redaction = readonly [text: string, substitute: string];

export interface UsageHint {
  /** Counts UTF-16 units from 0 in the input line. */
  readonly column?: number | null;
  /** Lines that are shown between the message and `next`. */
  readonly details?: readonly string[];
  /** Says what to type instead. */
  readonly next?: string | null;
  readonly redactions?: readonly Redaction[];
}

export class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly column: number | null;
  readonly details: readonly string[];
  readonly next: string | null;
  readonly redactions: readonly Redaction[];

  constructor(message: string, hint: UsageHint = {}) {
    super(message);
    this.column = hint.column ?? null;
    this.details = hint.details ?? [];
    this.next = hint.next ?? null;
    this.redactions = hint.redactions ?? [];
  }
}

/** Gives a UsageError that names no next step this one. Returns any other error unchanged. */
export function withNextStep(error: unknown, next: string): unknown {
  if (!(error instanceof UsageError) || error.next !== null) return error;
  const { column, details, redactions } = error;
  return new UsageError(error.message, { column, details, next, redactions });
}
