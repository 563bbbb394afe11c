import { countKeys, recentKeys } from '../../state/recent-keys.ts';
import type { State } from '../../state/state.ts';

/** A name for a suggested write, which must not replace a value of the user. */
export function chooseUnusedKey(state: State): string {
  const { rows } = recentKeys.get(state);
  const known = new Set(rows.map(({ key }) => key));
  // If the console has not read all keys, the time of the fault makes the name unique.
  const unique = `try-${Math.floor(state.status.faults[0]?.since ?? 0)
    .toString(36)
    .slice(-5)}`;
  let name = (countKeys(state) ?? Number.POSITIVE_INFINITY) <= rows.length ? 'x' : unique;
  for (let number = 2, stem = name; known.has(name); number += 1) name = `${stem}${number}`;
  return name;
}
