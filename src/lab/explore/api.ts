/**
 * The published types of `explore`. They are generic in the client, whose published class is in a
 * higher layer.
 */

export type ExploreFaultKind =
  | 'delay'
  | 'lose-reply'
  | 'crash'
  | 'crash-before'
  | 'lag'
  | 'outage'
  | 'compact'
  | 'pause-after'
  | 'pause'
  | 'cut-off'
  | 'lose-request'
  | 'late-request'
  | 'kill-leader'
  | 'conflict';

export interface ExploreOptions {
  /** Repeats only the run with these faults. A failure prints the text. */
  readonly replay?: string | undefined;
  /**
   * The kinds of fault to try. Default: all except
   * `conflict`.
   */
  readonly faults?: readonly ExploreFaultKind[];
  /** The number of runs with several faults, after all single faults. Default 100. */
  readonly combinations?: number;
  /** Determines the times of the disks, the combinations, `Math.random` and random ids. Default 1. */
  readonly seed?: number;
  /**
   * The search starts no further run after this much real time. Default: 20,000, once each kind was
   * tried at each place.
   */
  readonly budgetMs?: number;
  /**
   * Ends the search before its next run, with the reason of the signal. Pass the signal of the
   * runner's test.
   */
  readonly signal?: AbortSignal | undefined;
  /**
   * The search ends after this many runs. Default: 5,000, once each kind was tried at each place.
   */
  readonly maxRuns?: number;
  /**
   * The virtual time that the test may take. After a fault, it gets this much more, plus its
   * longest lease. Default 60,000.
   */
  readonly timeoutMs?: number;
  /**
   * The length of every pause and cut-off. It also keeps outages at 90 s. Default: at least 6 s,
   * and stretched past leases and timers.
   */
  readonly outageMs?: number;
  /**
   * Where to save a failure for `raftkv-tui debug`; false saves none. Default: a new temporary
   * file.
   */
  readonly file?: string | false;
  /** Gets the summary of a search that has found nothing. Default: `console.log`. */
  readonly log?: (summary: string) => void;
}

export interface ExploreResult {
  readonly runs: number;
  /** The calls and watch events of the programs in the run without faults. */
  readonly calls: number;
  /** The single faults that fit those calls, and how many of them were tried. */
  readonly singleFaults: { readonly total: number; readonly tried: number };
  readonly combinations: number;
  /**
   * The kinds of fault that fit a place, but were never tried there. Only a limit that you have set
   * leaves any.
   */
  readonly untried: readonly { readonly place: string; readonly kinds: readonly string[] }[];
  /**
   * The sentences of the summary about programs that were spared, faults that were cut short and
   * places that were left out.
   */
  readonly omissions: readonly string[];
  /** False if `budgetMs` or `maxRuns` has cut the search short. */
  readonly isComplete: boolean;
  readonly summary: string;
}

export interface SpawnOptions {
  /**
   * Marks a program that continues to work after `main` has returned. It is crashed then too. As
   * under a supervisor, it is also started again after an error of the store, or an exit with a
   * code other than 0. Default false.
   */
  readonly service?: boolean;
  /**
   * Whether `main` is called again after a crash, or after the error of a service. Default true.
   */
  readonly restart?: boolean;
  /** The default deadline of the program's client. Default 5,000. */
  readonly defaultDeadlineMs?: number;
}

export interface WorldOf<Client> {
  /**
   * Starts one process of the application, with a client of its own. Faults hit only such programs.
   * Resolves with the result of `main`, or with undefined if an error of the store, `process.exit`
   * or a crash has ended the program without a restart.
   */
  spawn<T>(
    name: string,
    main: (client: Client) => T | Promise<T>,
    options?: SpawnOptions,
  ): Promise<T | undefined>;
  /** The test's own client, to prepare and check the keys. No fault is aimed at it. */
  client(): Client;
  /** Waits in virtual time. */
  sleep(ms: number): Promise<void>;
  /**
   * No fault starts after this call. Resolves when the active ones have ended, and the programs
   * have had time to reconnect.
   */
  heal(): Promise<void>;
}
