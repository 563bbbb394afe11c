import { type Fault, type FaultKind, isSameFault } from './faults.ts';

/** A fault that would have fitted a run. */
export interface Opening {
  readonly atMs: number;
  readonly fault: Fault;
  /** The same for all repetitions of a call, such as those of a loop. */
  readonly place: string;
  /** The real time for which the fault would hold a command's connection. */
  readonly holdMs?: number;
  readonly isInternal?: boolean;
}

/** A fault of a run has had less than its whole effect. */
export interface Shortfall {
  /** A sentence for the summary, if the fault was cut short. */
  readonly reason?: string;
  /** The same fault with a length that would do. */
  readonly resized?: Fault;
  /** Set if the run itself was cut short. */
  readonly endsRun?: true;
}

/** `ms` is the length that a replay line has to state. */
export type HoldOf = (
  kind: FaultKind,
) => { readonly holdMs: number; readonly ms: number | undefined } | null;

/**
 * The faults of one run. Its injector asks at each moment which are due, and the search then reads
 * which others would have fitted.
 */
export class FaultSchedule {
  readonly openings: Opening[] = [];
  /** The faults that have struck. */
  readonly hits: Omit<Opening, 'place'>[] = [];
  readonly shortfalls: Shortfall[] = [];
  /** The places that the run has reached while it was disarmed. */
  readonly latePlaces = new Set<string>();
  /**
   * The places of requests that the client sends by itself, such as retries. Faults strike them,
   * but no summary lists them.
   */
  readonly internalPlaces = new Set<string>();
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

  due(
    kinds: readonly FaultKind[],
    target: string,
    number: number,
    place: string,
    holdOf?: HoldOf,
  ): readonly Fault[] {
    if (this.isDisarmed) {
      this.latePlaces.add(place);
      return [];
    }

    const fitting = kinds.map((kind) => ({ kind, target, number }));
    const isInternal = this.internalPlaces.has(place);
    for (const fault of fitting) {
      const { holdMs = 0, ms } = holdOf?.(fault.kind) ?? {};
      this.openings.push({
        atMs: this.#now(),
        fault: ms === undefined ? fault : { ...fault, ms },
        place,
        holdMs,
        isInternal,
      });
    }

    return this.#faults.filter((fault) => fitting.some((each) => isSameFault(each, fault)));
  }

  noteHit(fault: Fault): void {
    this.hits.push({ atMs: this.#now(), fault });
  }
}
