/**
 * Questions that learners ask, each with the lesson that answers it. The help, the command `why`
 * and the list of lessons use them.
 */

export interface LessonFaqEntry {
  readonly lesson: string;
  readonly question: Readonly<Record<'en' | 'zh', string>>;
  /** Further words under which a search finds this question. */
  readonly words: string;
}

const topic = (lesson: string, en: string, zh: string, words: string): LessonFaqEntry => ({
  lesson,
  question: { en, zh },
  words,
});

/** Questions that lessons answer. Lists of lessons show only the first question of each lesson. */
export const LESSON_FAQ_ENTRIES: readonly LessonFaqEntry[] = [
  topic(
    'first-election',
    'Which node becomes leader after a crash?',
    '崩溃之后哪个节点成为领导者？',
    'election failover heartbeat dies 领导者选举',
  ),
  topic(
    'first-election',
    'How long is a cluster without a leader?',
    '集群会有多久没有领导者？',
    'election timeout downtime outage',
  ),
  topic(
    'split-vote',
    'What happens when no candidate gets a majority?',
    '没有候选人得到多数票时会怎样？',
    'split vote tie draw',
  ),
  topic(
    'split-vote',
    'Why does a cluster have an odd number of nodes?',
    '集群为什么用奇数个节点？',
    'even quorum majority',
  ),
  topic(
    'minority-write',
    'Was my write applied when the answer timed out?',
    '请求超时了，写入生效了吗？',
    'unknown result outcome retry lost',
  ),
  topic(
    'minority-write',
    'What happens to a write in a minority?',
    '少数派中的写入会怎样？',
    'partition isolated leader log replication 日志复制',
  ),
  topic(
    'stale-read',
    'Can an old leader still answer reads?',
    '过时的领导者还能回答读取吗？',
    'stale linearizable readindex lease',
  ),
  topic(
    'figure-8',
    'Why can a leader not commit an entry of an older term by counting copies?',
    '为什么领导者不能靠数副本来提交旧任期的条目？',
    'previous term majority committed lost overwritten figure 8',
  ),
  topic(
    'cap',
    'Is the store consistent or available during a partition?',
    '网络分区时，是保证一致还是保证可用？',
    'cap theorem network split',
  ),
  topic(
    'joint-consensus',
    'How do the members of a cluster change while it runs?',
    '集群运行时怎样更换成员？',
    'joint consensus membership add remove node leader voter configuration',
  ),
  topic(
    'fencing-token',
    'Why does a lock need a fencing token?',
    '锁为什么需要防护令牌？',
    'lease expired paused holder mutex garbage collection distributed lock',
  ),
  topic(
    'skip-list',
    'How does a skip list find a key?',
    '跳表怎样找到一个键？',
    'search tree comparisons data structure',
  ),
  topic(
    'rpc',
    'How do clients and nodes talk to each other?',
    '客户端和节点之间怎样通信？',
    'remote procedure call json-rpc websocket protocol stub serialization 远程过程调用',
  ),
];

const FILLERS: ReadonlySet<string> = new Set(
  'a an and are be can did do does for from how i in is it my not of on or so that the then there this to was what when which why will with'.split(
    ' ',
  ),
);

/**
 * Finds the lessons whose questions contain all words of the text, the best match first and each
 * lesson once.
 */
export function findLessonFaqEntries(text: string): readonly LessonFaqEntry[] {
  const wanted = text
    .toLowerCase()
    .split(/[^\p{L}\p{N}]+/u)
    .filter((word) => word !== '' && !FILLERS.has(word));
  if (wanted.length === 0) return [];

  const scored = LESSON_FAQ_ENTRIES.flatMap((each) => {
    const all =
      `${each.question.en} ${each.question.zh} ${each.words} ${each.lesson}`.toLowerCase();
    if (!wanted.every((word) => all.includes(word))) return [];
    const wordMatches = wanted.filter((word) =>
      new RegExp(`(?<!\\p{L})${word}(?!\\p{L})`, 'u').test(all),
    ).length;
    return [{ each, score: wordMatches + (all.includes(wanted.join(' ')) ? 1 : 0) }];
  });

  const best = scored.toSorted((a, b) => b.score - a.score).map(({ each }) => each);
  return best.filter(({ lesson }, i) => best.findIndex((other) => other.lesson === lesson) === i);
}
