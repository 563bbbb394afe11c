/** The table of figures in both READMEs, taken from bench/results.md. */
import { readSection } from '../../bench/report/page.ts';
import { table } from './markdown.ts';

interface Comparison {
  readonly figures: readonly string[];
  /** Of this store to etcd, followed by the bounds of its noise. */
  readonly ratios: readonly number[];
  readonly isLowerBetter?: boolean;
}
type Headline = readonly [english: string, chinese: string, comparison: Comparison];

const numbersIn = (cell: string): number[] => (cell.replaceAll(',', '').match(/[\d.]+/g) ?? []).map(Number);

/** Reads the first table of a section. The row and the column are named by their beginnings. */
function cellOf(results: string, section: string, row: string, column: string): string {
  const [head = '', ...rows] = readSection(results, section).match(/(?<=^\| ).*(?= \|$)/gm) ?? [];
  const place = head.split(' | ').findIndex((name) => name.startsWith(column));
  const cell = rows.find((line) => line.startsWith(row))?.split(' | ')[place];
  if (cell === undefined) throw new Error(`The section ${section} of bench/results.md has no "${column}" for "${row}".`);
  return cell;
}

function headlinesOf(results: string): readonly Headline[] {
  const rate = (section: string, load: string, clients: number): Comparison => {
    const cell = (column: string) => cellOf(results, section, `3 | ${load} | ${clients} / ${clients} |`, column);
    return { figures: cell('ops/s').split('; '), ratios: numbersIn(cell('ratio')) };
  };
  const goal = (section: string, row: string, unit = ''): Comparison => ({
    figures: ['this build', 'etcd'].map((column) => cellOf(results, section, row, column) + unit),
    ratios: numbersIn(cellOf(results, section, row, 'ratio to etcd')),
  });
  return [
    ['puts per second, 1 client', '每秒写入数，1 个客户端', rate('throughput', 'put', 1)],
    ['puts per second, 64 clients', '每秒写入数，64 个客户端', rate('throughput', 'put', 64)],
    ['puts per second, 256 clients', '每秒写入数，256 个客户端', rate('throughput', 'put', 256)],
    ["puts per second, 64 clients of etcd's API", '每秒写入数，64 个 etcd API 客户端', rate('etcd-api', 'put', 64)],
    ['lease renewals per second, 64 clients', '每秒续租数，64 个客户端', rate('leases', 'keep-alive', 64)],
    ['imported records per second', '每秒导入的记录数', goal('import', 'import of')],
    [
      'memory of a lightly loaded leader',
      '轻负载下领导者的内存',
      { ...goal('memory', 'the leader', ' MiB'), isLowerBetter: true },
    ],
    ['SIGKILL of the leader to the next put', '从 SIGKILL 领导者到下一次写入成功', failoverOf(results)],
  ];
}

/** These trials are not paired, so the ratio is that of the medians, and the noise comes from the ranges. */
function failoverOf(results: string): Comparison {
  const cells = ['this store', 'etcd'].map((store) => cellOf(results, 'outages', 'SIGKILL', store));
  const [[own = 0, ownLeast = own, ownMost = own] = [], [etcd = 0, least = etcd, most = etcd] = []] = cells.map(numbersIn);
  const figures = cells.map((cell) => cell.replace(/ \(.*/, ''));
  return { figures, ratios: [own / etcd, ownLeast / most, ownMost / least], isLowerBetter: true };
}

const VERDICTS = {
  en: { equal: 'equal', better: ', better', worse: ', worse' },
  zh: { equal: '持平', better: '，更好', worse: '，更差' },
};

function verdictOf({ figures, isLowerBetter = false, ratios }: Comparison, language: 'en' | 'zh'): string {
  const [ratio = 0, least = 0, most = Number.NaN] = ratios;
  if (figures.length !== 2 || !Number.isFinite(most))
    throw new Error(`The figures ${figures.join('; ')} of bench/results.md have no ratio with an interval.`);
  const { better, equal, worse } = VERDICTS[language];
  if (least <= 1 && most >= 1) return equal;
  return ratio.toFixed(2) + (ratio < 1 === isLowerBetter ? better : worse);
}

export function headlineTable(results: string, language: 'en' | 'zh'): string {
  const [etcd = 'etcd'] = /etcd \d+(?:\.\d+)+/.exec(readSection(results, 'throughput')) ?? [];
  const heads = {
    en: ['what', 'this store', etcd, 'ratio'],
    zh: ['项目', '本存储', etcd, '两者之比'],
  };
  const rows = headlinesOf(results).map(([english, chinese, comparison]) => [
    language === 'en' ? english : chinese,
    ...comparison.figures,
    verdictOf(comparison, language),
  ]);
  return table(heads[language], rows);
}
