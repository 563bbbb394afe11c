/** Draws the outcomes of the traffic's writes over time: one column for each sample, the newest at the right. */
import { formatWithCommas } from '../../base/text/wording.ts';
import {
  createTextSpan,
  measureRowWidth,
  type StyledTextSpan,
  type TerminalRow,
  type TerminalTextStyle,
} from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { keyboardKeyLabelForAction } from '../input/keymap.ts';
import type { ConsoleState } from '../state/state.ts';
import { renderPanelTitle } from '../views/parts.ts';
import { SAMPLE_MS, type TrafficSample, type WriteCounts } from './traffic-generator.ts';

const OUTCOMES = [
  { name: 'acknowledged', style: 'good', sign: '' },
  { name: 'refused', style: 'bad', sign: 'x' },
  { name: 'unknown', style: 'warn', sign: '?' },
] as const satisfies readonly { name: keyof WriteCounts; style: TerminalTextStyle; sign: string }[];
const LABEL_WIDTH = 24;
/** The bars of a steady rate leave this much room, so that neighbouring rows stay apart. */
const HEADROOM = 1.45;

/** Whether traffic ran at the moment that the console shows. */
export function hasTraffic({ traffic, moment }: ConsoleState): boolean {
  if (moment === null) return traffic.isRunning;
  return traffic.samples.some(({ wall }) => Math.abs(wall - moment.wall) <= 2 * SAMPLE_MS);
}

/** From four rows on, each outcome has its own. Below that, a failure takes the place of the bar. */
export function renderTrafficStrip(
  state: ConsoleState,
  width: number,
  height: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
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
  const lead = createTextSpan(glyphs.dot.repeat(columns - samples.length), 'dim');
  if (isCompact) {
    const counts = OUTCOMES.flatMap(({ name, style, sign }) => [
      createTextSpan(
        `${sign === '' ? '' : `  ${sign} `}${formatWithCommas(totals[name])} ${name}`,
        totals[name] > 0 ? style : 'dim',
      ),
    ]);
    const cells = samples.map((sample) => {
      const failure = OUTCOMES[sample.refused > sample.unknown ? 1 : 2];
      return sample[failure.name] > 0
        ? createTextSpan(failure.sign, failure.style)
        : createTextSpan(bar(sample.acknowledged), 'good');
    });
    return [title(state, width, glyphs, counts), [createTextSpan(' '), lead, ...joinSpans(cells)]];
  }
  const rows = OUTCOMES.flatMap(({ name, style }) => {
    const tall = name === 'acknowledged' ? height - 3 : 1;
    const label = [
      createTextSpan(` ${name.padEnd(12)}`, 'dim'),
      createTextSpan(`${formatWithCommas(totals[name]).padStart(LABEL_WIDTH - 14)} `, totals[name] > 0 ? style : 'dim'),
    ];
    return Array.from({ length: tall }, (_, i): TerminalRow => {
      const row = tall - 1 - i;
      const bars = samples.map((sample) => bar(sample[name], row, tall)).join('');
      if (row > 0) return [createTextSpan(' '.repeat(LABEL_WIDTH + lead.cells)), createTextSpan(bars, style)];
      const parts = bars
        .split(/( +)/)
        .map((part) =>
          part.startsWith(' ') ? createTextSpan(glyphs.dot.repeat(part.length), 'dim') : createTextSpan(part, style),
        );
      return [...label, lead, ...parts];
    });
  });
  const key = (action: 'traffic' | 'traffic-slower' | 'traffic-faster'): string =>
    keyboardKeyLabelForAction(state.keymap, action);
  const remark = [
    createTextSpan(`last ${Math.round((columns * SAMPLE_MS) / 1_000)} s  `, 'dim'),
    createTextSpan(`${key('traffic-slower')} ${key('traffic-faster')}`, 'key'),
    createTextSpan(' rate  ', 'dim'),
    createTextSpan(key('traffic'), 'key'),
    createTextSpan(' stop', 'dim'),
  ];
  return [title(state, width, glyphs, remark), ...rows];
}

function title(
  { traffic, moment, checks }: ConsoleState,
  width: number,
  glyphs: TerminalGlyphs,
  remark: TerminalRow,
): TerminalRow {
  const name = moment === null ? `TRAFFIC ${formatWithCommas(traffic.rate)}/s` : 'TRAFFIC';
  const verdict = checks?.traffic.verdict;
  const judged =
    verdict === 'linearizable'
      ? [createTextSpan(`${glyphs.holds} linearizable  `, 'good')]
      : verdict === 'not-linearizable'
        ? [createTextSpan(`${glyphs.broken} NOT LINEARIZABLE  `, 'bad')]
        : [];
  const both = [...judged, ...remark];
  return renderPanelTitle(name, width, glyphs, measureRowWidth(both) + name.length + 7 <= width ? both : remark);
}

/** The samples from the start of the traffic to the moment that the console shows. */
function samplesOfRun({ traffic, moment }: ConsoleState): readonly TrafficSample[] {
  const samples = moment === null ? traffic.samples : traffic.samples.filter(({ wall }) => wall <= moment.wall);
  const shown = moment === null ? traffic.run : samples.at(-1)?.run;
  return samples.filter(({ run }) => run === shown);
}

function sumOf(samples: readonly TrafficSample[]): WriteCounts {
  const sum = (name: keyof WriteCounts): number => samples.reduce((total, sample) => total + sample[name], 0);
  return { acknowledged: sum('acknowledged'), refused: sum('refused'), unknown: sum('unknown') };
}

function joinSpans(spans: readonly StyledTextSpan[]): TerminalRow {
  const joined: StyledTextSpan[] = [];
  for (const span of spans) {
    const last = joined.at(-1);
    if (last?.style === span.style) joined[joined.length - 1] = createTextSpan(last.text + span.text, span.style);
    else joined.push(span);
  }
  return joined;
}
