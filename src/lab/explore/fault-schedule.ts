import { type Fault, type FaultKind, isSameFault } from './faults.ts';

/** A fault that would have fitted a run. */
export interface Opening {
  readonly atMs: number;
  readonly fault: Fault;
  /** The same for all repetitions of a call, such as those of a loop. */
  readonly place: string;
}

/** The faults of one run. Its injector asks at each moment which are due, and the search then reads which others would have fitted. */
export class FaultSchedule {
  readonly openings: Opening[] = [];
  /** The faults that have struck. */
  readonly hits: Omit<Opening, 'place'>[] = [];
  /** No fault is due once this is set. */
  isDisarmed = false;
  readonly #faults: readonly Fault[];
  readonly #now: () => number;

  constructor(faults: readonly Fault[], now: () => number) {
    this.#faults = faults;
    this.#now = now;
  }

  get missed(): readonly Fault[] {
    return this.#faults.filter((fault) => !this.hits.some((hit) => hit.fault === fault));
  }

  due(kinds: readonly FaultKind[], target: string, number: number, place: string): readonly Fault[] {
    if (this.isDisarmed) return [];
    const fitting = kinds.map((kind) => ({ kind, target, number }));
    for (const fault of fitting) this.openings.push({ atMs: this.#now(), fault, place });
    return this.#faults.filter((fault) => fitting.some((each) => isSameFault(each, fault)));
  }

  noteHit(fault: Fault): void {
    this.hits.push({ atMs: this.#now(), fault });
  }
}
