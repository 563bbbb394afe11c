/** Turns the costs of the sweep into ratios, and those into one row for each job. */
import { formatFigure, median, tableHead, tableRow } from '../samples.ts';
import type { Job } from './jobs.ts';
import type { ValueKind } from './records.ts';
import type { Cost, Surface } from './surfaces.ts';

export interface Case {
  readonly job: Job;
  readonly surface: Surface;
  readonly kind: ValueKind;
  readonly keys: number;
}

/** The cost is without the program's start. */
export type Sample = Case & Cost;

/** Less than this is lost in the noise of a program's start, so it counts as this much. */
const LEAST_MS = 50;
const OWN_SURFACES = ['argv', 'json', 'sh', 'console', 'client'] as const;

const figureOf = (ms: number): string => (Number.isNaN(ms) ? '' : formatFigure(ms));

export class SweepTable {
  readonly #samples: readonly Sample[];
  readonly #kinds: readonly ValueKind[];
  readonly #keys: { readonly least: number; readonly most: number };

  constructor(samples: readonly Sample[]) {
    const sizes = samples.map(({ keys }) => keys);
    this.#samples = samples;
    this.#kinds = [...new Set(samples.map(({ kind }) => kind))];
    this.#keys = { least: Math.min(...sizes), most: Math.max(...sizes) };
  }

  lines(jobs: readonly Job[]): readonly string[] {
    const head = ['job', 'ms', 'compared with', ...OWN_SURFACES, 'against etcdctl', 'growth'];
    return [tableHead(head), ...jobs.map((job) => tableRow(this.#cellsOf(job)))];
  }

  #cellsOf({ cheapest, name }: Job): readonly string[] {
    const { least, most } = this.#keys;
    const cheapestMs = (kind: ValueKind): number =>
      cheapest.reduce((sum, other) => sum + this.#ms(other, 'argv', kind, most), 0);
    const ms = (surface: Surface, kind: ValueKind): number => this.#ms(name, surface, kind, most);

    return [
      name,
      this.#kinds.map((kind) => figureOf(ms('argv', kind))).join('; '),
      cheapest.join(' + '),
      ...OWN_SURFACES.map((surface) => this.#worst((kind) => ms(surface, kind) / cheapestMs(kind))),
      this.#worst((kind) => ms('argv', kind) / ms('etcdctl', kind)),
      this.#worst((kind) => ms('argv', kind) / this.#ms(name, 'argv', kind, least)),
    ];
  }

  /** The largest ratio among the kinds of value; empty if it was not measured. */
  #worst(ratioOf: (kind: ValueKind) => number): string {
    const ratio = Math.max(...this.#kinds.map(ratioOf));
    return Number.isNaN(ratio) ? '' : ratio.toFixed(1);
  }

  /** The median processor time; NaN if it was not measured. */
  #ms(name: string, surface: Surface, kind: ValueKind, keys: number): number {
    const times = this.#samples
      .filter((sample) => sample.job.name === name && sample.surface === surface)
      .filter((sample) => sample.kind === kind && sample.keys === keys)
      .map(({ processorMs }) => processorMs);
    return times.length === 0 ? Number.NaN : Math.max(LEAST_MS, median(times));
  }
}
