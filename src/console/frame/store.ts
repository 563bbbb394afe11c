/**
 * Holds the console's state, runs the reducer, and notifies the renderer only if the screen
 * changes.
 */
import type { Effect, Message } from '../state/messages.ts';
import type { State } from '../state/state.ts';
import { mapParts, PART_NAMES, type Parts } from './parts.ts';
import { update } from './update.ts';

/** An unchanged part keeps its array, so that React does not render it again. */
export type Screen = Parts<string>;

export class Store {
  #state: State;
  #screen: Screen;
  readonly #draw: (state: State) => Screen;
  readonly #carryOut: (effect: Effect) => void;
  readonly #listeners = new Set<() => void>();

  constructor(state: State, draw: (state: State) => Screen, carryOut: (effect: Effect) => void) {
    this.#state = state;
    this.#draw = draw;
    this.#carryOut = carryOut;
    this.#screen = draw(state);
  }

  get state(): State {
    return this.#state;
  }

  dispatch(...messages: readonly Message[]): void {
    this.take(...messages);
    this.#refresh();
  }

  /**
   * Applies messages to the console's state without drawing; the next `dispatch` draws the result.
   */
  take(...messages: readonly Message[]): void {
    const effects: Effect[] = [];
    for (const message of messages) {
      const step = update(this.#state, message);
      this.#state = step.state;
      effects.push(...step.effects);
    }
    for (const effect of effects) this.#carryOut(effect);
  }

  // `subscribe` and `screen` are passed to React's useSyncExternalStore as plain functions. They
  // are arrow functions, so that they keep their `this`.
  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };
  readonly screen = (): Screen => this.#screen;

  #refresh(): void {
    const before = this.#screen;
    const next = mapParts(this.#draw(this.#state), (lines, name) =>
      areEqual(lines, before[name]) ? before[name] : lines,
    );
    if (isSame(next, before)) return;
    this.#screen = next;
    for (const listener of this.#listeners) listener();
  }
}

const areEqual = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((line, i) => line === b[i]);

const isSame = (a: Screen, b: Screen): boolean =>
  a.cursor?.x === b.cursor?.x &&
  a.cursor?.y === b.cursor?.y &&
  PART_NAMES.every((name) => a[name] === b[name]);
