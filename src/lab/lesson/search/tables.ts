/** Draws tables of counted comparisons and measured times for a lesson. */
import stringWidth from 'string-width';
import { formatNanoseconds } from '../../../base/text/measured-time.ts';
import { type DrawingSpan, type DrawingStyle, drawingSpan } from '../figure.ts';
import type { MeanTimes } from '../structures/measure.ts';
import { type BilingualText, bilingual } from '../text.ts';

export type LessonTableLanguage = keyof BilingualText;

export const STRUCTURE_KINDS = ['skip', 'tree', 'hash', 'array', 'list'] as const;
export type StructureKind = (typeof STRUCTURE_KINDS)[number];

export const STRUCTURE_NAMES: Readonly<Record<StructureKind, BilingualText>> = {
  skip: bilingual('skip list', '跳表'),
  tree: bilingual('balanced tree (AVL)', '平衡树 (AVL)'),
  hash: bilingual('hash table', '哈希表'),
  array: bilingual('sorted array', '有序数组'),
  list: bilingual('linked list', '链表'),
};

const NAME_WIDTH = 20;
const CELL_WIDTH = 11;

const padEnd = (text: string, width: number): string =>
  text + ' '.repeat(Math.max(0, width - stringWidth(text)));
const padStart = (text: string, width: number): string =>
  ' '.repeat(Math.max(0, width - stringWidth(text))) + text;

export function createLessonTableRow(
  name: string,
  cells: readonly (string | readonly [string, DrawingStyle])[],
  mark: DrawingStyle = 'plain',
): readonly DrawingSpan[] {
  return [
    drawingSpan(padEnd(name, NAME_WIDTH), mark === 'head' ? 'head' : 'plain'),
    ...cells.map((cell) =>
      typeof cell === 'string'
        ? drawingSpan(padStart(cell, CELL_WIDTH), mark)
        : drawingSpan(padStart(cell[0], CELL_WIDTH), cell[1]),
    ),
  ];
}

const HEADS: readonly BilingualText[] = [
  bilingual('find', '查找'),
  bilingual('insert', '插入'),
  bilingual('delete', '删除'),
  bilingual('next 100', '连取 100'),
];
const NO_ORDER = bilingual('no order', '无序');

/** The fastest value of each column is highlighted. */
export function renderTimesTable(
  title: BilingualText,
  measured: ReadonlyMap<StructureKind, MeanTimes>,
  language: LessonTableLanguage,
): readonly (readonly DrawingSpan[])[] {
  const columns: readonly ((times: MeanTimes) => number | null)[] = [
    (times) => times.findNs,
    (times) => times.insertNs,
    (times) => times.deleteNs,
    (times) => times.rangeNs,
  ];

  const best = columns.map((of) =>
    Math.min(...[...measured.values()].map((times) => of(times) ?? Number.POSITIVE_INFINITY)),
  );

  const rows = STRUCTURE_KINDS.map((kind) => {
    const times = measured.get(kind);
    const cells = columns.map((of, i): readonly [string, DrawingStyle] => {
      if (times === undefined) return ['...', 'dim'];
      const ns = of(times);
      return ns === null
        ? [NO_ORDER[language], 'dim']
        : [formatNanoseconds(ns), ns === best[i] ? 'found' : 'plain'];
    });
    return createLessonTableRow(STRUCTURE_NAMES[kind][language], cells);
  });

  return [
    createLessonTableRow(
      title[language],
      HEADS.map((head) => head[language]),
      'head',
    ),
    ...rows,
  ];
}
