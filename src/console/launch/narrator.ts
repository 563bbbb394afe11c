/** Shows a scenario's sentences in the console, below the view and among the events. */

import type { ClusterDriver, ClusterEvent } from '../../cluster/driver.ts';
import { createReadingPacer } from '../../lab/commands/scenario-pace.ts';
import type { ScenarioCallbacks } from '../../lab/scenario/run.ts';
import type { ScenarioLine } from '../../lab/scenario/script.ts';

type Show = (text: string | null) => void;
type Listener = (event: ClusterEvent) => void;

export class Narrator {
  readonly #speed: number;
  #signal: AbortSignal;
  readonly #listeners = new Set<Listener>();
  readonly #notes: ClusterEvent[] = [];
  #show: Show = () => {};
  #line: string | null = null;
  #seq = 0;

  /**
   * Creates a narrator that shows scenarios in the console. `signal` ends the pauses between the
   * scenario's sentences.
   */
  constructor(speed: number, signal: AbortSignal) {
    this.#speed = speed;
    this.#signal = signal;
  }

  readonly audience: ScenarioCallbacks = {
    onSentence: (sentence) => this.#narrate(sentence),
    onOutput: (lines) => {
      for (const line of lines) this.#note(`  ${line}`);
    },
    onParagraph: (lines) => this.#read(lines.join('  '), false),
  };

  /** Prepares for the next scenario. `signal` ends the pauses between its sentences. */
  begin(signal: AbortSignal): void {
    this.#signal = signal;
  }

  clear(): void {
    this.#line = null;
    this.#show(null);
  }

  /** `show` receives each text to display. Returns a function that disconnects it. */
  readonly narration = (show: Show): (() => void) => {
    this.#show = show;
    show(this.#line);
    return () => {
      this.#show = () => {};
    };
  };

  /**
   * Merges the cluster's events with the scenario's sentences for the console's event list, and
   * numbers them again.
   */
  eventsOf(driver: ClusterDriver): ClusterDriver['onEvent'] {
    return (listener) => {
      for (const note of this.#notes) listener(note);
      this.#listeners.add(listener);
      const end = driver.onEvent((event) => listener({ ...event, seq: this.#next() }));
      return () => {
        this.#listeners.delete(listener);
        end();
      };
    };
  }

  /** Shows the scenario's result in the console. `failure` is null if the scenario succeeded. */
  end(failure: Error | null): void {
    const [first = ''] = (
      failure?.message ?? 'The scenario has ended with the expected results.'
    ).split('\n');
    this.#say(first);
    this.#note(first, failure === null ? 'info' : 'error');
  }

  async #narrate(sentence: ScenarioLine): Promise<void> {
    this.#signal.throwIfAborted();
    const { statement, text } = sentence;
    if (statement.type !== 'say') {
      this.#say(`> ${text}`);
      return;
    }
    this.#note(statement.text);
    await this.#read(statement.text, statement.asks);
  }

  async #read(text: string, asks: boolean): Promise<void> {
    if (text === '') return;
    this.#say(text);
    await createReadingPacer(this.#speed)(text, asks, this.#signal);
  }

  #say(text: string): void {
    this.#line = text;
    this.#show(text);
  }

  #note(text: string, severity: ClusterEvent['severity'] = 'info'): void {
    const event: ClusterEvent = {
      seq: this.#next(),
      time: Date.now(),
      node: null,
      kind: 'note',
      severity,
      text,
      fault: null,
    };
    this.#notes.push(event);
    for (const listener of this.#listeners) listener(event);
  }

  #next(): number {
    this.#seq += 1;
    return this.#seq;
  }
}
