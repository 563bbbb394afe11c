import { createSeededRandom } from '../../base/random.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import { shrinkList } from '../sim/shrink-list.ts';
import { Coverage, listPlaces, type Mark } from './coverage.ts';
import type { FaultSchedule, Opening } from './fault-schedule.ts';
import {
  FAULT_KINDS,
  type Fault,
  type FaultKind,
  formatFaults,
  isSameFault,
  resizedMsOf,
} from './faults.ts';

const MAX_COMBINED_FAULTS = 3;
const MAX_SHRINK_RUNS = 20;
const MAX_DRAWN_DELAY_MS = 30;
/**
 * A small program has fewer combinations than were asked for. The search then ends after this many
 * draws for each.
 */
const DRAWS_PER_COMBINATION = 10;
/**
 * A combination uses only the next few repetitions at a place, so that a loop does not crowd out
 * the other places.
 */
const COMBINED_REPETITIONS = 3;
/**
 * Up to this length, a hold takes about as long as other faults do, so it keeps its turn among
 * them.
 */
const SHORT_HOLD_MS = 5_000;

export interface SearchedRun {
  readonly schedule: FaultSchedule;
}

export interface SearchHost<Run extends SearchedRun> {
  readonly seed: number;
  readonly combinations: number;
  allows(fault: Fault): boolean;
  run(faults: readonly Fault[]): Promise<Run>;
  /** `untried` if the run has not reached its fault, although another run might. */
  judge(run: Run): Mark;
  failsAlike(failed: Run, other: Run): boolean;
  /**
   * Names the limit that allows no further run. Only a limit that the user has set may end the
   * first round.
   */
  findLimit(isFirstRound: boolean): string | null;
}

export interface Found<Run> {
  readonly faults: readonly Fault[];
  readonly run: Run;
}

/** What a search would still try if it found nothing and had no limit. */
export interface Plan {
  /** The first one is that of the current run. */
  readonly singles: readonly RankedOpening[];
  readonly combinations: number;
}

/** A run that a combination can extend, with the faults that fit after its own. */
interface Parent {
  readonly faults: readonly Fault[];
  readonly later: readonly Opening[];
}

/**
 * Chooses the faults of each run, for both forms of `explore`. The host makes a run without faults
 * and passes it to `find`.
 *
 * The first round tries each kind once at each place of that run, and the second tries the
 * repetitions. The third tries combinations. Each adds one fault to an earlier run, after that
 * run's faults, so it also reaches the calls with which a program recovers. The first two rounds
 * end with their longest faults, which take the most time.
 */
export class Search<Run extends SearchedRun> {
  readonly coverage = new Coverage();
  readonly singleFaults = { total: 0, tried: 0 };
  combinations = 0;
  /** The limit that has ended the search, if any. */
  limit: string | null = null;
  readonly #host: SearchHost<Run>;
  readonly #parents: Parent[] = [];
  /** The pairs of a kind and a place that any run has shown. */
  readonly #known = new Set<string>();
  /** Combinations whose last fault is the first at such a pair. */
  readonly #recoveries: (readonly Fault[])[] = [];
  /** The pairs that only a fault brings about, and whether a combination has struck them. */
  readonly #recoveryCoverage = new Coverage();
  /** The single faults that were cut short, with the reasons. */
  readonly #shortfalls = new Map<Opening, readonly string[]>();
  #singles: RankedOpening[] = [];
  #combinationsLeft = 0;
  #latePlaces: readonly string[] = [];

  constructor(host: SearchHost<Run>) {
    this.#host = host;
  }

  get plan(): Plan {
    return { singles: this.#singles, combinations: this.#combinationsLeft };
  }

  /** Resolves with the first run that fails. */
  async find(plain: Run): Promise<Found<Run> | null> {
    const singles = this.#rank(plain.schedule.openings);
    this.singleFaults.total = singles.length;
    for (const { opening } of singles) {
      this.coverage.note(opening, 'untried');
      this.#known.add(pairOf(opening));
    }

    const early = new Set(plain.schedule.openings.map(({ place }) => place));
    this.#latePlaces = [...plain.schedule.latePlaces].filter((place) => !early.has(place));
    this.#singles = inSearchOrder(singles);
    this.#combinationsLeft = this.#host.combinations;
    const found =
      (await this.#trySingles()) ?? (this.limit === null ? await this.#combine() : null);
    this.#singles = [];
    this.#combinationsLeft = 0;
    return found;
  }

  /**
   * Sentences about the faults that were cut short, and about the places that `coverage` does not
   * know.
   */
  describeOmissions(lateMoment: string): readonly string[] {
    const shortfalls = [...this.#shortfalls].flatMap(([opening, reasons]) =>
      reasons.map((reason) => ({ ...opening, reason })),
    );

    const sentences = [...Map.groupBy(shortfalls, ({ reason }) => reason)].map(([reason, all]) => {
      const kinds = FAULT_KINDS.filter((kind) => all.some(({ fault }) => fault.kind === kind));
      const places = formatCountWithNoun(new Set(all.map(({ place }) => place)).size, 'place');
      return `Faults were cut short at ${places} (${kinds.join(', ')}). ${reason}`;
    });

    if (this.#latePlaces.length > 0) {
      sentences.push(
        `No fault starts after ${lateMoment}, so these places were left out: ${listPlaces(this.#latePlaces)}.`,
      );
    }

    const recoveries = this.#recoveryCoverage.untriedInProgram.map(({ place }) => place);
    if (recoveries.length > 0) {
      sentences.push(
        `Some faults fit only after another one, and no combination has tried them at: ${listPlaces(recoveries)}.`,
      );
    }

    return sentences;
  }

  /** Removes the faults that the failure does not need, and marks the others as failed. */
  async reduce(found: Found<Run>): Promise<Found<Run>> {
    let best = found;
    const stillFails = async (faults: readonly Fault[]): Promise<boolean> => {
      if (faults.length === 0) return false;
      const run = await this.#host.run(faults);
      if (!this.#host.failsAlike(found.run, run)) return false;
      best = { faults, run };
      return true;
    };
    await shrinkList(found.faults, stillFails, MAX_SHRINK_RUNS);
    for (const opening of listStruckOpenings(best.run.schedule)) {
      this.coverage.note(opening, 'failed');
    }
    return best;
  }

  async #trySingles(): Promise<Found<Run> | null> {
    for (let [next] = this.#singles; next !== undefined; [next] = this.#singles) {
      const found = await this.#trySingle(next);
      if (found !== null || this.limit !== null) return found;
      this.#singles.shift();
    }
    return null;
  }

  /** In the first round, a fault that its run has not reached gets a second run. */
  async #trySingle(single: RankedOpening): Promise<Found<Run> | null> {
    const { opening, repetition, original } = single;
    const isFirstRound = repetition === 0;
    if (original !== undefined) {
      if (!this.#host.allows(opening.fault)) return null;
      this.singleFaults.total += 1;
    }

    for (
      let attempts = isFirstRound ? 2 : 1;
      attempts > 0 && this.#mayRun(isFirstRound);
      attempts -= 1
    ) {
      const { mark, ...found } = await this.#try([opening.fault], original === undefined);
      if (mark === 'untried') continue;
      this.coverage.note(opening, mark);
      this.singleFaults.tried += 1;
      this.#noteShortfalls(single, found.run.schedule);
      return mark === 'failed' ? found : null;
    }

    return null;
  }

  /**
   * A fault of the wrong length is repeated once at the end of its round. Until then, its reasons
   * count.
   */
  #noteShortfalls(
    { opening, repetition, original }: RankedOpening,
    { shortfalls }: FaultSchedule,
  ): void {
    const reasons = shortfalls.flatMap(({ reason }) => reason ?? []);
    this.#shortfalls.set(original ?? opening, reasons);
    const fault = shortfalls.find(({ resized }) => resized !== undefined)?.resized;
    if (fault === undefined || original !== undefined) return;
    const comesBefore = (other: RankedOpening): boolean =>
      (repetition > 0 || other.repetition === 0) &&
      resizedMsOf(other.opening.fault) <= resizedMsOf(fault);
    const at = this.#singles.findLastIndex(comesBefore) + 1;
    this.#singles.splice(at, 0, { opening: { ...opening, fault }, repetition, original: opening });
  }

  /**
   * Every other combination strikes a place that only a fault brings about, while there are such
   * places.
   */
  async #combine(): Promise<Found<Run> | null> {
    const random = createSeededRandom(this.#host.seed).fork('combinations');
    const pick = <T>(items: readonly T[]): T | undefined => items[random.integer(0, items.length)];
    const draw = (): readonly Fault[] | undefined => {
      const parent = pick(this.#parents);
      const added = pick(parent?.later ?? [])?.fault;
      if (parent === undefined || added === undefined) return undefined;
      return [
        ...parent.faults,
        added.kind === 'delay' ? { ...added, ms: random.integer(1, MAX_DRAWN_DELAY_MS) } : added,
      ];
    };

    const wanted = this.#host.combinations;
    const seen = new Set<string>();
    for (let draws = 0; seen.size < wanted && draws < wanted * DRAWS_PER_COMBINATION; draws += 1) {
      const faults = (draws % 2 === 0 ? this.#recoveries.shift() : undefined) ?? draw();
      if (faults === undefined || seen.has(formatFaults(faults))) continue;
      if (!this.#mayRun(false)) break;
      seen.add(formatFaults(faults));
      const { mark, ...found } = await this.#try(faults, faults.length < MAX_COMBINED_FAULTS);
      this.#combinationsLeft -= 1;
      for (const opening of listStruckOpenings(found.run.schedule)) {
        this.#recoveryCoverage.note(opening, 'passed');
      }
      if (mark !== 'untried') this.combinations += 1;
      if (mark === 'failed') return found;
    }

    return null;
  }

  async #try(
    faults: readonly Fault[],
    canBeExtended: boolean,
  ): Promise<Found<Run> & { readonly mark: Mark }> {
    const run = await this.#host.run(faults);
    if (canBeExtended) this.#noteParent(faults, run.schedule);
    return { faults, run, mark: this.#host.judge(run) };
  }

  #noteParent(faults: readonly Fault[], { hits, openings }: FaultSchedule): void {
    const lastHit = hits.at(-1);
    if (lastHit === undefined) return;

    const isLater = ({ atMs, fault }: Opening): boolean =>
      atMs >= lastHit.atMs && !faults.some((own) => isSameFault(own, fault));
    const later = this.#rank(openings.filter(isLater)).flatMap(({ opening, repetition }) =>
      repetition < COMBINED_REPETITIONS ? opening : [],
    );

    if (later.length > 0) this.#parents.push({ faults, later });
    for (const opening of later) {
      if (this.#known.has(pairOf(opening))) continue;
      this.#recoveries.push([...faults, opening.fault]);
      this.#recoveryCoverage.note(opening, 'untried');
      this.#known.add(pairOf(opening));
    }
  }

  #rank(openings: readonly Opening[]): readonly RankedOpening[] {
    const counts = new Map<string, number>();
    return openings
      .filter(({ fault }) => this.#host.allows(fault))
      .map((opening) => {
        const repetition = counts.get(pairOf(opening)) ?? 0;
        counts.set(pairOf(opening), repetition + 1);
        return { opening, repetition };
      });
  }

  #mayRun(isFirstRound: boolean): boolean {
    this.limit = this.#host.findLimit(isFirstRound);
    return this.limit === null;
  }
}

interface RankedOpening {
  readonly opening: Opening;
  /** How many earlier openings have the same kind and place. */
  readonly repetition: number;
  /** The opening whose fault this one repeats with another length. */
  readonly original?: Opening;
}

const listStruckOpenings = ({ hits, openings }: FaultSchedule): readonly Opening[] =>
  openings.filter((opening) => hits.some(({ fault }) => isSameFault(fault, opening.fault)));

const pairOf = ({ fault, place }: Opening): string => `${fault.kind} ${place}`;

/**
 * Each round begins with its lost replies, which find the most. The other kinds then take turns,
 * since a bug usually needs a certain kind, but shows at several places. Long holds come last, in
 * the order of their lengths.
 */
function inSearchOrder(singles: readonly RankedOpening[]): RankedOpening[] {
  const costOf = ({ opening }: RankedOpening): number =>
    Math.max(opening.holdMs ?? 0, SHORT_HOLD_MS);
  const kindOf = ({ opening }: RankedOpening): FaultKind => opening.fault.kind;
  const takeTurns = (round: readonly RankedOpening[]): readonly RankedOpening[] =>
    FAULT_KINDS.flatMap((kind) =>
      round
        .filter((each) => kindOf(each) === kind)
        .map((single, at) => ({ single, turn: kind === 'lose-reply' ? 0 : at })),
    )
      .toSorted((one, other) => one.turn - other.turn)
      .map(({ single }) => single)
      .toSorted((one, other) => costOf(one) - costOf(other));

  const repeated = singles
    .filter(({ repetition }) => repetition > 0)
    .toSorted((one, other) => one.repetition - other.repetition);

  return [
    ...takeTurns(singles.filter(({ repetition }) => repetition === 0)),
    ...takeTurns(repeated),
  ];
}
