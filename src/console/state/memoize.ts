/**
 * Caches parts of the console's screen, which are requested ten times a second but rarely change.
 */
import type { State } from './state.ts';

/** Reuses the result while the named fields of the state and all other arguments are identical. */
export function memoize<Name extends keyof State, More extends readonly unknown[], Drawn>(
  names: readonly Name[],
  draw: (state: Pick<State, Name>, ...more: More) => Drawn,
): (state: Pick<State, Name>, ...more: More) => Drawn {
  let known: {
    readonly state: Pick<State, Name>;
    readonly more: More;
    readonly drawn: Drawn;
  } | null = null;

  return (state, ...more) => {
    const old = known;
    if (
      old !== null &&
      names.every((name) => state[name] === old.state[name]) &&
      more.every((each, i) => each === old.more[i])
    ) {
      return old.drawn;
    }
    const drawn = draw(state, ...more);
    known = { state, more, drawn };
    return drawn;
  };
}
