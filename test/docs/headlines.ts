/** The table of figures in both READMEs, taken from bench/results.md. */
import { readSection } from '../../bench/report/page.ts';
import { table } from './markdown.ts';

interface Comparison {
  readonly kind: 'rate' | 'memory';
  /** Of this store to etcd, followed by the bounds of its noise. */
  readonly ratios: readonly number[];
  /** This store's own figure, as the results write it. */
  readonly own?: { readonly unit: 'perSecond' | 'ms'; readonly figure: string };
}
type Headline = readonly [english: string, chinese: string, comparison: Comparison];

const numbersIn = (cell: string): number[] =>
  (cell.replaceAll(',', '').match(/[\d.]+/g) ?? []).map(Number);

const firstFigureIn = (cell: string): string => /^[\d.,]*/.exec(cell)?.[0] ?? '';

/** Reads the first table of a section. The row and the column are named by their beginnings. */
function cellOf(results: string, section: string, row: string, column: string): string {
  const [head = '', ...rows] = readSection(results, section).match(/(?<=^\| ).*(?= \|$)/gm) ?? [];
  const place = head.split(' | ').findIndex((name) => name.startsWith(column));
  const cell = rows.find((line) => line.startsWith(row))?.split(' | ')[place];
  if (cell === undefined) {
    throw new Error(`The section ${section} of bench/results.md has no "${column}" for "${row}".`);
  }
  return cell;
}

function headlinesOf(results: string): readonly Headline[] {
  const rate = (section: string, load: string, clients: number): Comparison => {
    const cell = (column: string) =>
      cellOf(results, section, `3 | ${load} | ${clients} / ${clients} |`, column);
    return { kind: 'rate', ratios: numbersIn(cell('ratio')) };
  };

  const goal = (section: string, row: string, kind: Comparison['kind'] = 'rate'): Comparison => ({
    kind,
    ratios: numbersIn(cellOf(results, section, row, 'ratio to etcd')),
  });

  const putsPerSecond = firstFigureIn(
    cellOf(results, 'throughput', '3 | put | 64 / 64 |', 'ops/s'),
  );

  return [
    [
      'puts, 1 client, new cluster',
      '写入，1 个客户端，刚启动的集群',
      rate('cold', 'the first 2,500 puts', 1),
    ],
    [
      'puts, 1 client, warm cluster',
      '写入，1 个客户端，已预热的集群',
      rate('throughput', 'put', 1),
    ],
    [
      'puts, 64 clients',
      '写入，64 个客户端',
      { ...rate('throughput', 'put', 64), own: { unit: 'perSecond', figure: putsPerSecond } },
    ],
    ['puts, 256 clients', '写入，256 个客户端', rate('throughput', 'put', 256)],
    ['10,000 puts at once, against etcd3', '一次发出 10,000 个写入，对比 etcd3', burstOf(results)],
    ["puts, 64 clients of etcd's API", '写入，64 个 etcd API 客户端', rate('etcd-api', 'put', 64)],
    [
      "puts of 2 KiB through etcd's API",
      '经 etcd API 写入 2 KiB 的值',
      rate('etcd-api', '50,000 puts of 2 KiB of random bytes', 64),
    ],
    [
      "puts through etcd's API, spread over all nodes",
      '经 etcd API 写入，分散到所有节点',
      rate('spread', 'put', 64),
    ],
    ['puts, 64 clients, against NATS', '写入，64 个客户端，对比 NATS', rate('nats', 'put', 64)],
    ['lease renewals, 64 clients', '续租，64 个客户端', rate('leases', 'keep-alive', 64)],
    ['imports', '导入', goal('import', 'import of')],
    [
      'memory of a lightly loaded leader',
      '轻负载下领导者的内存',
      goal('memory', 'the leader', 'memory'),
    ],
    [
      'failover after SIGKILL of the leader',
      'SIGKILL 领导者后的故障切换',
      failoverOf(results, 'SIGKILL'),
    ],
    [
      'failover from a silent leader (SIGSTOP)',
      '领导者无响应（SIGSTOP）后的故障切换',
      failoverOf(results, 'SIGSTOP'),
    ],
  ];
}

/**
 * Compares two times with their ranges. They are not paired, so the ratio is that of the medians,
 * and the noise comes from the ranges.
 */
function compareTimes(cells: readonly string[]): Comparison {
  const [
    [own = 0, ownLeast = own, ownMost = own] = [],
    [etcd = 0, least = etcd, most = etcd] = [],
  ] = cells.map(numbersIn);
  return { kind: 'rate', ratios: [etcd / own, least / ownMost, most / ownLeast] };
}

function failoverOf(results: string, signal: 'SIGKILL' | 'SIGSTOP'): Comparison {
  const cells = ['this store', 'etcd'].map((store) => cellOf(results, 'outages', signal, store));
  return { ...compareTimes(cells), own: { unit: 'ms', figure: firstFigureIn(cells[0] ?? '') } };
}

function burstOf(results: string): Comparison {
  const secondsOf = (client: string) =>
    cellOf(results, 'bursts', `10,000 puts | ${client}`, 'seconds');
  return compareTimes(['this store', 'etcd3'].map(secondsOf));
}

const WORDS = {
  en: {
    equal: 'about the same',
    rate: '# times as fast',
    memory: '# times as much',
    perSecond: ' (# per second)',
    ms: ' (# ms)',
  },
  zh: {
    equal: '持平',
    rate: '速度是其 # 倍',
    memory: '用量是其 # 倍',
    perSecond: '（每秒 # 次）',
    ms: '（# 毫秒）',
  },
};

function verdictOf([name, , { kind, own, ratios }]: Headline, language: 'en' | 'zh'): string {
  const [ratio = 0, least = 0, most = Number.NaN] = ratios;
  if (!Number.isFinite(most)) {
    throw new Error(`bench/results.md has no ratio with an interval for "${name}".`);
  }
  const rounded = Number(ratio.toPrecision(2));
  const words = WORDS[language];
  const isEqual = (least <= 1 && most >= 1) || rounded === 1;
  const verdict = isEqual ? words.equal : words[kind].replace('#', `${rounded}`);
  return own === undefined ? verdict : verdict + words[own.unit].replace('#', own.figure);
}

export function headlineTable(results: string, language: 'en' | 'zh'): string {
  const [etcd = 'etcd'] = /etcd \d+(?:\.\d+)+/.exec(readSection(results, 'throughput')) ?? [];
  const heads = {
    en: ['what', `this store, compared with ${etcd}`],
    zh: ['项目', `本存储与 ${etcd} 相比`],
  };
  const rows = headlinesOf(results).map((headline) => [
    headline[language === 'en' ? 0 : 1],
    verdictOf(headline, language),
  ]);
  return table(heads[language], rows);
}
