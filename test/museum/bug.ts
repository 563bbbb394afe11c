/**
 * What an exhibit is. Data alone: nothing here may load the source before the bug is planted in it.
 */

import type { ScheduledSimFault } from '../../src/lab/sim/faults/faults.ts';
import type { SimOptionOverrides, SimOptions } from '../../src/lab/sim/options.ts';

/** `find` stands exactly once in `file` (under src), and `replace` takes its place. */
export interface Edit {
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** Narrows the seeds to those that are likely to show a bug, so that a search needs few of them. */
export interface Aim extends SimOptionOverrides {
  /** Runs the seeds exactly as `simulate` does, to show that they find the bug without any aim. */
  readonly isOrdinary?: true;
  /** Replaces options that the seed has drawn. */
  readonly options?: Partial<SimOptions>;
  /** A seed for which this is false is skipped without a run. */
  readonly suits?: (options: SimOptions, schedule: readonly ScheduledSimFault[]) => boolean;
}

/** The check that must notice the bug. */
export type Catcher =
  | (Aim & {
      readonly by: 'simulation';
      /** The promises that may be seen broken; any other failure does not count. */
      readonly breaks: RegExp;
      /**
       * The scenario that tells its story: it is what catches the bug when the remembered seed does
       * not, or none is known.
       */
      readonly scenario?: string;
    })
  /** Random walks on the core (test/walks). `breaks` is as for the simulator. */
  | { readonly by: 'walks'; readonly breaks: RegExp }
  /**
   * A scenario's file under test/store/raft/scenarios, without its ending: what comes out is not
   * what is written there.
   */
  | { readonly by: 'scenario'; readonly name: string }
  /** A unit test: its file under test, and the beginning of its full name. */
  | { readonly by: 'test'; readonly file: string; readonly name: string };

export interface Bug {
  /** Kebab case, unique. */
  readonly name: string;
  readonly title: string;
  /** Where it was seen in the wild, or whose rule it breaks. */
  readonly source: string;
  readonly edits: readonly [Edit, ...Edit[]];
  readonly caught: Catcher;
}
