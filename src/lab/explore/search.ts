/**
 * Searches for faults that make a test fail. It runs the test twice without faults, then once with each single fault that fits a
 * call of that run, and then with seeded combinations. A combination adds one fault to an earlier run, at a call that came after
 * that run's faults, so it also reaches the calls with which a program recovers.
 */
import { errorMessageOf } from '../../base/cluster-error.ts';
import { createSeededRandom } from '../../base/random.ts';
import { formatDuration } from '../../base/text/duration.ts';
import { quoteForPosixShell } from '../../base/text/quote.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import { shrinkList } from '../sim/shrink-list.ts';
import type { ExploreOptions, ExploreResult } from './api.ts';
import { ExploreRun, type RunFailure, type RunResult, type RunSetting } from './explore-run.ts';
import { FAULT_KINDS, formatFaults, type ProgramFault } from './faults.ts';
import { checkOptions } from './options.ts';
import { describeCaveats, describeDifference, describeFailure, formatRows, haveSameCalls } from './report.ts';
import { saveScenario, toScenario } from './saved-run.ts';

const DEFAULTS = { seed: 1, combinations: 100, budgetMs: 20_000, maxRuns: 5_000, timeoutMs: 60_000 };
const MAX_COMBINED_FAULTS = 3;
const MAX_SHRINK_RUNS = 20;
const MAX_DRAWN_DELAY_MS = 30;
/** A small test has fewer combinations than were asked for. The search then ends after this many draws for each. */
const DRAWS_PER_COMBINATION = 10;

const NOT_DETERMINISTIC = [
  'Create all state inside the test function, since it runs many times.',
  'If ids decide the order of its calls, take them from crypto.randomUUID(), which is seeded.',
];
const VARYING_DATA =
  'Some keys or values differ between runs. That is harmless for random ids, but not for state that outlives a run.';
const REAL_IO = [
  'Replace it with a fake in memory, or do it before explore().',
  'A timer is real if its function was stored in a variable before the run began.',
];

/** The runs of all searches take turns, since they share the globals and the process's queue of unsent frames. */
let lastRun: Promise<unknown> = Promise.resolve();

export function search(
  test: RunSetting['test'],
  options: ExploreOptions,
  createClient: RunSetting['createClient'],
): Promise<ExploreResult> {
  return new Search(test, options, createClient).run();
}

class Search {
  readonly #options: ExploreOptions;
  readonly #replay: readonly ProgramFault[] | null;
  readonly #endsAt: number;
  #setting: RunSetting;
  #runs = 0;
  /** The runs that a combination can extend, each with the faults that fit after its own. */
  readonly #parents: { readonly faults: readonly ProgramFault[]; readonly later: readonly ProgramFault[] }[] = [];

  constructor(test: RunSetting['test'], options: ExploreOptions, createClient: RunSetting['createClient']) {
    this.#replay = checkOptions(test, options);
    this.#options = options;
    this.#endsAt = performance.now() + this.#number('budgetMs');
    this.#setting = {
      test,
      createClient,
      seed: this.#number('seed'),
      timeoutMs: this.#number('timeoutMs'),
      outageMs: options.outageMs,
    };
  }

  async run(): Promise<ExploreResult> {
    if (this.#replay !== null) return this.#repeat(this.#replay);
    const plain = await this.#run([], true);
    if (plain.failure !== null) throw this.#explain([], plain, 'It fails without any fault.');
    const second = await this.#run([]);
    this.#assertSame([], plain, second);
    const calls = countCalls(plain);
    if (plain.openings.length === 0)
      throw new ExploreError(
        'No program has made a call that a fault could hit. Start programs with world.spawn(), and await them before world.heal().',
      );
    this.#setting = { ...this.#setting, timeoutMs: this.#setting.timeoutMs + Math.ceil(plain.elapsedMs / 1_000) * 1_000 };
    const singles = this.#allowed(plain.openings).toSorted((a, b) => FAULT_KINDS.indexOf(a.kind) - FAULT_KINDS.indexOf(b.kind));
    let tried = 0;
    for (const fault of singles) {
      if (this.#findLimit() !== null) break;
      await this.#try([fault]);
      tried += 1;
    }
    const { combinations, isComplete: hasCombined } = await this.#combine();
    const isComplete = hasCombined && tried === singles.length;
    const kinds = this.#options.faults === undefined ? '' : ' of the chosen kinds';
    const share =
      tried === singles.length ? `every single fault${kinds}` : `${tried} of ${formatWithCommas(singles.length)} single faults`;
    const covered = `${share} at ${formatCountWithNoun(calls, 'call')}, and ${formatCountWithNoun(combinations, 'random combination')}`;
    const cut = isComplete ? '' : ` The search was CUT SHORT by ${this.#findLimit()}.`;
    const head = `explore found no failure in ${formatCountWithNoun(this.#runs, 'run')}: ${covered}.${cut}`;
    const unfinished = plain.unfinished.map((name) => `The program ${name} was still running when the test returned.`);
    const varying = describeDifference(plain.rows, second.rows) === null ? [] : [VARYING_DATA];
    const summary = [head, ...unfinished, ...varying, ...describeCaveats(plain)].join('\n');
    return this.#pass({ calls, singleFaults: { total: singles.length, tried }, combinations, isComplete, summary });
  }

  async #repeat(faults: readonly ProgramFault[]): Promise<ExploreResult> {
    const result = await this.#run(faults, true);
    if (result.failure !== null) throw this.#explain(faults, result, 'This was a replay.');
    const missed = faults.filter((fault) => !result.hits.some((hit) => hit.fault === fault));
    if (missed.length > 0)
      throw new ExploreError(
        `The replay met no call for "${formatFaults(missed)}". If the program has changed, search again without replay.`,
      );
    const summary = `explore replayed one run with ${formatFaults(faults)}, and it passed. Remove the option replay to search again.`;
    return this.#pass({
      calls: countCalls(result),
      singleFaults: { total: 0, tried: 0 },
      combinations: 0,
      isComplete: true,
      summary,
    });
  }

  async #combine(): Promise<Pick<ExploreResult, 'combinations' | 'isComplete'>> {
    const random = createSeededRandom(this.#setting.seed).fork('combinations');
    const pick = <T>(items: readonly T[]): T | undefined => items[Math.floor(random.next() * items.length)];
    const wanted = this.#number('combinations');
    const seen = new Set<string>();
    for (let draws = 0; seen.size < wanted && draws < wanted * DRAWS_PER_COMBINATION; draws += 1) {
      if (this.#findLimit() !== null) return { combinations: seen.size, isComplete: false };
      const parent = pick(this.#parents);
      const added = pick(parent?.later ?? []);
      if (parent === undefined || added === undefined) break;
      const faults = [...parent.faults, added.kind === 'delay' ? { ...added, ms: random.integer(1, MAX_DRAWN_DELAY_MS) } : added];
      if (seen.has(formatFaults(faults))) continue;
      seen.add(formatFaults(faults));
      await this.#try(faults);
    }
    return { combinations: seen.size, isComplete: true };
  }

  /** Throws the report if the run fails. */
  async #try(faults: readonly ProgramFault[]): Promise<void> {
    const result = await this.#run(faults);
    if (result.failure !== null) throw await this.#reduce(faults, result);
    const lastHit = result.hits.at(-1);
    if (lastHit === undefined || faults.length >= MAX_COMBINED_FAULTS) return;
    const own = new Set(faults.map(({ kind, program, call }) => formatFaults([{ kind, program, call }])));
    const later = this.#allowed(result.openings.filter(({ atMs }) => atMs >= lastHit.atMs)).filter(
      (fault) => !own.has(formatFaults([fault])),
    );
    if (later.length > 0) this.#parents.push({ faults, later });
  }

  async #reduce(found: readonly ProgramFault[], failed: RunResult): Promise<Error> {
    const foundIn = this.#runs;
    let best = failed;
    const stillFails = async (candidate: readonly ProgramFault[]): Promise<boolean> => {
      if (candidate.length === 0) return false;
      const result = await this.#run(candidate);
      if (result.failure?.type !== failed.failure?.type) return false;
      best = result;
      return true;
    };
    const { items: faults } = await shrinkList(found, stillFails, MAX_SHRINK_RUNS);
    const again = await this.#run(faults, true);
    this.#assertSame(faults, best, again);
    const count = formatCountWithNoun(faults.length, 'fault');
    return this.#explain(faults, again, `Found in run ${foundIn} of the search, and reduced to ${count}.`);
  }

  #assertSame(faults: readonly ProgramFault[], first: RunResult, second: RunResult): void {
    const outcomeOf = ({ failure }: RunResult): string =>
      failure === null ? 'passes' : `fails with ${describeFailure(failure)[0]}`;
    const hasSameOutcome = (first.failure === null) === (second.failure === null);
    const outcomes = hasSameOutcome ? null : [`  one run ${outcomeOf(first)}`, `  the other ${outcomeOf(second)}`];
    const difference = describeDifference(first.rows, second.rows) ?? outcomes;
    if (difference === null) return;
    if (hasSameOutcome && first.overriddenGlobal === null && haveSameCalls(first.rows, second.rows)) return;
    const head = `The test is not deterministic. Two runs with ${formatFaults(faults)} first differ here:`;
    const advice = first.overriddenGlobal === null ? NOT_DETERMINISTIC : describeCaveats(first);
    throw new ExploreError([head, ...difference, ...advice].join('\n'));
  }

  #explain(faults: readonly ProgramFault[], result: RunResult, origin: string): Error {
    const failure = result.failure as RunFailure;
    const verdict = describeFailure(failure);
    if (failure.type === 'real-io') return new ExploreError([...verdict, ...REAL_IO].join('\n'));
    if (failure.type === 'not-awaited') return new ExploreError(failure.reason);
    const replay = formatFaults(faults);
    const { seed, outageMs, timeoutMs } = this.#options;
    const kept = Object.entries({ seed, outageMs, timeoutMs }).flatMap(([name, value]) =>
      value === undefined ? [] : `, ${name}: ${value}`,
    );
    const saved = this.#save(result, verdict.join(' '));
    const lines = [
      ...verdict,
      ...describeCaveats(result),
      origin,
      '',
      ...(result.rows.length === 0 ? [] : [...formatRows(result.rows), '']),
      `Repeat only this run:  explore(..., { replay: '${replay}'${kept.join('')} })`,
      ...saved.lines,
    ];
    const error = new ExploreError(lines.join('\n'), failure.type === 'error' ? { cause: failure.error } : {});
    return Object.assign(error, { replay, file: saved.file });
  }

  #save(result: RunResult, verdict: string): { readonly file: string | null; readonly lines: readonly string[] } {
    if (this.#options.file === false) return { file: null, lines: [] };
    try {
      const file = saveScenario(toScenario(result, verdict), this.#options.file);
      return { file, lines: [`Watch it:              npx raftkv-tui debug ${quoteForPosixShell(file)}`] };
    } catch (error) {
      return { file: null, lines: [`The run could not be saved: ${errorMessageOf(error)}`] };
    }
  }

  #pass(result: Omit<ExploreResult, 'runs'>): ExploreResult {
    (this.#options.log ?? console.log)(result.summary);
    return { runs: this.#runs, ...result };
  }

  #allowed(openings: RunResult['openings']): readonly ProgramFault[] {
    const { faults: kinds = FAULT_KINDS } = this.#options;
    return openings.map(({ fault }) => fault).filter(({ kind }) => kinds.includes(kind));
  }

  /** Names the option that allows no further run. */
  #findLimit(): string | null {
    if (this.#runs >= this.#number('maxRuns')) return `maxRuns (${this.#number('maxRuns')})`;
    return performance.now() >= this.#endsAt ? `budgetMs (${formatDuration(this.#number('budgetMs'))})` : null;
  }

  #number(name: keyof typeof DEFAULTS): number {
    return this.#options[name] ?? DEFAULTS[name];
  }

  #run(faults: readonly ProgramFault[], checksTest = false): Promise<RunResult> {
    this.#runs += 1;
    const result = lastRun.then(async () => {
      // The test runner's own timers and messages get their turn between two runs.
      await new Promise((resolve) => setImmediate(resolve));
      this.#options.signal?.throwIfAborted();
      return new ExploreRun(this.#setting, faults).run(checksTest);
    });
    lastRun = result.then(ignore, ignore);
    return result;
  }
}

class ExploreError extends Error {
  override readonly name = 'ExploreError';
}

const ignore = (): void => {};

const countCalls = ({ openings }: RunResult): number =>
  new Set(openings.map(({ fault }) => `${fault.program}#${fault.call}`)).size;
