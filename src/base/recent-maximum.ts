const SLOT_MS = 500;
const SLOTS = 4;

/**
 * The highest value of the last two seconds. Values expire in steps of half a second, so adding one
 * allocates nothing.
 */
export class RecentMaximum {
  readonly #slots = Array.from({ length: SLOTS }, () => ({
    period: Number.NEGATIVE_INFINITY,
    value: 0,
  }));

  add(value: number, nowMs: number): void {
    const period = Math.floor(nowMs / SLOT_MS);
    const slot = this.#slots.at(period % SLOTS);
    if (slot === undefined) return;
    slot.value = slot.period === period ? Math.max(slot.value, value) : value;
    slot.period = period;
  }

  /** Null if no value was added in that time. */
  read(nowMs: number): number | null {
    const recent = this.#slots.filter(({ period }) => Math.floor(nowMs / SLOT_MS) - period < SLOTS);
    return recent.length === 0 ? null : Math.max(...recent.map(({ value }) => value));
  }
}
