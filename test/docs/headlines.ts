/** The table of figures in both READMEs, taken from bench/results.md. */
import { readSection } from '../../bench/report/page.ts';
import { table } from './markdown.ts';

type Figures = readonly [own: string, etcd: string];
type Headline = readonly [english: string, chinese: string, figures: Figures];

const numberOf = (figure: string): number => Number.parseFloat(figure.replaceAll(',', ''));

/** Reads the first table of a section. The row and the column are named by their beginnings. */
function cellOf(results: string, section: string, row: string, column: string): string {
  const [head = '', ...rows] = readSection(results, section).match(/(?<=^\| ).*(?= \|$)/gm) ?? [];
  const place = head.split(' | ').findIndex((name) => name.startsWith(column));
  const cell = rows.find((line) => line.startsWith(row))?.split(' | ')[place];
  if (cell === undefined) throw new Error(`The section ${section} of bench/results.md has no "${column}" for "${row}".`);
  return cell;
}

function headlinesOf(results: string): readonly Headline[] {
  const rate = (section: string, load: string, clients: number): Figures => {
    const [own = '', etcd = ''] = cellOf(results, section, `3 | ${load} | ${clients} / ${clients} |`, 'ops/s').split(/[;,] /);
    return [own, etcd];
  };
  const goal = (section: string, row: string, unit = ''): Figures => [
    cellOf(results, section, row, 'this build') + unit,
    cellOf(results, section, row, 'etcd') + unit,
  ];
  const failover = (store: string): string => cellOf(results, 'outages', 'SIGKILL', store).replace(/ \(.*/, '');
  return [
    ['puts per second, 1 client', '每秒写入数，1 个客户端', rate('throughput', 'put', 1)],
    ['puts per second, 64 clients', '每秒写入数，64 个客户端', rate('throughput', 'put', 64)],
    ["the same through etcd's API", '同上，通过 etcd API', rate('etcd-api', 'put', 64)],
    ['lease renewals per second, 64 clients', '每秒续租数，64 个客户端', rate('leases', 'keep-alive', 64)],
    ['imported records per second', '每秒导入的记录数', goal('import', 'import of')],
    ['memory of a lightly loaded leader', '轻负载下领导者的内存', goal('memory', 'the leader', ' MiB')],
    ['SIGKILL of the leader to the next put', '从 SIGKILL 领导者到下一次写入成功', [failover('this store'), failover('etcd')]],
  ];
}

/** The quotient of the two figures, so that a reader can check it. The median ratios of the rounds stay in bench/results.md. */
function ratioOf([own, etcd]: Figures): string {
  const ratio = numberOf(own) / numberOf(etcd);
  const [ownUnit, etcdUnit] = [own, etcd].map((figure) => figure.split(' ')[1]);
  if (!Number.isFinite(ratio) || ownUnit !== etcdUnit)
    throw new Error(`"${own}" and "${etcd}" of bench/results.md have no ratio.`);
  return ratio.toFixed(2);
}

export function headlineTable(results: string, language: 'en' | 'zh'): string {
  const [etcd = 'etcd'] = /etcd \d+(?:\.\d+)+/.exec(readSection(results, 'throughput')) ?? [];
  const heads = {
    en: ['what', 'this store', etcd, 'ratio'],
    zh: ['项目', '本存储', etcd, '两者之比'],
  };
  const rows = headlinesOf(results).map(([english, chinese, figures]) => [
    language === 'en' ? english : chinese,
    ...figures,
    ratioOf(figures),
  ]);
  return table(heads[language], rows);
}
