/**
 * The size of searches and of matrices of cases. `npm test` runs a part of each; `npm run test:all` and continuous integration set
 * FULL_SEARCHES=1 and run all.
 */
export const RUNS_FULL_SEARCHES = process.env['FULL_SEARCHES'] === '1';

/** The cases of a search over several kinds: `all`, or in `npm test` only `some`. */
export function searchCases<T>(all: readonly T[], some: readonly T[]): readonly T[] {
  return RUNS_FULL_SEARCHES ? all : some;
}

/** Generated cases: `all`, or in `npm test` every `step`th. */
export function searchSample<T>(all: readonly T[], step: number): readonly T[] {
  return RUNS_FULL_SEARCHES ? all : all.filter((_, at) => at % step === 0);
}

/** The seeds, runs or seconds of a search of `all`; `part` is the share in `npm test`. */
export function searchSize(all: number, part = Math.ceil(all / 10)): number {
  return RUNS_FULL_SEARCHES ? all : part;
}
