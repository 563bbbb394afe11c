import type { Term } from '../../base/brand.ts';

/** Numbers terms in order of appearance. Real terms differ between runs, as the number of failed elections does. */
export class ScenarioTermLabels {
  readonly #met: Term[] = [];

  meet(terms: Iterable<Term>): void {
    for (const term of [...new Set(terms)].sort((a, b) => a - b)) if (!this.#met.includes(term)) this.#met.push(term);
  }

  /** Returns the name of a Raft term in scenario output: `t1`, `t2` and so on. */
  name(term: Term): string {
    this.meet([term]);
    return `t${this.#met.indexOf(term) + 1}`;
  }
}
