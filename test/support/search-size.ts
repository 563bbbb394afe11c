/**
 * How much each level of tests runs. `npm test` runs a sample of each matrix of cases and a short
 * run of each search. `npm run test:all` sets FULL_SEARCHES=1, which adds all other tests and
 * cases, except for the files in .ci/costly-tests. `npm run prove` sets LONG_SEARCHES=1, which also
 * gives each search all its seeds.
 */
export const RUNS_LONG_SEARCHES = process.env['LONG_SEARCHES'] === '1';
export const RUNS_FULL_SEARCHES = RUNS_LONG_SEARCHES || process.env['FULL_SEARCHES'] === '1';

/** The cases of a search over several kinds: `all`, or in `npm test` only `some`. */
export function searchCases<T>(all: readonly T[], some: readonly T[]): readonly T[] {
  return RUNS_FULL_SEARCHES ? all : some;
}

/** Generated cases: `all`, or in `npm test` every `step`th. */
export function searchSample<T>(all: readonly T[], step: number): readonly T[] {
  return RUNS_FULL_SEARCHES ? all : all.filter((_, at) => at % step === 0);
}

/** The seeds, runs or seconds of a search: `all` in `npm run prove`, and otherwise `part`. */
export function searchSize(all: number, part = Math.ceil(all / 10)): number {
  return RUNS_LONG_SEARCHES ? all : part;
}
