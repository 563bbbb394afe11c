/** Formats numbers, times and lists in sentences for display. */

/** Formats a number with commas: `128,000`. */
export function formatWithCommas(count: number): string {
  return String(Math.round(count)).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** Formats a list: `n1, n2 and n3`. */
export function joinWithConjunction(items: readonly string[], last = 'and'): string {
  return items.length < 2
    ? (items[0] ?? '')
    : `${items.slice(0, -1).join(', ')} ${last} ${items.at(-1) ?? ''}`;
}

export function formatCountWithNoun(count: number, noun: string, many = `${noun}s`): string {
  return `${formatWithCommas(count)} ${count === 1 ? noun : many}`;
}

/** Formats a time of day in the time zone of this terminal: `12:04:31.220`. */
export function formatClockTime(wall: number, withMillis = true): string {
  const date = new Date(wall);
  const two = (value: number): string => String(value).padStart(2, '0');
  const clock = `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
  return withMillis ? `${clock}.${String(date.getMilliseconds()).padStart(3, '0')}` : clock;
}

export const startOfDay = (wall: number): number => new Date(wall).setHours(0, 0, 0, 0);

/**
 * Like `formatClockTime`, with the date unless it is that of `now`: `Nov 03 12:04:31`, or
 * `Nov 03 2025 12:04:31` in another year.
 */
export function formatPastTime(wall: number, now: number, withMillis = true): string {
  const date = new Date(wall);
  const time = formatClockTime(wall, withMillis);
  if (startOfDay(wall) === startOfDay(now)) return time;
  return `${date.toDateString().slice(4, date.getFullYear() === new Date(now).getFullYear() ? 10 : undefined)} ${time}`;
}
