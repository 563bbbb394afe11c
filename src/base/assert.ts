/**
 * A bug: an invariant of this program does not hold. The process prints its state and exits, since
 * continuing could lose data.
 */
export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation';
  /** The message without its detail. */
  readonly invariant: string;

  constructor(invariant: string, detail?: () => unknown) {
    super(detail ? `${invariant}: ${JSON.stringify(detail())}` : invariant);
    this.invariant = invariant;
  }
}

/**
 * Throws an InvariantViolation, in production too. `detail` is evaluated only when the condition
 * fails.
 */
export function assert(
  condition: boolean,
  message: string,
  detail?: () => unknown,
): asserts condition {
  if (condition) return;
  throw new InvariantViolation(message, detail);
}

/**
 * Marks the `default` case of a `switch` over a union type: the code does not compile if a case is
 * missing.
 */
export function assertUnreachable(value: never): never {
  throw new InvariantViolation('unreachable', () => value);
}
