/**
 * Virtual forms of the functions that read a clock inside Node or V8, and so would bypass the
 * replaced `Date` and `performance.now`. Each gives the program's time to the original.
 */
import { propertiesOf } from '../../base/properties.ts';
import type { ProgramTimers } from './program-timers.ts';

interface Caller {
  readonly timers: ProgramTimers;
}

type Original = (...args: unknown[]) => unknown;
type Clocked = (caller: Caller, args: unknown[], original: Original) => unknown;

const elapsedMs = ({ timers }: Caller): number => timers.clock.performance?.now() ?? 0;

export const timeOriginOf: Clocked = (caller) => caller.timers.clock.now - elapsedMs(caller);

/** Without an end, a measure ends now. */
const measure: Clocked = (caller, [name, startOrOptions, endMark], original) => {
  const options: Readonly<Record<string, unknown>> =
    typeof startOrOptions === 'string' ? { start: startOrOptions } : propertiesOf(startOrOptions);
  const hasEnd = (endMark ?? options['end'] ?? options['duration']) !== undefined;
  return hasEnd
    ? original(name, startOrOptions, endMark)
    : original(name, { ...options, end: elapsedMs(caller) });
};

export const PERFORMANCE: Readonly<Record<string, Clocked>> = {
  now: elapsedMs,
  mark: (caller, [name, options], original) =>
    original(name, { startTime: elapsedMs(caller), ...propertiesOf(options) }),
  measure,
};

const instantOf = ({ timers }: Caller): Temporal.Instant =>
  Temporal.Instant.fromEpochMilliseconds(timers.clock.now);

const zonedNow = (caller: Caller, [zone]: unknown[]): Temporal.ZonedDateTime =>
  instantOf(caller).toZonedDateTimeISO((zone ?? Temporal.Now.timeZoneId()) as string);

export const TEMPORAL_NOW: Readonly<Record<string, Clocked>> = {
  instant: instantOf,
  zonedDateTimeISO: zonedNow,
  plainDateTimeISO: (caller, args) => zonedNow(caller, args).toPlainDateTime(),
  plainDateISO: (caller, args) => zonedNow(caller, args).toPlainDate(),
  plainTimeISO: (caller, args) => zonedNow(caller, args).toPlainTime(),
};

/** Without a date, `Intl` formats the present. */
export const DATE_TIME_FORMAT: Readonly<Record<string, Clocked>> = {
  formatToParts: ({ timers }, [date = timers.clock.now], original) => original(date),
};

/** `format` is a getter, which returns a bound function. */
export const formatWithClock: Clocked = ({ timers }, _, readFormat) => {
  const format = readFormat() as Original;
  return (date: unknown = timers.clock.now) => format(date);
};
