/**
 * The last part of the skip-list lesson. It measures the data structures that textbooks compare.
 */
import { setImmediate as otherWork } from 'node:timers/promises';
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { LessonFacts } from '../facts.ts';
import type { LessonDrawing } from '../figure.ts';
import type { LessonAnimationContext, LessonPart, PredictionChoice } from '../lesson.ts';
import {
  renderTimesTable,
  STRUCTURE_KINDS,
  STRUCTURE_NAMES,
  type StructureKind,
} from '../search/tables.ts';
import {
  type MeanTimes,
  measureStructure,
  type SampleKeys,
  sampleKeys,
} from '../structures/measure.ts';
import {
  avlTreeAdapter,
  hashTableAdapter,
  linkedListAdapter,
  type StructureAdapter,
  skipListAdapter,
  sortedArrayAdapter,
} from '../structures/structure.ts';
import { bilingual, sameInBothLanguages } from '../text.ts';

const CREATE: Readonly<Record<StructureKind, () => StructureAdapter>> = {
  skip: skipListAdapter,
  tree: avlTreeAdapter,
  hash: hashTableAdapter,
  array: sortedArrayAdapter,
  list: linkedListAdapter,
};
const SAMPLE_KEYS = 100_000;
const BUDGET_MS = 40;
/**
 * Number of times that each data structure is measured. The fastest run counts, since other
 * programs may disturb one.
 */
const ROUNDS = 3;
const WARMUP_KEYS = 1_000;

function fillStructure(kind: StructureKind, { sorted }: SampleKeys): StructureAdapter {
  const made = CREATE[kind]();
  made.load(sorted);
  return made;
}

/**
 * Runs a measurement of a data structure step by step. Between the steps, other tasks of the event
 * loop run.
 */
async function runMeasurement(
  work: Generator<void, MeanTimes>,
  signal: AbortSignal,
): Promise<MeanTimes> {
  let step = work.next();
  for (; step.done !== true; step = work.next()) {
    await otherWork();
    signal.throwIfAborted();
  }
  return step.value;
}

function faster(a: MeanTimes, b: MeanTimes): MeanTimes {
  return {
    insertNs: Math.min(a.insertNs, b.insertNs),
    findNs: Math.min(a.findNs, b.findNs),
    deleteNs: Math.min(a.deleteNs, b.deleteNs),
    rangeNs: a.rangeNs === null || b.rangeNs === null ? null : Math.min(a.rangeNs, b.rangeNs),
  };
}

async function* animateTimes({
  facts,
  signal,
}: LessonAnimationContext): AsyncGenerator<LessonDrawing, void> {
  const sample = sampleKeys(SAMPLE_KEYS);
  const warming = sampleKeys(WARMUP_KEYS);
  const times = new Map<StructureKind, MeanTimes>();
  const title = sameInBothLanguages(`${formatWithCommas(SAMPLE_KEYS)}`);
  const figure = (caption: LessonDrawing['caption']): LessonDrawing => ({
    rows: renderTimesTable(title, times, 'en'),
    zh: renderTimesTable(title, times, 'zh'),
    caption,
  });

  // Measures every data structure once without using the result, because V8 first has to compile
  // the code. Otherwise the first structure would appear slower.
  for (const kind of STRUCTURE_KINDS) {
    await runMeasurement(
      measureStructure(fillStructure(kind, warming), warming, BUDGET_MS / 2),
      signal,
    );
  }

  for (const [i, kind] of STRUCTURE_KINDS.entries()) {
    const name = STRUCTURE_NAMES[kind];
    yield figure(
      bilingual(
        `Measuring ${i + 1} of ${STRUCTURE_KINDS.length}: ${name.en}.`,
        `正在测量第 ${i + 1} 个，共 ${STRUCTURE_KINDS.length} 个：${name.zh}。`,
      ),
    );
    await otherWork();
    const made = fillStructure(kind, sample);
    let best: MeanTimes | null = null;
    for (let round = 0; round < ROUNDS; round += 1) {
      const found = await runMeasurement(measureStructure(made, sample, BUDGET_MS), signal);
      best = best === null ? found : faster(best, found);
    }
    if (best === null) continue;
    times.set(kind, best);
    facts.note(`find ${kind}`, best.findNs);
    facts.note(`insert ${kind}`, best.insertNs);
  }

  yield figure(
    bilingual(
      'The average time of one operation on this machine, in the best of three rounds.',
      '单次操作的平均时间，取三轮中最好的一轮，刚刚在这台机器上测得。',
    ),
  );
}

function extreme(
  facts: LessonFacts,
  what: 'find' | 'insert',
  pick: 'least' | 'most',
): { readonly kind: StructureKind; readonly ns: number } | null {
  const all = STRUCTURE_KINDS.flatMap((kind) => {
    const ns = facts.noted(`${what} ${kind}`);
    return ns === null ? [] : [{ kind, ns }];
  });
  const sorted = all.sort((a, b) => a.ns - b.ns);
  return (pick === 'least' ? sorted[0] : sorted.at(-1)) ?? null;
}

const times = (a: number, b: number): string => (a / b).toFixed(a / b < 10 ? 1 : 0);

const choice = (kind: StructureKind, because: PredictionChoice['because']): PredictionChoice => ({
  id: kind,
  text: STRUCTURE_NAMES[kind],
  because,
});

export const DATA_STRUCTURES_LESSON_PART: LessonPart = {
  title: bilingual('Five structures, measured', '实测五种结构'),
  leader: null,
  steps: [
    {
      type: 'explain',
      text: bilingual(
        'Textbooks compare the skip list, the balanced tree, the hash table, the linked list and the sorted array by their O(...) alone. We will measure them on this machine, with 100,000 keys of 16 characters. Our balanced tree is an AVL tree; docs/internals/structures.md adds a red-black tree and a B+ tree.',
        '教科书用 O(...) 把跳表与平衡树、哈希表、链表和有序数组上的二分查找作比较。我们来实测：100,000 个 16 字符的键，就在此刻。平衡树是为本课编写的 AVL 树；docs/internals/structures.md 里还有取自第三方库的红黑树和 B+ 树。',
      ),
    },
    {
      type: 'ask',
      id: 'quickest',
      text: bilingual('Which one finds a single key fastest?', '哪一个查找单个键最快？'),
      choices: [
        choice(
          'skip',
          bilingual(
            'A skip list needs a few dozen comparisons, each at a different place in memory. A hash table goes straight to the key.',
            '它要作几十次比较，每次都在内存的不同位置；哈希则直接定位。',
          ),
        ),
        choice(
          'tree',
          bilingual(
            'Even a balanced tree needs about 16 comparisons. A hash table needs about one.',
            '它虽然严格平衡，仍需要大约 16 次比较；哈希大约只需一次。',
          ),
        ),
        choice(
          'hash',
          bilingual(
            'A hash table is nearly always the fastest. In this run something disturbed the measurement.',
            '哈希表几乎总是最快；这一次机器受到了干扰。',
          ),
        ),
        choice(
          'array',
          bilingual(
            'Its keys lie side by side, which helps. But it needs 17 comparisons, and a hash table about one.',
            '它的键紧挨着存放，这有帮助，但要折半 17 次，而哈希只看一次。',
          ),
        ),
      ],
    },
    {
      type: 'ask',
      id: 'slowest',
      text: bilingual('And which one is slowest at inserting a key?', '哪一个插入最慢？'),
      choices: [
        choice(
          'skip',
          bilingual(
            'After one search, the new key is linked in on its levels. No other key moves.',
            '一次查找之后，新键只需链接到它所在的各层，其他键都不用动。',
          ),
        ),
        choice(
          'tree',
          bilingual(
            'After one search, it rotates a few nodes at most.',
            '它最多在返回途中旋转几个节点。',
          ),
        ),
        choice(
          'array',
          bilingual(
            'It moves half of its keys, but in one block. That is faster than following 50,000 links.',
            '它要移动一半的键，但处理器一次就能整块搬动，比沿着 50,000 个指针走要快。',
          ),
        ),
        choice(
          'list',
          bilingual(
            'A linked list is usually the slowest, because it must walk to the right place. In this run another was slower.',
            '链表通常最慢，因为必须一步步走到插入位置；这一次另一个更慢。',
          ),
        ),
      ],
    },
    {
      type: 'watch',
      text: bilingual('Measuring now. This takes a few seconds.', '现场测量，需要几秒钟。'),
      play: animateTimes,
    },
    {
      type: 'compare',
      of: 'quickest',
      text: bilingual('The fastest search', '查找最快的'),
      outcome: (facts) => {
        const first = extreme(facts, 'find', 'least');
        const skip = facts.noted('find skip');
        if (first === null || skip === null) return null;
        const name = STRUCTURE_NAMES[first.kind];
        return {
          choice: first.kind,
          text: bilingual(
            `The ${name.en} was fastest, at ${Math.round(first.ns)} ns. The skip list took ${times(skip, first.ns)} times as long. But a hash table has no order: to list the keys that begin with "user:", it must look at every key. A store with range queries needs a sorted structure.`,
            `${name.zh}，${Math.round(first.ns)} 纳秒；跳表用时是它的 ${times(skip, first.ns)} 倍。但哈希表没有顺序：要取从 user: 到 user; 的键，只能把全部键看一遍。支持范围查询的存储需要有序结构。`,
          ),
        };
      },
    },
    {
      type: 'compare',
      of: 'slowest',
      text: bilingual('The slowest insert', '插入最慢的'),
      outcome: (facts) => {
        const last = extreme(facts, 'insert', 'most');
        const skip = facts.noted('insert skip');
        const tree = facts.noted('insert tree');
        const array = facts.noted('insert array');
        if (last === null || skip === null || tree === null || array === null) return null;

        const name = STRUCTURE_NAMES[last.kind];
        return {
          choice: last.kind,
          text: bilingual(
            `The ${name.en} was slowest: it took ${times(last.ns, skip)} times as long as the skip list. For the sorted array the factor was ${times(array, skip)}, and for the AVL tree ${times(tree, skip)}. So a skip list keeps keys sorted at about the cost of a balanced tree, and a change touches only the neighbouring links. That is why this store uses one.`,
            `${name.zh}：是跳表的 ${times(last.ns, skip)} 倍。有序数组是跳表的 ${times(array, skip)} 倍，而且键越多越慢；AVL 树是 ${times(tree, skip)} 倍。可见跳表以与平衡树相近的代价维持顺序，而且从不需要重新平衡：一次改动只触及旁边的几个指针。这正是本存储选用它的原因。`,
          ),
        };
      },
    },
  ],
};
