/**
 * A logger that keeps a node's log small: it omits lines below a level, and writes a repeated line
 * less and less often.
 */
import type { NodeLogger } from './node-log.ts';

export const LOG_LEVELS = ['info', 'warn', 'error'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/**
 * If a log line has not occurred for this many milliseconds, its next occurrence counts as the
 * first.
 */
const FORGET_AFTER_MS = 3_600_000;
/**
 * Maximum number of different log lines whose repetitions are counted; the oldest is evicted first.
 */
const MAX_REMEMBERED = 256;
/** Number of occurrences of a log line that are all written. Of the later ones only some are. */
const WRITTEN_IN_FULL = 4;

const MINUTE_MS = 60_000;
/**
 * The most lines of one message and of one level in a minute. A flood of one message thus leaves
 * room for the others.
 */
const MAX_LINES_PER_MESSAGE = 200;
const MAX_LINES_PER_LEVEL = 400;

interface RepeatedLine {
  count: number;
  lastAt: number;
}

/**
 * Creates a logger that writes the first four lines of each kind, then only the 8th, 16th, 32nd and
 * so on, with the count in `repeated`. Lines are of the same kind if their level, message and
 * `kindOf(detail)` are equal.
 */
export function createQuietLogger(
  log: NodeLogger,
  now: () => number,
  lowest: LogLevel = 'info',
  kindOf: (detail: Readonly<Record<string, unknown>>) => string = ({
    role,
    status,
    hint,
    reason,
    peer,
    term,
    leader,
    state,
    file,
  }) => JSON.stringify([role, status, hint, reason, peer, term, leader, state, file]),
): NodeLogger {
  const write = limitLinesPerMinute(log, now);
  const seen = new Map<string, RepeatedLine>();
  return (level, message, detail = {}, kind) => {
    if (LOG_LEVELS.indexOf(level) < LOG_LEVELS.indexOf(lowest)) return;
    const key = `${level} ${message} ${kindOf(detail)}`;
    const before = seen.get(key);
    const isNew = before === undefined || now() - before.lastAt > FORGET_AFTER_MS;
    const count = isNew ? 1 : before.count + 1;
    seen.delete(key);
    seen.set(key, { count, lastAt: now() });
    if (seen.size > MAX_REMEMBERED) seen.delete(seen.keys().next().value ?? key);
    if (kind === 'reloaded') {
      // Operators wait for the line that confirms a reload.
      log(level, message, detail);
    } else if (count <= WRITTEN_IN_FULL) {
      write(level, message, detail);
    } else if (Number.isInteger(Math.log2(count))) {
      write(level, message, { ...detail, repeated: count });
    }
  };
}

/** The next line that is written has the number of the lines that were left out in `omitted`. */
function limitLinesPerMinute(log: NodeLogger, now: () => number): NodeLogger {
  const written = new Map<string, number>();
  let minuteEndsAt = Number.NEGATIVE_INFINITY;
  let omitted = 0;
  return (level, message, detail) => {
    if (now() >= minuteEndsAt) {
      minuteEndsAt = now() + MINUTE_MS;
      written.clear();
    }

    const key = `${level} ${message}`;
    const ofLevel = written.get(level) ?? 0;
    const ofMessage = written.get(key) ?? 0;
    if (ofLevel >= MAX_LINES_PER_LEVEL || ofMessage >= MAX_LINES_PER_MESSAGE) {
      omitted += 1;
      return;
    }

    written.set(level, ofLevel + 1).set(key, ofMessage + 1);
    log(level, message, omitted === 0 ? detail : { ...detail, omitted });
    omitted = 0;
  };
}
