/** The table of figures in both READMEs, taken from bench/results.md. */
import { readSection } from '../../bench/report/page.ts';
import { table } from './markdown.ts';

type Figures = readonly [own: string, etcd: string, ratio: string];
type Headline = readonly [english: string, chinese: string, figures: Figures];

/** How far the quotient of two medians may be from the median ratio before the two seem to disagree. */
const TOLERANCE = 0.1;

const numberOf = (figure: string): number => Number.parseFloat(figure.replaceAll(',', ''));

/** Reads the first table of a section. The row and the column are named by their beginnings. */
function cellOf(results: string, section: string, row: string, column: string): string {
  const [head = '', ...rows] = readSection(results, section).match(/(?<=^\| ).*(?= \|$)/gm) ?? [];
  const place = head.split(' | ').findIndex((name) => name.startsWith(column));
  const cell = rows.find((line) => line.startsWith(row))?.split(' | ')[place];
  if (cell === undefined) throw new Error(`The section ${section} of bench/results.md has no "${column}" for "${row}".`);
  return cell;
}

/** The ratio is the sounder figure, because it compares neighbouring rounds. It stands alone if the pair suggests another. */
function reconcile(own: string, etcd: string, ratio: string): Figures {
  const [quotient, median] = [numberOf(own) / numberOf(etcd), numberOf(ratio)];
  const agree = Math.abs(quotient / median - 1) <= TOLERANCE && (quotient - 1) * (median - 1) >= 0;
  return agree ? [own, etcd, ratio] : ['', '', ratio];
}

function headlinesOf(results: string): readonly Headline[] {
  const rate = (section: string, load: string, clients: number): Figures => {
    const cell = (column: string): string => cellOf(results, section, `3 | ${load} | ${clients} / ${clients} |`, column);
    const [own = '', etcd = ''] = cell('ops/s').split(/[;,] /);
    return reconcile(own, etcd, cell('ratio'));
  };
  const goal = (section: string, row: string, unit = ''): Figures => {
    const cell = (column: string): string => cellOf(results, section, row, column);
    return reconcile(cell('this build') + unit, cell('etcd') + unit, cell('ratio to etcd'));
  };
  const crowded = (store: string): string =>
    `${cellOf(results, 'fleet', `${store} | 10,000 | 100,000 | watch`, 'leader MiB')} MiB`;
  const failover = (store: string): string => cellOf(results, 'outages', 'SIGKILL', store).replace(/ \(.*/, '');
  return [
    ['puts per second, 1 client', '每秒写入数，1 个客户端', rate('throughput', 'put', 1)],
    ['puts per second, 64 clients', '每秒写入数，64 个客户端', rate('throughput', 'put', 64)],
    [
      "the same with 2 KiB through etcd's API",
      '同上，通过 etcd API 写入 2 KiB 的值',
      rate('etcd-api', 'put, 2 KiB of random bytes', 64),
    ],
    ['linearizable gets per second, 64 clients', '每秒线性一致读取数，64 个客户端', rate('throughput', 'get', 64)],
    ['single lease renewals per second, 64 clients', '每秒单次续租数，64 个客户端', rate('leases', 'keep-alive', 64)],
    ['imported records per second', '每秒导入的记录数', goal('import', 'import of')],
    ['the same with `--transactions`', '同上，使用 `--transactions`', goal('bulk-import', 'import --transactions')],
    ['memory of a lightly loaded leader', '轻负载下领导者的内存', goal('memory', 'the leader', ' MiB')],
    [
      'memory with 10,000 clients and 100,000 watches',
      '10,000 个客户端和 100,000 个 watch 时的内存',
      [crowded('own port'), crowded('etcd'), ''],
    ],
    [
      'SIGKILL of the leader to the next put',
      '从 SIGKILL 领导者到下一次写入成功',
      [failover('this store'), failover('etcd'), ''],
    ],
  ];
}

export function headlineTable(results: string, language: 'en' | 'zh'): string {
  const [etcd = 'etcd'] = /etcd \d+(?:\.\d+)+/.exec(readSection(results, 'throughput')) ?? [];
  const heads = {
    en: ['what', 'this store', etcd, 'median ratio (95 % interval)'],
    zh: ['项目', '本存储', etcd, '比值中位数（95 % 区间）'],
  };
  const rows = headlinesOf(results).map(([english, chinese, figures]) =>
    language === 'en' ? [english, ...figures] : [chinese, ...figures.map((figure) => figure.replace(' to ', ' 至 '))],
  );
  return table(heads[language], rows);
}
