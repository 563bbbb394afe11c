/**
 * Says why standard output takes no more bytes.
 *
 * - `closed`: its reader has ended, as `head` does, or its terminal is gone.
 * - `stalled`: its reader has not taken the last bytes of an interrupted command.
 * - `failed`: a write has failed, as on a full disk.
 */
export class OutputError extends Error {
  override readonly name = 'OutputError';
  readonly kind: 'closed' | 'stalled' | 'failed';

  constructor(kind: OutputError['kind'], cause: string) {
    super(`the output is incomplete: ${cause}`);
    this.kind = kind;
  }
}
