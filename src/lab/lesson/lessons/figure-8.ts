import type { LessonFacts } from '../facts.ts';
import type { Lesson, LessonPart } from '../lesson.ts';
import { bilingual, formatBilingualNameList, resultInChinese } from '../text.ts';

const loseEntries = (from: string, ...to: string[]): string[] =>
  to.map((each) => `link ${from} ${each} --drop 1 --only append`);

/**
 * Steps (a) and (b) of figure 8 in the Raft paper leave x=1 on n1 and n2, x=2 only on n5, and both
 * leaders down.
 */
const STEP_A: readonly string[] = [
  ...loseEntries('n1', 'n3', 'n4', 'n5'),
  'begin a: at n1 put lesson:x 1',
  'wait until n2 has 1 entry',
];
const STEP_B: readonly string[] = [
  'isolate n2',
  'cut n3 n4 --both',
  ...loseEntries('n5', 'n3', 'n4'),
  'kill n1',
  'wait until n5 is leader',
  'begin b: at n5 put lesson:x 2',
  'wait until n5 has 2 entries',
  'kill n5',
];

/**
 * The nodes whose logs have this value, according to the command `show`; null if it has not run.
 */
function holders(facts: LessonFacts, show: string, value: string): readonly string[] | null {
  const lines = facts.statement(show)?.lines;
  if (lines === undefined) return null;
  return lines
    .filter((line) => line.includes(`lesson:x=${value}@`))
    .map((line) => line.split(':', 1)[0] ?? '');
}

const LOST: LessonPart = {
  title: bilingual('On a majority, and lost', '到了多数派，却丢失了'),
  leader: 'n1',
  steps: [
    {
      type: 'explain',
      scene: 'log',
      text: bilingual(
        'Is an entry safe once a majority has stored it? Figure 8 of the Raft paper shows that the answer is not always yes. We will replay its steps (a) to (d) on real nodes, and use link faults to decide which entry reaches which node.',
        '一个条目被多数派存下之后就安全了吗？Raft 论文的图 8 说明并不总是如此。我们在真实节点上重演 (a) 到 (d) 各步，用链路故障决定哪个条目到达哪个节点。',
      ),
    },
    {
      type: 'do',
      scene: 'log',
      text: bilingual(
        '(a) The leader n1 appends x=1, but the entry reaches only n2. It is on two of five nodes.',
        '(a) 领导者 n1 追加 x=1，但条目只到达 n2。五个节点中有两个存有它。',
      ),
      statements: STEP_A,
    },
    {
      type: 'explain',
      scene: 'log',
      text: bilingual(
        'x=1 is in brackets on n1 and n2, because it is not committed. In step (b), n1 crashes. n3 and n4 have never seen x=1, so they can elect n5. Then n5 appends x=2, and crashes before it can send the entry to any other node.',
        'n1 和 n2 上的 x=1 带着括号，因为它尚未提交。在 (b) 中 n1 崩溃。n3、n4 从没见过 x=1，所以可以选举 n5。随后 n5 追加 x=2，还没发给任何节点就崩溃了。',
      ),
    },
    {
      type: 'do',
      scene: 'log',
      text: bilingual(
        '(b) We cut all links of n2 and the link between n3 and n4, so only n5 can win. n1 crashes. n5 is elected, appends x=2 and crashes too.',
        '(b) 我们隔离 n2，并切断 n3 与 n4 之间的链路，这样只有 n5 能当选。n1 崩溃。n5 赢得下一个任期，追加 x=2，然后也崩溃。',
      ),
      statements: STEP_B,
    },
    {
      type: 'do',
      scene: 'log',
      text: bilingual(
        '(c) n1 restarts and is elected by n3 and n4. It copies its log to n3, and crashes before n4 gets it.',
        '(c) n1 重启，由 n3、n4 选为领导者。它把日志复制给 n3，还没等 n4 收到就崩溃了。',
      ),
      statements: [
        'end link n1 n3',
        'restart n1',
        'wait until n1 is leader',
        'wait until n3 has 2 entries',
        'kill n1',
        'show log of n2,n3',
      ],
    },
    {
      type: 'ask',
      id: 'safe',
      scene: 'log',
      text: bilingual(
        'x=1 is now on n1, n2 and n3, which is a majority. n1 copied it as the leader, but the entry is from an older term. Can x=1 still be lost?',
        'x=1 现在位于 n1、n2、n3 上，已是多数派。n1 复制它时是领导者，不过这个条目属于更旧的任期。x=1 还会丢失吗？',
      ),
      choices: [
        {
          id: 'safe',
          text: bilingual(
            'No, an entry on a majority is committed',
            '不会：它在多数派上，所以已提交',
          ),
          because: bilingual(
            'Most people expect a majority to be enough, which is why the paper has this figure. Voters compare the terms of the last entries, and do not count copies.',
            '大多数人一开始都以为多数派就够了，论文才专门画了这张图。投票时比较的是日志：旧任期输给新任期，与副本数无关。',
          ),
        },
        {
          id: 'elected',
          text: bilingual('No, because a majority elected n1', '不会：n1 此前由多数派选出'),
          because: bilingual(
            'Winning proves that the log of n1 has every committed entry. It does not commit the other entries.',
            '它当选说明它的日志不缺任何已提交的条目，但并不会让它带来的条目变成已提交。',
          ),
        },
        {
          id: 'lost',
          text: bilingual(
            'Yes, because n5 has an entry of a newer term',
            '会：n5 有更新任期的条目',
          ),
          because: bilingual(
            'x=1 can be lost if n5 wins. In this run, though, a node other than n5 was elected.',
            '如果 n5 当选，x=1 就会丢失；这一次当选的不是 n5。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'log',
      text: bilingual(
        '(d) We cut off n3 and restart n5. Its last entry has a newer term than those of n2 and n4, so they vote for it.',
        '(d) 隔离 n3，n5 回来。它最后一个条目的任期比 n2 和 n4 的更新，所以它们投票给它。',
      ),
      statements: [
        'isolate n3',
        'end isolate n2',
        'end link n5 n3',
        'end link n5 n4',
        'restart n5',
        'wait until n2,n4,n5 agree',
        'show log of n2,n4,n5',
      ],
    },
    {
      type: 'compare',
      of: 'safe',
      scene: 'log',
      text: bilingual('What happened to x=1', 'x=1 的结局'),
      outcome: (facts) => {
        const before = holders(facts, 'show log of n2,n3', '1');
        const after = holders(facts, 'show log of n2,n4,n5', '1');
        const b = holders(facts, 'show log of n2,n4,n5', '2');
        if (before === null || after === null || b === null) return null;

        const truncated = formatBilingualNameList(facts.truncated('isolate n3'));
        const had = formatBilingualNameList(['n1', ...before]);
        const has = formatBilingualNameList(b);
        return {
          choice: after.length === 0 ? 'lost' : 'safe',
          text:
            after.length === 0
              ? bilingual(
                  `x=1 was on ${had.en}. Now ${has.en} have x=2 instead${truncated.en === '' ? '' : `, and ${truncated.en} deleted x=1`}. So a majority of copies was not enough. If n1 had committed x=1 in step (c), an acknowledged write would now be lost. That is why a leader counts copies only for entries of its own term.`,
                  `x=1 曾在 ${had.zh} 上；现在 ${has.zh} 上换成了 x=2${truncated.zh === '' ? '' : `，${truncated.zh} 删除了 x=1`}。可见多数派的副本还不够。如果 n1 在 (c) 里就提交 x=1，现在就丢失了一次已确认的写入。所以领导者只对自己任期的条目数副本。`,
                )
              : bilingual(
                  `x=1 is still on ${formatBilingualNameList(after).en}, because a node other than n5 was elected.`,
                  `x=1 仍在 ${formatBilingualNameList(after).zh} 上：当选的不是 n5。`,
                ),
        };
      },
    },
    {
      type: 'ask',
      id: 'told',
      scene: 'log',
      text: bilingual(
        'What answer did the client that wrote x=1 get?',
        '写入 x=1 的客户端得到了什么答复？',
      ),
      choices: [
        {
          id: 'ok',
          text: bilingual('OK', 'OK，写入成功'),
          because: bilingual(
            'After an OK, an acknowledged write would have been lost. x=1 was never committed, so no leader said OK.',
            '如果答复了 OK，就丢失了一次已确认的写入。x=1 从未提交，所以没有领导者答复过 OK。',
          ),
        },
        {
          id: 'unknown',
          text: bilingual('The outcome is unknown', '结果未知'),
          because: bilingual(
            'The outcome is usually unknown, because n1 crashes before it can reply. In this run the client got another answer.',
            '结果通常是未知，因为 n1 来不及答复就崩溃了。这一次客户端得到了别的答复。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'log',
      text: bilingual(
        'We heal all faults and look at the answers that both clients got.',
        '恢复全部故障，看看两个客户端得到的答复。',
      ),
      statements: ['heal', 'wait until all agree', 'finish a', 'finish b', 'get lesson:x'],
    },
    {
      type: 'compare',
      of: 'told',
      scene: 'log',
      text: bilingual('The answers', '客户端得到的答复'),
      outcome: (facts) => {
        const a = facts.answer('finish a');
        const b = facts.answer('finish b');
        const x = facts.answer('get lesson:x');
        if (a === null || b === null || x === null) return null;
        return {
          choice: a === 'OK' ? 'ok' : 'unknown',
          text: bilingual(
            `The answer to x=1 was "${a}", and the answer to x=2 was "${b}". Both leaders crashed before they could commit, so neither client could be told more. In the end x is ${x}: one of the two writes took effect, and the other never will.`,
            `x=1 的答复：${resultInChinese(a)}。x=2 的答复：${resultInChinese(b)}。两个领导者都在提交之前崩溃，所以无法告诉客户端更多。最终 x 是 ${x}：其中一次写入生效，另一次永远不会了。`,
          ),
        };
      },
    },
  ],
};

const SAFE: LessonPart = {
  title: bilingual('The safe ending', '安全的结局'),
  leader: 'n1',
  steps: [
    {
      type: 'do',
      scene: 'log',
      text: bilingual(
        'We repeat steps (a) and (b): x=1 is on n1 and n2, x=2 is on n5 alone, and both n1 and n5 are down.',
        '重复 (a) 和 (b)：x=1 在 n1、n2 上，x=2 只在 n5 上，n1 和 n5 都已崩溃。',
      ),
      statements: [...STEP_A, ...STEP_B],
    },
    {
      type: 'do',
      scene: 'log',
      text: bilingual(
        '(e) n1 restarts and is elected. This time it copies an entry of its new term to a majority before it crashes.',
        '(e) n1 回来并当选。这一次它活得够久，把自己任期的第一个条目带到了多数派，然后崩溃。',
      ),
      statements: [
        'end link n1 n3',
        'end link n1 n4',
        'restart n1',
        'wait until n1 is leader',
        'wait until n1,n3,n4 agree',
        'kill n1',
      ],
    },
    {
      type: 'ask',
      id: 'wins',
      scene: 'log',
      text: bilingual(
        'Now n5 restarts with x=2 in its log, and all links work. Can it win this time?',
        '现在 n5 带着 x=2 重启，链路全部正常。这一次它能当选吗？',
      ),
      choices: [
        {
          id: 'yes',
          text: bilingual('Yes, as in (d)', '能，和 (d) 一样'),
          because: bilingual(
            'The logs of n3 and n4 now end with a newer term than x=2. Both refuse, and n5 needs one of them for a majority.',
            'n3 和 n4 日志末尾的任期现在比 x=2 的更新。它们都会拒绝，而 n5 需要其中之一才有多数派。',
          ),
        },
        {
          id: 'no',
          text: bilingual(
            'No, the logs of n3 and n4 end with a newer term',
            '不能：n3 和 n4 末尾的任期更新',
          ),
          because: bilingual(
            'By the rules, n3 and n4 must refuse n5. The logs show what happened in this run.',
            '按规则，n3 和 n4 必须拒绝 n5；看看日志里发生了什么。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'log',
      text: bilingual('We restart n5 and repair the links.', '启动 n5，并解除断链。'),
      statements: [
        'restart n5',
        'end isolate n2',
        'end link n1 n5',
        'end cut n3 n4',
        'end link n5 n3',
        'end link n5 n4',
        'wait until a leader',
        'get lesson:x',
      ],
    },
    {
      type: 'compare',
      of: 'wins',
      scene: 'log',
      text: bilingual('The winner', '谁当选了'),
      outcome: (facts) => {
        const elected = facts.leaderAfter('restart n5');
        const x = facts.answer('get lesson:x');
        if (elected === null || x === null) return null;
        return {
          choice: elected.node === 'n5' ? 'yes' : 'no',
          text: bilingual(
            `${elected.node} won term ${elected.term}, and x is ${x}. When a majority had an entry of the new term of n1, that entry was committed, together with all entries before it, including x=1. This is why every new leader begins its term with an empty entry.`,
            `${elected.node} 成为任期 ${elected.term} 的领导者，x 是 ${x}。n1 新任期的条目到达多数派时就提交了，排在它前面的条目（包括 x=1）也随之提交。所以每个新领导者上任时都先写一个空条目。`,
          ),
        };
      },
    },
  ],
};

export const RAFT_FIGURE_8_LESSON: Lesson = {
  name: 'figure-8',
  title: bilingual('Figure 8', '论文图 8'),
  summary: bilingual(
    'How an entry on a majority can still be lost.',
    '已在多数派上的条目为什么仍会丢失。',
  ),
  remember: bilingual(
    'A leader commits entries of older terms only together with an entry of its own term.',
    '领导者只能随自己任期的条目一起提交旧任期的条目。',
  ),
  nodes: 5,
  debug: 'try-figure-8',
  minutes: 8,
  parts: [LOST, SAFE],
};
