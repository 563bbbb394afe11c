import { formatAge } from '../../base/text/measured-time.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import type { Mark, PlaceCoverage } from '../../lab/explore/coverage.ts';
import { type Fault, type FaultKind, formatFaults, HOLD_KINDS } from '../../lab/explore/faults.ts';
import { type Found, Search } from '../../lab/explore/search.ts';
import { MAX_WRITE_NUMBER } from '../../protocol/fault/plan-limits.ts';
import {
  describeOutcome,
  describeOutputs,
  describePlaces,
  describeSkipped,
  formatCoverage,
  formatRepeatCommand,
  formatRequests,
  saveOutputs,
} from './report.ts';
import { ANY_WRITE } from './request-injector.ts';
import type { ProcessOutcome } from './step-process.ts';
import type { TrialResult, TrialSetting } from './trial.ts';

/** Without `--max-runs`, the search makes at most this many runs after its first round. */
const LATER_RUNS = 100;
const COMBINATIONS = 10;
/** The run of a failure is made this many more times, to see whether it always fails. */
const REPETITIONS = 2;
const NEVER_CRASHED =
  'The command was never crashed. If it may be killed and started again, add --restart.';

export interface Finding {
  readonly verdict: 'passed' | 'incomplete' | 'unusable' | 'failed' | 'interrupted';
  readonly lines: readonly string[];
  /** The member `failure` of `--json`. */
  readonly failure?: object;
}

/** How many runs had the faults of a failure, and how many of those failed. */
interface Frequency {
  readonly runs: number;
  readonly failures: number;
}

export interface CommandSearchOptions {
  readonly kinds: readonly FaultKind[];
  readonly maxRuns: number | null;
  readonly combinations: number | null;
  readonly runTrial: (faults: readonly Fault[]) => Promise<TrialResult>;
  readonly onRun: (text: string, places: readonly PlaceCoverage[]) => void;
}

/** Checks that a command can be searched, gives its runs to the search, and states the verdict. */
export class CommandSearch implements Disposable {
  readonly #setting: TrialSetting;
  readonly #options: CommandSearchOptions;
  readonly #search: Search<TrialResult>;
  #first: TrialResult | null = null;
  #runs = 0;
  #laterRuns = 0;
  /** Whether each run has failed, by the faults that have struck in it. */
  readonly #verdicts = new Map<string, boolean[]>();
  /** The outputs of the runs that may be reported. */
  readonly #outputs = new DisposableStack();
  /** The runs without a hold, from which the time of the others is estimated. */
  readonly #timed = { runs: 0, totalMs: 0 };
  /**
   * Whether the reply to a write was lost in the run that aimed at it, by its number in the first
   * run.
   */
  readonly #aimedWrites = new Map<number, boolean>();

  constructor(setting: TrialSetting, options: CommandSearchOptions) {
    this.#setting = setting;
    this.#options = options;
    const { combinations, kinds } = options;
    this.#search = new Search({
      seed: 1,
      combinations: combinations ?? COMBINATIONS,
      allows: ({ kind, target }) => target !== ANY_WRITE && kinds.includes(kind),
      run: (faults) => this.#run(faults),
      judge,
      failsAlike: ({ failed }, other) =>
        other.failed?.step === failed?.step && other.schedule.hits.length > 0,
      findLimit: (isFirstRound) => this.#findLimit(isFirstRound),
    });
  }

  [Symbol.dispose](): void {
    this.#outputs.dispose();
  }

  /** What the search has done so far, for `--json`. */
  get tally(): object {
    const { combinations, coverage, singleFaults } = this.#search;
    const missed = this.#missedWrites;
    const writes = this.#first?.writes.map(({ text }) => text) ?? [];
    const tried = this.#aimedWrites.size - missed.length;
    return {
      runs: this.#runs,
      writes,
      tried,
      missed,
      singleFaults,
      combinations,
      places: coverage.places,
      omissions: this.#describeOmissions(),
    };
  }

  async replay(faults: readonly Fault[]): Promise<Finding> {
    const run = await this.#run(faults);
    const { missed } = run.schedule;
    if (missed[0]?.target === ANY_WRITE) {
      return unusable(
        `The command made only ${formatCountWithNoun(run.writes.length, 'write')}.`,
        run,
      );
    }
    if (missed.length > 0) {
      return unusable(
        `The command made no request that fits ${formatFaults(missed)}.`,
        run,
        describePlaces(run),
      );
    }
    if (run.failed !== null) {
      return this.#describeFailure({ faults, run }, run.failed, this.#runs, {
        runs: 1,
        failures: 1,
      });
    }

    const ending = run.hasGivenUp ? ' The program ended with an allowed error.' : '';
    const requests = faults.length === 0 ? [] : ['', ...formatRequests(run)];
    return {
      verdict: 'passed',
      lines: [`The run passed with ${formatFaults(faults)}.${ending}`, ...requests],
    };
  }

  async find(): Promise<Finding> {
    const setting = this.#setting;
    const first = await this.#run([]);
    if (first.writes.length >= MAX_WRITE_NUMBER) {
      return unusable(
        `The command makes ${MAX_WRITE_NUMBER} writes or more. Select fewer with --prefix.`,
        first,
      );
    }
    if (first.failed !== null) {
      const advice =
        first.failed.timedOut && first.failed.step === 'command'
          ? ' If it is a service, give it a --driver.'
          : '';
      return unusable(
        `Without any fault, ${describeOutcome(first.failed, setting)}.${advice}`,
        first,
      );
    }
    if (first.requests.length === 0) {
      const scope = setting.prefix === null ? '' : ` under ${setting.prefix}`;
      const hint = setting.prefix === null ? 'It must' : 'Check --prefix. The command must also';
      const wait = setting.driver === null ? '' : ', and the driver must wait for it';
      return unusable(
        `The command made no request${scope}. ${hint} take the cluster's address from ETCDCTL_ENDPOINTS${wait}.`,
        first,
      );
    }

    const found = await this.#search.find(first);
    if (this.#search.singleFaults.total === 0) {
      return unusable('None of the chosen faults fits a request of the command.', first);
    }
    if (found?.run.failed == null) return this.#describePass(first);

    const foundIn = this.#runs;
    if (found.run.schedule.hits.length === 0) {
      return unusable(
        `In run ${foundIn}, before any fault, ${describeOutcome(found.run.failed, setting)}. It passed in run 1.`,
        found.run,
      );
    }

    const { run } = await this.#search.reduce(found);
    const faults = listHits(run);
    const frequency = await this.#repeat(faults);
    return this.#describeFailure(
      { run, faults },
      run.failed ?? found.run.failed,
      foundIn,
      frequency,
    );
  }

  describeInterruption(): Finding {
    const [head, ...rest] = this.#describeCoverage();
    const hasTried = this.#search.singleFaults.tried > 0;
    return {
      verdict: 'interrupted',
      lines: hasTried
        ? [`Interrupted. ${head}`, ...rest]
        : ['Interrupted before any run with a fault had finished.'],
    };
  }

  get #missedWrites(): readonly number[] {
    return [...this.#aimedWrites]
      .flatMap(([write, isLost]) => (isLost ? [] : write))
      .toSorted((a, b) => a - b);
  }

  async #run(faults: readonly Fault[]): Promise<TrialResult> {
    const leftMs = this.#estimateLeftMs();
    const left = leftMs === 0 ? '' : ` (about ${formatAge(Math.max(leftMs, 1_000))} left)`;
    this.#options.onRun(
      `Run ${this.#runs + 1}${left}: ${formatFaults(faults)}`,
      this.#search.coverage.places,
    );

    const startedAt = performance.now();
    const run = await this.#options.runTrial(faults);
    if (!faults.some(({ kind }) => HOLD_KINDS.includes(kind))) {
      this.#timed.runs += 1;
      this.#timed.totalMs += performance.now() - startedAt;
    }

    this.#runs += 1;
    this.#first ??= run;
    this.#verdicts.getOrInsert(formatFaults(listHits(run)), []).push(run.failed !== null);
    const mayBeReported = run.failed !== null || run === this.#first;
    for (const output of run.outputs.values()) {
      if (mayBeReported) this.#outputs.use(output);
      else output[Symbol.dispose]();
    }

    const write = findLostWrite(faults, this.#first);
    if (write !== null) this.#aimedWrites.set(write, run.schedule.hits.length > 0);
    return run;
  }

  /** An interruption ends the repetitions, but the failure is still reported. */
  async #repeat(faults: readonly Fault[]): Promise<Frequency> {
    const verdicts = [...(this.#verdicts.get(formatFaults(faults)) ?? [])];
    try {
      for (let count = 0; count < REPETITIONS; count += 1) {
        verdicts.push((await this.#run(faults)).failed !== null);
      }
    } catch (error) {
      if (!this.#setting.signal.aborted) throw error;
    }
    return { runs: verdicts.length, failures: verdicts.filter(Boolean).length };
  }

  /**
   * The time that the search still needs if it finds nothing, with the run that is about to start.
   * It is 0 outside of a search.
   */
  #estimateLeftMs(): number {
    const { combinations, singles } = this.#search.plan;
    const { maxRuns } = this.#options;
    const firstRound = singles.filter(({ repetition }) => repetition === 0).length;

    // `#laterRuns` already counts the run that is about to start.
    const allowed =
      maxRuns === null
        ? firstRound + LATER_RUNS - Math.max(0, this.#laterRuns - 1)
        : maxRuns - this.#runs;

    const runs = Math.min(singles.length + combinations, allowed);
    if (runs <= 0) return 0;

    const holdsMs = singles
      .slice(0, runs)
      .reduce((sum, { opening }) => sum + (opening.holdMs ?? 0), 0);

    return (runs * this.#timed.totalMs) / this.#timed.runs + holdsMs;
  }

  #describeOmissions(): readonly string[] {
    if (this.#first === null || this.#search.singleFaults.total === 0) return [];
    const { kinds } = this.#options;
    const isSpared = !this.#setting.restart && kinds.includes('crash');
    return [
      ...(isSpared ? [NEVER_CRASHED] : []),
      ...this.#search.describeOmissions(
        `the end of the ${this.#setting.driver === null ? 'command' : 'driver'}`,
      ),
      ...describeSkipped(this.#first),
    ];
  }

  #findLimit(isFirstRound: boolean): string | null {
    const { maxRuns } = this.#options;
    if (maxRuns !== null) return this.#runs >= maxRuns ? `--max-runs ${maxRuns}` : null;
    if (!isFirstRound) this.#laterRuns += 1;
    return this.#laterRuns > LATER_RUNS ? 'the default of --max-runs' : null;
  }

  #describeCoverage(notes: readonly string[] = []): readonly string[] {
    const { combinations, coverage, singleFaults } = this.#search;
    const faults = `${singleFaults.tried} of ${formatCountWithNoun(singleFaults.total, 'single fault')}`;
    const covered = `${faults} at ${formatCountWithNoun(coverage.places.length, 'place')}, and ${formatCountWithNoun(combinations, 'combination')}`;
    const head = `No failure in ${formatCountWithNoun(this.#runs, 'run')}: ${covered}.`;
    return [
      head,
      ...notes,
      ...this.#describeOmissions(),
      ...coverage.describeUntried(),
      '',
      ...formatCoverage(coverage.places),
    ];
  }

  #describePass({ writes }: TrialResult): Finding {
    const { coverage, limit } = this.#search;
    const { kinds, maxRuns } = this.#options;

    // The number of a service's writes depends on how long it runs.
    const needsAllWrites = this.#setting.driver === null && kinds.includes('lose-reply');
    const missed = needsAllWrites ? this.#missedWrites : [];
    const lacksWrites =
      missed.length > 0 || (needsAllWrites && this.#aimedWrites.size < writes.length);
    const isIncomplete =
      lacksWrites || coverage.untried.length > 0 || (limit !== null && maxRuns !== null);
    const notes = limit === null ? [] : [`The search was CUT SHORT by ${limit}.`];
    if (missed.length > 0) {
      notes.push(
        `The command is not deterministic: it did not make write ${missed.join(', ')} again.`,
      );
    } else if (limit === null && isIncomplete) {
      notes.push('The command is not deterministic: it did not make some requests again.');
    }

    return {
      verdict: isIncomplete ? 'incomplete' : 'passed',
      lines: this.#describeCoverage(notes),
    };
  }

  #describeFailure(
    { faults, run }: Found<TrialResult>,
    failed: ProcessOutcome,
    foundIn: number,
    frequency: Frequency,
  ): Finding {
    const setting = this.#setting;
    const replay = formatFaults(faults);
    const repeat = formatRepeatCommand(setting, faults);
    const table = formatCoverage(this.#search.coverage.places);
    const mayBeHonest =
      failed.step === 'command' && failed.exitCode !== null && setting.allowExit === null;
    const isIntermittent = frequency.failures < frequency.runs;
    const outputFiles = saveOutputs(run);
    const lines = [
      `With ${replay}, ${describeOutcome(failed, setting)}. Found in run ${foundIn}.`,
      ...(isIntermittent ? [describeIntermittent(frequency)] : []),
      ...(table.length === 0 ? [] : ['', ...table]),
      '',
      ...formatRequests(run),
      ...describeOutputs(run, outputFiles),
      '',
      `Repeat only this run:  ${repeat}`,
      ...(mayBeHonest
        ? [
            `If this exit code only reports an error of the store, add --allow-exit ${failed.exitCode}, or judge the keys with --check.`,
          ]
        : []),
    ];

    return {
      verdict: 'failed',
      lines,
      failure: {
        ...toJson(run),
        write: findLostWrite(faults, run),
        replay,
        repeat,
        outputFiles,
        isIntermittent,
        frequency,
      },
    };
  }
}

const listHits = ({ schedule }: TrialResult): readonly Fault[] =>
  schedule.hits.map(({ fault }) => fault);

const describeIntermittent = ({ failures, runs }: Frequency): string =>
  `The failure is intermittent: it occurred in ${failures} of ${runs} such runs, so a replay may pass.`;

function judge({ failed, hasGivenUp, schedule }: TrialResult): Mark {
  if (failed !== null) return 'failed';
  if (schedule.missed.length > 0) return 'untried';
  return hasGivenUp ? 'gave-up' : 'passed';
}

/** If the only fault is a lost reply, returns the number of its write in `run`. */
function findLostWrite(
  [fault, ...others]: readonly Fault[],
  { writes }: TrialResult,
): number | null {
  if (fault?.kind !== 'lose-reply' || others.length > 0) return null;
  if (fault.target === ANY_WRITE) return fault.number;
  return (
    writes.findIndex(({ place, number }) => place === fault.target && number === fault.number) +
      1 || null
  );
}

function toJson({ failed, requests, steps, writes }: TrialResult): object {
  return { writes: writes.map(({ text }) => text), requests, steps, failed };
}

function unusable(reason: string, run: TrialResult, details: readonly string[] = []): Finding {
  const outputFiles = saveOutputs(run);
  const failure = { ...toJson(run), write: null, replay: null, repeat: null, outputFiles };
  return {
    verdict: 'unusable',
    lines: [reason, ...details, ...describeOutputs(run, outputFiles)],
    failure,
  };
}
