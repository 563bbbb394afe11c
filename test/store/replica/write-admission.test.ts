import { expect, it } from 'vitest';
import { WriteAdmission } from '../../../src/store/replica/write-admission.ts';

const UNITS = 100_000;

/** Transfers one entry in each of these times, waits for `idleMs`, and appends another one. */
function after(
  transfersMs: readonly number[],
  idleMs = 0,
): { readonly admission: WriteAdmission; readonly now: number } {
  const admission = new WriteAdmission();
  let now = 0;
  const append = (): void => {
    admission.appended(now, UNITS);
    admission.update(now, UNITS);
  };

  for (const ms of transfersMs) {
    append();
    now += ms;
    admission.update(now, 0);
  }

  now += idleMs;
  append();
  return { admission, now };
}

it.each([
  ['two slow transfers', [1_000, 1_000], 0, true],
  ['one long pause', [2, 4_000], 0, false],
  ['two pauses with a fast transfer between them', [1_000, 2, 1_000], 0, false],
  ['slow transfers and an idle time', [1_000, 1_000], 2_000, false],
])(
  'after %s (%j ms, idle for %i ms), a megabyte is refused: %s',
  (_, transfersMs, idleMs, isRefused) => {
    const { admission, now } = after(transfersMs, idleMs);
    expect(admission.isTooLate(now, now + 5_000, 1_000_000, 0)).toBe(isRefused);
  },
);

it('counts the backlog, the queue and the write itself against the deadline', () => {
  const { admission, now } = after([1_000, 1_000]);
  const isTooLate = (units: number, queued: number): boolean =>
    admission.isTooLate(now, now + 5_000, units, queued);
  expect([
    isTooLate(UNITS, 2 * UNITS),
    isTooLate(2 * UNITS, 2 * UNITS),
    isTooLate(1, 3 * UNITS),
  ]).toEqual([false, true, true]);
});

it('admits any write while the backlog is empty', () => {
  const { admission, now } = after([5_000, 5_000]);
  admission.update(now + 5_000, 0);
  expect([admission.hasRoom, admission.isTooLate(now + 5_000, now + 5_001, 1_000_000, 0)]).toEqual([
    true,
    false,
  ]);
});

it('allows a larger backlog on faster links', () => {
  expect([[], [5_000], [2]].map((transfersMs) => after(transfersMs).admission.hasRoom)).toEqual([
    false,
    false,
    true,
  ]);
});

it('has a small reserve once the speed is known, which is filled again when the backlog has room', () => {
  expect(after([]).admission.takeFromReserve(1)).toBe(false);
  expect(after([400]).admission.takeFromReserve(1)).toBe(true);
  const { admission, now } = after([2_000, 2_000]);
  expect([3_000, 3_000, 1_000].map((units) => admission.takeFromReserve(units))).toEqual([
    true,
    false,
    true,
  ]);
  admission.update(now + 2_000, 0);
  expect(admission.takeFromReserve(3_000)).toBe(true);
});
