/** The table in which the rounds of this store stand beside those of another store or load. */
import { formatFigure, formatRatios, median, tableHead, tableRow } from '../samples.ts';
import type { Measured } from './measure.ts';

export type Rounds = readonly Measured[];

/** The rounds of one load beside those of another store or load. */
export interface Row {
  readonly nodes: number;
  readonly load: string;
  readonly clients: string;
  readonly against: string;
  readonly first: Rounds;
  readonly second: Rounds;
}

export const TABLE_HEAD: string = tableHead([
  'nodes',
  'load',
  'clients / connections',
  'against',
  'ratio (95 % interval)',
  'ops/s',
  'p50 ms',
  'p99 ms',
  'leader µs',
  'follower µs',
  'client µs',
  'leader MiB',
]);

export function formatRow({ against, clients, first, load, nodes, second }: Row): string {
  const of = (rounds: Rounds, name: keyof Measured): readonly number[] =>
    rounds.map((round) => round[name]);
  const both = (name: keyof Measured, summarize = median): string =>
    [first, second].map((each) => formatFigure(summarize(of(each, name)))).join('; ');
  const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

  // The kernel counts processor time in steps of 10 ms, which even out only in a mean.
  const costs = (['leader', 'follower', 'client'] as const).map((name) =>
    both(name, (all) => sum(all) / all.length),
  );

  const errors =
    sum(of([...first, ...second], 'errors')) > 0 ? `, with ${both('errors', sum)} errors` : '';
  const speeds = [
    formatRatios(of(first, 'perSecond'), of(second, 'perSecond')),
    both('perSecond') + errors,
  ];

  return tableRow([
    `${nodes}`,
    load,
    clients,
    against,
    ...speeds,
    both('p50'),
    both('p99'),
    ...costs,
    both('leaderMiB'),
  ]);
}
