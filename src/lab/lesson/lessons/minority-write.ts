import { FAILURE_LINES } from '../../scenario/outcome.ts';
import type { Lesson, LessonPart } from '../lesson.ts';
import { bilingual, formatBilingualNameList, resultInChinese } from '../text.ts';

const WRONG_SIDE: LessonPart = {
  title: bilingual('The wrong side of a partition', '分区的少数派一侧'),
  leader: 'n1',
  steps: [
    {
      type: 'explain',
      scene: 'log',
      text: bilingual(
        'n1 is the leader. It appends each write to its log as an entry, and sends the entry to the others. When three of the five nodes have stored it, the entry is committed, and only then does the client get OK. In the logs above, a solid block is committed, and an entry in brackets is not.',
        'n1 是领导者。它把每次写入作为一个条目追加到日志，再发送给其他节点。五个节点中有三个存下它，条目就已提交，这时客户端才会收到 OK。在上方的日志里，实心块表示已提交，带括号的条目尚未提交。',
      ),
    },
    {
      type: 'do',
      scene: 'log',
      text: bilingual('First we write x=1, while all links work.', '先在链路全部正常时写入 x=1。'),
      statements: ['put lesson:x 1', 'wait until all agree'],
    },
    {
      type: 'ask',
      id: 'told',
      scene: 'log',
      text: bilingual(
        'Next we cut n1 and n2 off from n3, n4 and n5. Before n1 notices, a client asks it to write x=2. What answer will the client get?',
        '接下来把 n1、n2 与 n3、n4、n5 隔开。在 n1 察觉之前，一个客户端请求它写入 x=2。客户端会得到什么答复？',
      ),
      choices: [
        {
          id: 'ok',
          text: bilingual(
            'OK, because the leader has stored it',
            'OK：n1 是领导者，条目已在它的磁盘上',
          ),
          because: bilingual(
            'Only n1 and n2 have the entry. The other three could elect a leader that has never seen x=2, so n1 must not say OK.',
            '条目只在 n1、n2 两块磁盘上。如果 n1 答复 OK，对此一无所知的多数派完全可能写入别的内容。',
          ),
        },
        {
          id: 'refused',
          text: bilingual('Refused: the write did not happen', '明确被拒绝，没有发生'),
          because: bilingual(
            'n1 cannot promise that the write failed. x=2 is in two logs, and it would still be committed if the network healed in time.',
            'n1 无法保证写入没有发生：条目已经在两份日志里，如果网络及时恢复，它本来是会被提交的。',
          ),
        },
        {
          id: 'unknown',
          text: bilingual(
            'Unknown: the write may or may not happen',
            '结果未知：也许会发生，也许不会',
          ),
          because: bilingual(
            'The outcome is usually unknown. In this run n1 noticed the partition before the write arrived.',
            '这里的答复通常是结果未知；这一次 n1 在接受写入之前就已经发现了分区。',
          ),
        },
      ],
    },
    // Both questions come before the partition, since its timers would expire while the learner
    // reads.
    {
      type: 'ask',
      id: 'others',
      scene: 'log',
      text: bilingual(
        'After the cut, n3, n4 and n5 will no longer hear n1. What will they do?',
        '隔开之后，n3、n4、n5 将听不到 n1。它们会怎么做？',
      ),
      choices: [
        {
          id: 'elect',
          text: bilingual('Elect a leader and accept writes', '在它们之中选出领导者，并接受写入'),
          because: bilingual(
            'Three of five are a majority, so they can elect a leader. In this run we looked too early.',
            '五个中的三个就是多数派，可以选出领导者；只是这一次我们看得太早了。',
          ),
        },
        {
          id: 'wait',
          text: bilingual('Wait until n1 is back', '等待 n1 回来'),
          because: bilingual(
            'If they waited, one broken link could stop the cluster. They need not wait: n1 cannot commit anything without one of them.',
            '如果它们等待，任何一根断掉的网线都会让集群停摆。它们是多数派，没有它们中的任何一个，n1 什么也提交不了。',
          ),
        },
        {
          id: 'refuse',
          text: bilingual(
            'Elect a leader, but refuse writes while two are missing',
            '选出领导者，但缺两个节点时拒绝写入',
          ),
          because: bilingual(
            'A majority is also enough for writes. Every later majority shares a node with this one, so the writes are not lost.',
            '有多数派就足以写入：之后的任何多数派都与它有交集，因而知道这些写入。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'log',
      text: bilingual(
        'We split the network and send x=2 to n1. The entry reaches n2, and the client keeps waiting.',
        '切开网络，把 x=2 发给 n1。条目到达 n2，客户端还在等待。',
      ),
      statements: [
        'partition n1,n2 / n3,n4,n5',
        'begin lost: at n1 put lesson:x 2',
        'wait until n2 has 2 entries',
      ],
    },
    {
      type: 'observe',
      scene: 'log',
      text: bilingual(
        'Waiting for the three to elect a leader. Then another client writes x=3 there.',
        '等待三个节点选出领导者，然后另一个客户端在那里写入 x=3。',
      ),
      until: ['a leader in n3,n4,n5'],
      statements: ['let new = leader', 'put lesson:x 3'],
    },
    {
      type: 'compare',
      of: 'others',
      scene: 'log',
      text: bilingual('What the three did', '三个节点的做法'),
      outcome: (facts) => {
        const led = facts.leaderAfter('partition');
        const answer = facts.answer('put lesson:x 3');
        if (led === null || answer === null) return null;
        const ms = facts.untilLeader('partition') ?? 0;
        return {
          choice: answer === 'OK' ? 'elect' : 'refuse',
          text: bilingual(
            `${led.node} won term ${led.term}, ${ms} ms after the partition, and the answer to x=3 was ${answer}. For a moment, n1 and ${led.node} may both act as leaders. That is safe: they are in different terms, and only ${led.node} has a majority with which to commit.`,
            `分区 ${ms} 毫秒后，${led.node} 成为任期 ${led.term} 的领导者，写入 x=3 的答复是 ${answer}。n1 和 ${led.node} 可能有片刻都以领导者自居。这是安全的：它们的任期不同，而且只有 ${led.node} 拥有可以提交的多数派。`,
          ),
        };
      },
    },
    {
      type: 'observe',
      scene: 'log',
      text: bilingual(
        'Waiting for the answer to x=2. It comes when n1 steps down, or after five seconds.',
        '等待 x=2 的答复。n1 退位时或五秒之后，答复就会到来。',
      ),
      until: [],
      statements: ['finish lost'],
    },
    {
      type: 'compare',
      of: 'told',
      scene: 'log',
      text: bilingual('What the client was told', '客户端得到的答复'),
      outcome: (facts) => {
        const answer = facts.answer('finish lost');
        if (answer === null) return null;
        const failure = answer === FAILURE_LINES.definite ? 'refused' : 'unknown';
        return {
          choice: answer === 'OK' ? 'ok' : failure,
          text: bilingual(
            `The answer was "${answer}". x=2 is in the logs of n1 and n2, but it is not committed. The client cannot know whether it will be, so both "OK" and "failed" would be guesses. The client can safely retry with the same request number: the store applies it at most once.`,
            `答复是：${resultInChinese(answer)}。条目在 n1、n2 的日志里，但未提交，以后可能被提交，也可能被覆盖。此时答复「成功」或「失败」都只是猜测；客户端得到「未知」后，可以用同一个请求编号重试，最多只会被应用一次。`,
          ),
        };
      },
    },
    {
      type: 'ask',
      id: 'healed',
      scene: 'log',
      text: bilingual(
        'Now we heal the partition. Two logs have x=2, and three have x=3. What will x be?',
        '现在恢复网络。两份日志里是 x=2，三份是 x=3。x 会是什么？',
      ),
      choices: [
        {
          id: 'lost',
          text: bilingual('x=2, because it was written first', 'x=2：它写得更早'),
          because: bilingual(
            'The order does not matter here. x=3 is committed and its client got OK, so it must never be overwritten.',
            '先后在这里并不重要。x=3 已提交，它的客户端收到了 OK，所以它绝不能被覆盖。',
          ),
        },
        {
          id: 'kept',
          text: bilingual('x=3, because it is committed', 'x=3：它已提交'),
          because: bilingual(
            'A committed entry must stay, so x should be 3. The logs show what happened in this run.',
            '已提交的条目必须保留，所以 x 本应是 3。看看日志里实际是什么。',
          ),
        },
        {
          id: 'both',
          text: bilingual(
            'Both, and the application must merge them',
            '两者都保留，由应用程序合并',
          ),
          because: bilingual(
            'Merging is needed in stores that accept writes on both sides. Raft has a single log, so there is nothing to merge.',
            '在两侧都接受写入的存储才需要合并。Raft 只有一份日志，没有什么可合并的。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'log',
      text: bilingual(
        'We heal the partition. Watch the logs of n1 and n2.',
        '恢复链路。注意 n1 和 n2 的日志。',
      ),
      statements: ['heal', 'wait until all agree', 'get lesson:x'],
    },
    {
      type: 'compare',
      of: 'healed',
      scene: 'log',
      text: bilingual('The two writes', '两次写入的结局'),
      outcome: (facts) => {
        const answer = facts.answer('get lesson:x');
        const cut = facts.truncated('heal');
        if (answer === null || cut.length === 0) return null;

        const who = formatBilingualNameList(cut);
        const unlessKept = answer === '"2"' ? 'lost' : null;
        return {
          choice: answer === '"3"' ? 'kept' : unlessKept,
          text: bilingual(
            `x is ${answer}. ${who.en} saw the newer term and deleted x=2, because the new leader has a different entry at that index. No client was told that x=2 had succeeded, so no acknowledged write is lost.`,
            `x 是 ${answer}。${who.zh} 看到更新的任期后删除了 x=2，因为新领导者在那个位置是另一个条目。没有客户端被告知 x=2 已成功，所以没有丢失任何已确认的写入。`,
          ),
        };
      },
    },
  ],
};

export const MINORITY_WRITE_LESSON: Lesson = {
  name: 'minority-write',
  title: bilingual('A write in the minority', '少数派中的写入'),
  summary: bilingual('What happens to a write without a majority.', '到不了多数派的写入会怎样。'),
  remember: bilingual(
    'A timeout does not mean that a write failed. Retry it with the same request number.',
    '超时不代表写入失败：只有多数派能决定结果，只有用同一编号重试才安全。',
  ),
  nodes: 5,
  debug: 'try-log-repair',
  showsKeys: true,
  minutes: 6,
  parts: [WRONG_SIDE],
};
