/**
 * The trace of a simulation run: hashes all events, and keeps the last ones as text for failure
 * reports.
 */
import { StateHasher } from '../../base/state-hash.ts';
import type { RaftMessage } from '../../protocol/raft/messages.ts';
import { describeRaftMessage } from './machine/network.ts';

export interface SimTraceLine {
  readonly step: number;
  readonly atMs: number;
  readonly who: string;
  readonly what: string;
}

/**
 * A line of the simulation's trace. A Raft message in it is converted to text only when the text is
 * needed.
 */
interface TraceNote extends Omit<SimTraceLine, 'what'> {
  readonly what: string | RaftMessage;
}

const MAX_LINES = 60;

export class SimTrace {
  readonly #hash = new StateHasher();
  readonly #last: TraceNote[] = [];
  readonly #now: () => number;
  readonly #sink: ((line: SimTraceLine) => void) | null;
  #steps = 0;

  constructor(now: () => number, sink: ((line: SimTraceLine) => void) | null) {
    this.#now = now;
    this.#sink = sink;
  }

  get steps(): number {
    return this.#steps;
  }

  note(who: string, what: string | RaftMessage): void {
    const line = { step: this.#steps, atMs: this.#now(), who, what };
    this.#steps += 1;
    this.#hash.number(Math.floor(line.atMs * 1_000));
    this.#hash.text(who);
    if (typeof what === 'string') this.#hash.text(what);
    else this.#message(what);
    this.#last[line.step % MAX_LINES] = line;
    this.#sink?.(toTraceLine(line));
  }

  /**
   * Hash of all events of the simulation run, as 14 hexadecimal digits. Equal runs have equal
   * hashes.
   */
  hash(): string {
    return this.#hash.value().toString(16).padStart(14, '0');
  }

  last(count: number): readonly SimTraceLine[] {
    const taken = Math.min(count, this.#last.length);
    return Array.from(
      { length: taken },
      (_, i) => this.#last[(this.#steps - taken + i) % MAX_LINES],
    )
      .filter((line) => line !== undefined)
      .map(toTraceLine);
  }

  /**
   * Hashes the two most frequent types by their numbers: formatting them would take longer than
   * simulating them.
   */
  #message(message: RaftMessage): void {
    const hash = this.#hash;
    if (message.type === 'append-request') {
      const { from, term, previous, entries, commit, readRound } = message;
      hash.text(from);
      for (const number of [
        term,
        previous.index,
        previous.term,
        entries.length,
        commit,
        readRound,
      ]) {
        hash.number(number);
      }
    } else if (message.type === 'append-reply') {
      const { from, term, matched, hint, readRound } = message;
      hash.text(from);
      for (const number of [
        term,
        matched === null ? 0 : matched + 1,
        hint.index,
        hint.term,
        readRound,
      ]) {
        hash.number(number);
      }
    } else {
      hash.text(describeRaftMessage(message));
    }
  }
}

function toTraceLine({ step, atMs, who, what }: TraceNote): SimTraceLine {
  return { step, atMs, who, what: typeof what === 'string' ? what : describeRaftMessage(what) };
}
