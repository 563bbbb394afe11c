/**
 * A part of the state that only the modules which import its slot can read. Panes keep their state
 * in slots.
 */

interface Slots {
  readonly slots: ReadonlyMap<object, object>;
}

export interface Slot<T> {
  readonly initial: T;
  get(state: Slots): T;
  set<S extends Slots>(state: S, change: Partial<T>): S;
  reset<S extends Slots>(state: S, keep?: Partial<T>): S;
}

export function slot<T extends object>(initial: T): Slot<T> {
  const own: Slot<T> = {
    initial,
    get: ({ slots }) => (slots.get(own) as T | undefined) ?? initial,
    set: (state, change) => ({
      ...state,
      slots: new Map(state.slots).set(own, { ...own.get(state), ...change }),
    }),
    reset: (state, keep) => own.set(state, { ...initial, ...keep }),
  };
  return own;
}
