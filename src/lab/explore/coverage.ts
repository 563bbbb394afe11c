import { formatCountWithNoun } from '../../base/text/wording.ts';
import type { Opening } from './fault-schedule.ts';
import type { FaultKind } from './faults.ts';

/**
 * `gave-up`: the program ended with an error that the user allows. A later mark in this list
 * replaces an earlier one.
 */
const MARKS = ['untried', 'passed', 'gave-up', 'failed'] as const;
export type Mark = (typeof MARKS)[number];

const MAX_NAMED_PLACES = 20;
const MAX_PLACES_IN_SENTENCE = 3;

export interface PlaceCoverage {
  readonly place: string;
  /** Has only the kinds that fit the place. */
  readonly faults: Readonly<Partial<Record<FaultKind, Mark>>>;
}

/** Names the first few places. They may contain commas. */
export function listPlaces(places: readonly string[]): string {
  const more = places.length - MAX_PLACES_IN_SENTENCE;
  return [
    ...places.slice(0, MAX_PLACES_IN_SENTENCE),
    ...(more > 0 ? [`and ${more} more`] : []),
  ].join('; ');
}

/** The table of places and kinds of fault, with what the search has found for each pair. */
export class Coverage {
  readonly #places = new Map<string, Partial<Record<FaultKind, Mark>>>();
  readonly #internalPlaces = new Set<string>();

  get places(): readonly PlaceCoverage[] {
    return [...this.#places].map(([place, faults]) => ({ place, faults }));
  }

  get untried(): readonly { readonly place: string; readonly kinds: readonly FaultKind[] }[] {
    return this.places.flatMap(({ place, faults }) => {
      const kinds = (Object.keys(faults) as FaultKind[]).filter(
        (kind) => faults[kind] === 'untried',
      );
      return kinds.length === 0 ? [] : { place, kinds };
    });
  }

  /** Leaves out the client's internal requests, which a user cannot find in the program. */
  get untriedInProgram(): Coverage['untried'] {
    return this.untried.filter(({ place }) => !this.#internalPlaces.has(place));
  }

  note({ place, fault: { kind }, isInternal }: Opening, mark: Mark): void {
    if (isInternal === true) this.#internalPlaces.add(place);
    const faults = this.#places.get(place) ?? {};
    this.#places.set(place, faults);
    if (MARKS.indexOf(mark) >= MARKS.indexOf(faults[kind] ?? 'untried')) faults[kind] = mark;
  }

  describeUntried(): readonly string[] {
    const lines = this.untriedInProgram.map(
      ({ place, kinds }) => `  ${place}: ${kinds.join(', ')}`,
    );
    const more = lines.splice(MAX_NAMED_PLACES).length;
    if (more > 0) lines.push(`  and those at ${formatCountWithNoun(more, 'more place')}`);
    return lines.length === 0 ? [] : ['These faults were never tried:', ...lines];
  }
}
