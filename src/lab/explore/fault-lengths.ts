/**
 * How long the faults of a test last. Each kind has a usual length, which is what a replay line
 * without a length means. A program with long leases, deadlines or timers would sit such a fault
 * out, so the search repeats it with the length that is needed.
 */
import { clamp } from '../../base/numbers.ts';
import type { Program } from './program.ts';
import type { RunLeases } from './run-leases.ts';
import type { Site } from './source-line.ts';
import type { CallOrigin } from './traced-client.ts';

type Call = Pick<CallOrigin, 'deadlineMs' | 'signal'> & { readonly site: Site | null };

export interface LengthContext {
  readonly outageMs: number | undefined;
  readonly leases: RunLeases;
  /** The longest timer that has fired in the run. */
  readonly longestWaitMs: () => number;
}

export interface FaultLength {
  readonly usualMs: number;
  /** Whether the user has ruled out a greater length. */
  readonly isFixed?: boolean;
  /** Called after the run, when the timers of its programs are known. */
  neededMs(): number;
  /** The same if no other program is at work. */
  neededAloneMs?(): number;
  /** The length after which the call had already given up, or null. */
  sufficientMs?(): number | null;
  /** Called when the fault ends. If it returns false, a longer fault would change nothing. */
  isAwaited?(): boolean;
}

const HOLD = { pastLeaseMs: 2_000, minMs: 6_000, maxMs: 62_000 };
const PAST_TIMER_MS = 1_000;
const PAST_DEADLINE_MS = 100;
const LONGEST_USUAL_DEADLINE_MS = 30_000;
/** Outlasts ten attempts with the default deadline, and the pauses between them. */
const OUTAGE = { usualMs: 90_000, deadlines: 18 };
const WATCH_LAG_MS = 2_000;
/** The rest of the deadline lets the update start again. */
const CONFLICT = { usualMs: 4_000, shareOfDeadline: 0.8 };

/**
 * A late request arrives this long after its connection has broken, when the program has already
 * reacted to the error.
 */
export const LATE_MS = 1_000 - PAST_DEADLINE_MS;

/**
 * A pause or a cut-off outlasts the leases of its program. It also lets the others act, which may
 * first wait for a timer. A lease that nothing renews counts only if another program could act on
 * its expiry.
 */
export function holdLength(
  program: Program,
  { leases, longestWaitMs, outageMs }: LengthContext,
): FaultLength {
  const ttlsMs = [...program.leaseTtlsMs];
  const longestLeaseMs = Math.max(0, ...ttlsMs);
  if (outageMs !== undefined) {
    return { usualMs: outageMs, isFixed: true, neededMs: () => longestLeaseMs };
  }

  const past = (leaseMs: number): number =>
    Math.max(leaseMs + HOLD.pastLeaseMs, longestWaitMs() + PAST_TIMER_MS);
  return {
    usualMs: clamp(longestLeaseMs + HOLD.pastLeaseMs, HOLD.minMs, HOLD.maxMs),
    neededMs: () => past(longestLeaseMs),
    neededAloneMs: () => past(Math.max(0, ...ttlsMs.filter((ttlMs) => leases.isRenewed(ttlMs)))),
  };
}

/**
 * A lost request or reply stays lost until its call gives up. The timeout of a signal is one of the
 * program's timers. If the signal aborts early, the rest of the fault can hide a bug: it lets a
 * forgotten lease expire, for example.
 */
export function lossLength(program: Program, call: Call): FaultLength {
  const deadlineMs = call.deadlineMs ?? program.deadlineMs;
  const hasOwnDeadline = Number.isFinite(call.deadlineMs);
  const signalMs = (): number =>
    call.signal === undefined || hasOwnDeadline ? 0 : program.timers.longestSetMs;
  const { clock } = program.machine.simProcess;
  const startedAt = clock.now();
  let untilAbortMs: number | null = null;
  const noteAbort = (): void => {
    untilAbortMs = Math.ceil(clock.now() - startedAt) + PAST_DEADLINE_MS;
  };

  call.signal?.addEventListener('abort', noteAbort, { once: true });
  return {
    sufficientMs: () => untilAbortMs,
    usualMs: Math.min(deadlineMs, LONGEST_USUAL_DEADLINE_MS) + PAST_DEADLINE_MS,
    neededMs: () => Math.max(finite(deadlineMs), signalMs()) + PAST_DEADLINE_MS,
    isAwaited: () => program.isAlive && [...program.waits].some(({ site }) => site === call.site),
  };
}

export function outageLength(
  program: Program,
  call: Call,
  { outageMs }: LengthContext,
): FaultLength {
  const deadlineMs = finite(call.deadlineMs ?? program.deadlineMs);
  return {
    usualMs: OUTAGE.usualMs,
    isFixed: outageMs !== undefined,
    neededMs: () => OUTAGE.deadlines * Math.max(deadlineMs, program.timers.longestFiredMs),
    isAwaited: () => program.isBusy,
  };
}

export function lagLength({ longestWaitMs }: LengthContext): FaultLength {
  return { usualMs: WATCH_LAG_MS, neededMs: () => longestWaitMs() + PAST_TIMER_MS };
}

/** An update is held within its deadline. The other writer may first wait for a timer. */
export function conflictLength(
  program: Program,
  call: Call,
  { longestWaitMs }: LengthContext,
): FaultLength {
  const maxMs = Math.floor(CONFLICT.shareOfDeadline * (call.deadlineMs ?? program.deadlineMs));
  return {
    usualMs: Math.min(CONFLICT.usualMs, maxMs),
    neededMs: () => Math.min(longestWaitMs() + PAST_TIMER_MS, maxMs),
  };
}

const finite = (ms: number): number => (Number.isFinite(ms) ? ms : 0);
