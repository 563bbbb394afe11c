/**
 * The faults of both forms of `explore`, the moments at which they fit, and their text in a replay
 * line.
 */
import { formatDuration, parseDuration } from '../../base/text/duration.ts';
import type { ExploreFaultKind } from './api.ts';

/** `test` is the function `explore`, in virtual time. */
export type Form = 'test' | 'command';
export type FaultKind = ExploreFaultKind | 'disconnect';

/**
 * The moment at which each kind fits in each form; null if the form lacks it. A call is what a
 * test's program asks of its client, and may send several requests. The command sees only requests
 * and replies. The injector of each form reports the moments.
 *
 * The search tries the kinds in this order: first those that find the most bugs in the least time.
 */
const MOMENTS = {
  'lose-reply': { test: 'write-request', command: 'write-reply' },
  disconnect: { test: null, command: 'reply' },
  compact: { test: 'result-with-watch', command: 'use-of-history' },
  delay: { test: 'call', command: 'racing-request' },
  crash: { test: 'result-if-crashable', command: 'reply-if-restartable' },
  'crash-before': { test: 'call-if-crashable', command: 'request-if-restartable' },
  'lose-request': { test: 'request', command: 'request' },
  pause: { test: 'write-call', command: 'request-with-lease' },
  'cut-off': { test: 'result', command: 'reply-with-lease' },
  'pause-after': { test: 'result', command: null },
  'late-request': { test: 'write-request', command: 'write-request' },
  lag: { test: 'use-of-follower', command: null },
  'kill-leader': { test: 'store-request', command: null },
  outage: { test: 'store-request', command: null },
  conflict: { test: 'read-of-update', command: null },
} as const satisfies Record<FaultKind, Record<Form, string | null>>;

export type Moment<F extends Form> = NonNullable<(typeof MOMENTS)[FaultKind][F]>;

export const FAULT_KINDS = Object.keys(MOMENTS) as readonly FaultKind[];

export const kindsOf = (form: Form): readonly FaultKind[] =>
  FAULT_KINDS.filter((kind) => MOMENTS[kind][form] !== null);

export function kindsAt<F extends Form>(
  form: F,
  moments: Readonly<Partial<Record<Moment<F>, boolean>>>,
): readonly FaultKind[] {
  return FAULT_KINDS.filter((kind) => moments[MOMENTS[kind][form] as Moment<F>] === true);
}

export interface Fault {
  readonly kind: FaultKind;
  /**
   * What `number` counts: the calls of a program (`web`), its requests of one method
   * (`web:kv.range`), or a command's (`put:jobs/`).
   */
  readonly target: string;
  /** Counts from 1, across restarts. */
  readonly number: number;
  /** Its length, if that is not the usual one. */
  readonly ms?: number;
}

/** An hour of virtual time takes seconds of real time. A command's faults take real time. */
export const MAX_FAULT_MS = { test: 3_600_000, command: 99_999 } as const;
const KINDS_WITH_LENGTH: Readonly<Record<Form, readonly FaultKind[]>> = {
  test: [
    'delay',
    'lose-reply',
    'lose-request',
    'late-request',
    'pause',
    'pause-after',
    'cut-off',
    'lag',
    'outage',
    'conflict',
  ],
  command: ['delay', 'pause', 'cut-off'],
};

/** The kinds that hold one program past its leases. */
export const HOLD_KINDS: readonly FaultKind[] = ['pause', 'pause-after', 'cut-off'];

export const PROGRAM_NAME = /^[\p{L}\p{N}][\p{L}\p{N}._@-]{0,63}$/u;
export const FAULT_MARK = '⚡';
const NO_FAULTS = 'no faults';

export function isSameFault(one: Fault, other: Fault): boolean {
  return one.kind === other.kind && one.target === other.target && one.number === other.number;
}

/**
 * The length of a test's fault if that is not the usual one, or else 0. The length of a delay is
 * random.
 */
export const resizedMsOf = ({ kind, ms = 0 }: Fault): number => (kind === 'delay' ? 0 : ms);

export function formatFaults(faults: readonly Fault[]): string {
  const format = ({ kind, target, number, ms }: Fault): string =>
    `${kind}${ms === undefined ? '' : ` ${formatDuration(ms)}`} at ${target}#${number}`;
  return faults.map(format).join(', ') || NO_FAULTS;
}

/** Returns null if the text is not one that `formatFaults` writes for this form. */
export function parseFaults(text: string, form: Form): readonly Fault[] | null {
  if (text.trim() === NO_FAULTS) return [];
  const faults: Fault[] = [];
  for (const part of text.split(',')) {
    const [, name, length, target, number] =
      /^([a-z-]+)(?: (\d{1,7}(?:ms|s|m|h)))? at (\S+)#([1-9]\d*)$/.exec(part.trim()) ?? [];
    const kind = kindsOf(form).find((each) => each === name);
    if (kind === undefined || target === undefined) return null;
    const ms = length === undefined ? undefined : parseDuration(length, Number.POSITIVE_INFINITY);
    if (ms !== undefined && (ms > MAX_FAULT_MS[form] || !KINDS_WITH_LENGTH[form].includes(kind))) {
      return null;
    }
    faults.push({ kind, target, number: Number(number), ...(ms !== undefined && { ms }) });
  }

  return faults;
}
