/** Draws the outcomes of the traffic's writes over time: one column for each sample, the newest at the right. */

import { formatWithCommas } from '../../../base/text/wording.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { dim, type Row, rowWidth, type Span, type Style, span } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyFor } from '../../input/keymap.ts';
import type { State } from '../../state/state.ts';
import { SAMPLE_MS, type TrafficSample, type WriteCounts } from '../../state/traffic-generator.ts';

const OUTCOMES = [
  { name: 'acknowledged', style: 'good', sign: '' },
  { name: 'refused', style: 'bad', sign: 'x' },
  { name: 'unknown', style: 'warn', sign: '?' },
] as const satisfies readonly { name: keyof WriteCounts; style: Style; sign: string }[];
const LABEL_WIDTH = 24;
/** The bars of a steady rate leave this much room, so that neighbouring rows stay apart. */
const HEADROOM = 1.45;

/** Whether traffic ran at the moment that the console shows. */
export function hasTraffic({ traffic, moment }: State): boolean {
  if (moment === null) return traffic.isRunning;
  return traffic.samples.some(({ wall }) => Math.abs(wall - moment.wall) <= 2 * SAMPLE_MS);
}

/** From four rows on, each outcome has its own. Below that, a failure takes the place of the bar. */
export function renderTrafficStrip(state: State, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  if (height < 2) return [];
  const isCompact = height < 4;
  const columns = Math.max(1, width - (isCompact ? 2 : LABEL_WIDTH + 1));
  const all = samplesOfRun(state);
  const samples = all.slice(-columns);
  const totals = state.moment === null ? state.traffic.totals : sumOf(all);
  const peak = Math.max(1, ...samples.map(({ rate }) => (rate * SAMPLE_MS) / 1_000));
  const bar = (count: number, row = 0, rows = 1): string => {
    const eighths = count === 0 ? 0 : Math.max(2, Math.round((8 * rows * count) / (peak * HEADROOM)));
    return glyphs.bars[Math.max(0, Math.min(8, eighths - 8 * row))] ?? ' ';
  };
  const lead = dim(glyphs.dot.repeat(columns - samples.length));
  if (isCompact) {
    const counts = OUTCOMES.flatMap(({ name, style, sign }) => [
      span(`${sign === '' ? '' : `  ${sign} `}${formatWithCommas(totals[name])} ${name}`, totals[name] > 0 ? style : 'dim'),
    ]);
    const cells = samples.map((sample) => {
      const failure = OUTCOMES[sample.refused > sample.unknown ? 1 : 2];
      return sample[failure.name] > 0 ? span(failure.sign, failure.style) : span(bar(sample.acknowledged), 'good');
    });
    return [title(state, width, glyphs, counts), [span(' '), lead, ...joinSpans(cells)]];
  }
  const rows = OUTCOMES.flatMap(({ name, style }) => {
    const tall = name === 'acknowledged' ? height - 3 : 1;
    const label = [
      dim(` ${name.padEnd(12)}`),
      span(`${formatWithCommas(totals[name]).padStart(LABEL_WIDTH - 14)} `, totals[name] > 0 ? style : 'dim'),
    ];
    return Array.from({ length: tall }, (_, i): Row => {
      const row = tall - 1 - i;
      const bars = samples.map((sample) => bar(sample[name], row, tall)).join('');
      if (row > 0) return [span(' '.repeat(LABEL_WIDTH + lead.cells)), span(bars, style)];
      const parts = bars
        .split(/( +)/)
        .map((part) => (part.startsWith(' ') ? dim(glyphs.dot.repeat(part.length)) : span(part, style)));
      return [...label, lead, ...parts];
    });
  });
  const key = (action: 'traffic' | 'traffic-slower' | 'traffic-faster'): string => keyFor(state.keymap, action);
  const remark = [
    dim(`last ${Math.round((columns * SAMPLE_MS) / 1_000)} s  `),
    span(`${key('traffic-slower')} ${key('traffic-faster')}`, 'key'),
    dim(' rate  '),
    span(key('traffic'), 'key'),
    dim(' stop'),
  ];
  return [title(state, width, glyphs, remark), ...rows];
}

function title({ traffic, moment, checks }: State, width: number, glyphs: Glyphs, remark: Row): Row {
  const name = moment === null ? `TRAFFIC ${formatWithCommas(traffic.rate)}/s` : 'TRAFFIC';
  const verdict = checks?.traffic.verdict;
  const judged =
    verdict === 'linearizable'
      ? [span(`${glyphs.holds} linearizable  `, 'good')]
      : verdict === 'not-linearizable'
        ? [span(`${glyphs.broken} NOT LINEARIZABLE  `, 'bad')]
        : [];
  const both = [...judged, ...remark];
  return panelTitle(name, width, glyphs, rowWidth(both) + name.length + 7 <= width ? both : remark);
}

/** The samples from the start of the traffic to the moment that the console shows. */
function samplesOfRun({ traffic, moment }: State): readonly TrafficSample[] {
  const samples = moment === null ? traffic.samples : traffic.samples.filter(({ wall }) => wall <= moment.wall);
  const shown = moment === null ? traffic.run : samples.at(-1)?.run;
  return samples.filter(({ run }) => run === shown);
}

function sumOf(samples: readonly TrafficSample[]): WriteCounts {
  const sum = (name: keyof WriteCounts): number => samples.reduce((total, sample) => total + sample[name], 0);
  return { acknowledged: sum('acknowledged'), refused: sum('refused'), unknown: sum('unknown') };
}

function joinSpans(spans: readonly Span[]): Row {
  const joined: Span[] = [];
  for (const next of spans) {
    const last = joined.at(-1);
    if (last?.style === next.style) joined[joined.length - 1] = span(last.text + next.text, next.style);
    else joined.push(next);
  }
  return joined;
}
