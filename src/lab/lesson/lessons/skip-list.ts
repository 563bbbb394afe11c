import { setImmediate as otherWork } from 'node:timers/promises';
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { LessonDrawing } from '../figure.ts';
import type { Lesson, LessonAnimationContext, LessonPart } from '../lesson.ts';
import { SkipListDrawing } from '../search/skip-list-drawing.ts';
import {
  createLessonTableRow,
  STRUCTURE_KINDS,
  STRUCTURE_NAMES,
  type StructureKind,
} from '../search/tables.ts';
import { LESSON_KEY_PREFIX } from '../shown.ts';
import { countComparisons } from '../structures/comparisons.ts';
import { sampleKeys } from '../structures/measure.ts';
import { lowerBoundIndex } from '../structures/structure.ts';
import { bilingual } from '../text.ts';
import { DATA_STRUCTURES_LESSON_PART } from './structures-table.ts';

const WORDS: readonly string[] = [
  'ant',
  'bee',
  'cat',
  'cow',
  'dog',
  'eel',
  'fox',
  'gnu',
  'hen',
  'owl',
  'pig',
  'yak',
];
const BREATH_MS = 900;
const READ_MS = 3_000;

/**
 * Draws the learner's own keys as a skip list, or the keys that the lesson has written if there are
 * too few.
 */
async function keysOf({ env, facts }: LessonAnimationContext): Promise<SkipListDrawing> {
  const known = facts.saved('keys');
  if (known.length > 0) return new SkipListDrawing(known);

  const { kvs } = await env.run(
    env.driver.kv.range({ keysOnly: true, limit: 200 }, { deadlineMs: READ_MS }),
  );

  const all = kvs.map(({ key }) => key);
  const own = all.filter((key) => !key.startsWith(LESSON_KEY_PREFIX)).slice(0, WORDS.length);
  const ours = all
    .filter((key) => key.startsWith(LESSON_KEY_PREFIX))
    .map((key) => key.slice(LESSON_KEY_PREFIX.length));

  const list = new SkipListDrawing(own.length >= WORDS.length ? own : ours);
  facts.save('keys', list.keys);
  return list;
}

/** The last key but one takes a long search, but is not the end of the list. */
const targetOf = (keys: readonly string[]): string => keys.at(-2) ?? '';

function drawList(list: SkipListDrawing): LessonDrawing {
  const { height } = list;
  const count = list.keys.length;
  return {
    rows: list.draw(),
    caption: bilingual(
      `${count} keys on ${height} levels. L0 has all keys in order, and each higher level skips most of them.`,
      `${count} 个键，${height} 层。L0 按顺序包含全部键，越往上的层跳过的键越多。`,
    ),
  };
}

async function* animateBuild(play: LessonAnimationContext): AsyncGenerator<LessonDrawing, void> {
  yield drawList(await keysOf(play));
}

async function* animateSearch(play: LessonAnimationContext): AsyncGenerator<LessonDrawing, void> {
  const list = await keysOf(play);
  const target = targetOf(list.keys);
  const steps = list.search(target);
  yield {
    rows: list.draw([], target),
    caption: bilingual(`Looking for ${target}, from the top left.`, `从左上角开始查找 ${target}。`),
  };

  for (const [i, { key, level }] of steps.entries()) {
    await play.pause(BREATH_MS);
    const seen = steps.slice(0, i + 1);
    const goes =
      key < target
        ? bilingual('move right', '沿这一层继续')
        : bilingual('go down one level', '到了或过了：下降一层');
    const sign = key < target ? '<' : '>=';
    yield {
      rows: list.draw(seen, target),
      caption: bilingual(
        `Comparison ${i + 1}, L${level}: ${key} ${sign} ${target}: ${goes.en}.`,
        `第 ${i + 1} 次比较，L${level}：${key} ${sign} ${target}，${goes.zh}。`,
      ),
    };
  }

  play.facts.note('comparisons', steps.length);
  play.facts.note('linked', list.keys.indexOf(target) + 1);
  let halves = 0;
  lowerBoundIndex(list.keys, target, () => {
    halves += 1;
  });

  play.facts.note('binary', halves);
  yield {
    rows: list.draw(steps, target, true),
    caption: bilingual(
      `Found ${target} with ${steps.length} comparisons.`,
      `用 ${steps.length} 次比较找到 ${target}。`,
    ),
  };
}

const SEARCH: LessonPart = {
  title: bilingual('One search', '一次查找'),
  leader: null,
  steps: [
    {
      type: 'explain',
      scene: 'keys',
      text: bilingual(
        'Each node keeps its keys sorted in a skip list (Pugh, 1990): a linked list with express lanes above it. Every key is on the lowest level, L0. A random quarter of them is also on L1, a quarter of those on L2, and so on. Chance keeps the list balanced, so it never needs rebalancing.',
        '每个节点都用跳表（Pugh，1990）按顺序保存键：它是一条链表，上面再加几条快线。所有键都在最底层 L0；随机有四分之一同时出现在 L1，其中四分之一又出现在 L2，依此类推。从不需要重新平衡，随机性保证了平衡。',
      ),
    },
    {
      type: 'do',
      scene: 'keys',
      text: bilingual(
        'We write twelve keys. If the store already has twelve of your own, we draw those instead.',
        '向存储写入十二个键。如果里面已经有你的十二个键，就画你的。',
      ),
      statements: WORDS.map((word, i) => `put ${LESSON_KEY_PREFIX}${word} ${i + 1}`),
    },
    {
      type: 'watch',
      text: bilingual(
        'Here are the keys in a skip list, built by the code that the nodes run. The random levels use a fixed seed, so the picture is always the same.',
        '这些键放进跳表的样子，用的正是节点运行的那份代码。层高随机抽取，这里固定了种子，所以每次的图都一样。',
      ),
      play: animateBuild,
    },
    {
      type: 'guess',
      id: 'comparisons',
      text: bilingual(
        'We will search for the second-to-last key, starting at the top left. If the next key on the level is smaller, the search moves right. Otherwise it goes down. How many comparisons will it need? Type a number.',
        '要查找倒数第二个键。查找从左上角开始：同一层的下一个键更小就走过去，否则下降一层。总共要与多少个键比较？请输入一个数字。',
      ),
      unit: bilingual('comparisons', '次比较'),
      most: 1_000,
      drawing: (facts) => drawList(new SkipListDrawing(facts.saved('keys'))),
    },
    {
      type: 'watch',
      text: bilingual(
        'Watch the search, or press Enter to skip to its end.',
        '查找过程。按 Enter 直接看结果。',
      ),
      play: animateSearch,
    },
    {
      type: 'compare',
      of: 'comparisons',
      text: bilingual('The comparisons', '比较次数'),
      outcome: (facts) => {
        const count = facts.noted('comparisons');
        const linked = facts.noted('linked');
        const binary = facts.noted('binary');
        if (count === null || linked === null || binary === null) return null;

        return {
          choice: null,
          value: count,
          text: bilingual(
            `The skip list needed ${count} comparisons. A linked list would need ${linked}, and a binary search in a sorted array ${binary}. With a dozen keys the difference is small. The next part tries many more.`,
            `跳表比较了 ${count} 个键。链表要一个接一个比较 ${linked} 个；在有序数组里二分查找则是 ${binary} 个。只有十几个键时差别不大，下一节看看键很多时会怎样。`,
          ),
        };
      },
    },
  ],
};

const whole = (count: number): string => formatWithCommas(count);
const SIZES = [100, 1_000, 10_000, 100_000] as const;
const LOOKUPS = 500;

async function* animateCount({
  facts,
  signal,
}: LessonAnimationContext): AsyncGenerator<LessonDrawing, void> {
  const heads = SIZES.map((size) => formatWithCommas(size));
  const cells = new Map<StructureKind, string[]>(STRUCTURE_KINDS.map((kind) => [kind, []]));
  for (const size of SIZES) {
    await otherWork();
    signal.throwIfAborted();
    const { sorted, present } = sampleKeys(size);
    const found = countComparisons(sorted, present.slice(0, LOOKUPS));
    const shown: Readonly<Record<StructureKind, number>> = {
      skip: found.skipList,
      tree: found.avlTree,
      array: found.binarySearch,
      list: found.linkedList,
      hash: 1,
    };
    facts.note(`skip ${size}`, found.skipList);
    facts.note(`list ${size}`, found.linkedList);
    for (const kind of STRUCTURE_KINDS) {
      cells.get(kind)?.push(shown[kind] < 100 ? shown[kind].toFixed(1) : whole(shown[kind]));
    }
    const rows = (language: 'en' | 'zh'): LessonDrawing['rows'] => [
      createLessonTableRow(bilingual('comparisons', '比较次数')[language], heads, 'head'),
      ...STRUCTURE_KINDS.map((kind) =>
        createLessonTableRow(
          STRUCTURE_NAMES[kind][language],
          cells.get(kind) ?? [],
          kind === 'skip' ? 'path' : 'plain',
        ),
      ),
    ];
    yield {
      rows: rows('en'),
      zh: rows('zh'),
      caption: bilingual(
        `The average of ${LOOKUPS} searches, for each number of keys.`,
        `在这么多键中查找 ${LOOKUPS} 次的平均值。`,
      ),
    };
  }
}

const GROWTH: LessonPart = {
  title: bilingual('A hundred times more keys', '多一百倍'),
  leader: null,
  steps: [
    {
      type: 'ask',
      id: 'growth',
      text: bilingual(
        'A skip list grows from 1,000 keys to 100,000. By what factor does the number of comparisons in a search grow?',
        '跳表从 1,000 个键增长到 100,000 个，多了一百倍。一次查找的比较次数会怎样增长？',
      ),
      choices: [
        {
          id: 'hundred',
          text: bilingual('About 100', '也变成一百倍'),
          because: bilingual(
            'A plain linked list needs 100 times as many, since it visits every key on the way. The upper levels skip most of them.',
            '普通链表才需要一百倍，因为它要经过途中的每个键。上面的层跳过了其中的大部分。',
          ),
        },
        {
          id: 'ten',
          text: bilingual('About 10', '大约十倍'),
          because: bilingual(
            'The factor would be 10 with a single upper level. Each further level shortens the search again.',
            '只有一层索引时才是十倍，就像一本书只有一份目录。每多一层，剩余的路程就再缩短一次。',
          ),
        },
        {
          id: 'little',
          text: bilingual('Less than 2', '不到两倍'),
          because: bilingual(
            'Theory predicts a factor below 2. This run measured something else.',
            '理论上不到两倍；这一次的计数却不同。',
          ),
        },
      ],
    },
    {
      type: 'watch',
      text: bilingual(
        'We count comparisons, so every machine gets the same figures. A hash table computes where a key is, and compares about once.',
        '这里数的是比较次数，所以每台机器的结果都一样。哈希表直接算出键的位置，大约只比较一次。',
      ),
      play: animateCount,
    },
    {
      type: 'compare',
      of: 'growth',
      text: bilingual('How it grew', '增长情况'),
      outcome: (facts) => {
        const few = facts.noted('skip 1000');
        const many = facts.noted('skip 100000');
        const short = facts.noted('list 1000');
        const long = facts.noted('list 100000');
        if (few === null || many === null || short === null || long === null) return null;

        const ratio = many / few;
        const times = ratio.toFixed(1);
        const largeGrowth = ratio < 30 ? 'ten' : 'hundred';
        return {
          choice: ratio < 2 ? 'little' : largeGrowth,
          text: bilingual(
            `The skip list went from ${few.toFixed(1)} to ${many.toFixed(1)} comparisons, a factor of ${times}. The linked list went from ${whole(short)} to ${whole(long)}. Four times as many keys add about one level, and each level costs a few comparisons. That is O(log n), like a balanced tree.`,
            `从 ${few.toFixed(1)} 次到 ${many.toFixed(1)} 次比较，是原来的 ${times} 倍；而链表从 ${whole(short)} 次到 ${whole(long)} 次。键多四倍，大约只多一层，每层只多几次比较：这就是 O(log n)，与平衡树一样。`,
          ),
        };
      },
    },
  ],
};

export const SKIP_LIST_LESSON: Lesson = {
  name: 'skip-list',
  title: bilingual('The skip list', '跳表'),
  summary: bilingual(
    'How the store finds a key, counted and measured.',
    '存储如何查找一个键：数一数，测一测。',
  ),
  remember: bilingual(
    'A skip list finds a key in about log n comparisons, and never needs rebalancing.',
    '跳表查找一个键大约需要 log n 次比较，而且从不需要重新平衡。',
  ),
  nodes: 1,
  anySize: true,
  minutes: 6,
  parts: [SEARCH, GROWTH, DATA_STRUCTURES_LESSON_PART],
};
