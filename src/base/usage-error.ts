/** `next` says what to type instead. `column` counts UTF-16 units from 0 in the input line, if there is one. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly column: number | null;
  readonly next: string | null;

  constructor(message: string, hint: { readonly column?: number | null; readonly next?: string | null } = {}) {
    super(message);
    this.column = hint.column ?? null;
    this.next = hint.next ?? null;
  }
}
