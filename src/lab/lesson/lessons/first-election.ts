import type { Lesson, LessonPart } from '../lesson.ts';
import { bilingual, formatBilingualNameList } from '../text.ts';
import { SILENT_LEADER_LESSON_PART } from './silent-leader.ts';

const WAKING: LessonPart = {
  title: bilingual('Starting without a leader', '从没有领导者开始'),
  leader: null,
  steps: [
    {
      type: 'explain',
      scene: 'overview',
      text: bilingual(
        'Above are five real processes, n1 to n5. One of them is the leader: it accepts all writes, and sends the others a heartbeat every 50 ms. Raft divides time into numbered terms, and each term has at most one leader. Whenever a page waits for you, you can look at the other views.',
        '上方是五个真实的进程 n1 到 n5。其中一个是领导者（leader）：所有写入都由它接受，它每 50 毫秒向其他节点发送一次心跳。Raft 把时间划分为带编号的任期（term），每个任期最多只有一个领导者。任何一页在等你的时候，都可以切换到其他视图看看。',
      ),
    },
    {
      type: 'explain',
      text: bilingual(
        'A follower that hears no heartbeat for a while becomes a candidate: it starts a new term, votes for itself and asks the others for their votes. That wait is its election timeout, a random time between 500 and 1,000 ms. To watch an election, we will kill all five nodes and restart them.',
        '跟随者（follower）一段时间收不到心跳，就变成候选人（candidate）：它开始新的任期，投自己一票，再请求其他节点投票。这段等待就是选举超时，在 500 到 1000 毫秒之间随机抽取。为了观察选举，我们把五个节点全部杀掉再重启。',
      ),
    },
    {
      type: 'ask',
      id: 'who',
      text: bilingual(
        'All five nodes restart with the same log. Which one will become the leader?',
        '五个节点的日志完全相同。谁会成为领导者？',
      ),
      choices: [
        {
          id: 'first',
          text: bilingual('n1, because it is first in the list', 'n1：它排在第一个'),
          because: bilingual(
            'Names and order mean nothing in Raft. With a fixed order, all nodes would have to wait whenever the first one is down.',
            'Raft 不看名字和次序。如果规定固定的次序，排第一的节点一旦故障，所有人就只能干等。',
          ),
        },
        {
          id: 'old',
          text: bilingual('The previous leader', '之前的那个领导者'),
          because: bilingual(
            'A former leader has no advantage. A node stores its term and its vote, but not whether it was the leader.',
            '前任领导者没有任何优势。节点会保存任期和投票，但不会保存自己是否当过领导者。',
          ),
        },
        {
          id: 'chance',
          text: bilingual('Whichever times out first', '最先超时的那个'),
          because: null,
        },
      ],
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        'We kill all five nodes and restart them.',
        '用 SIGKILL 杀掉全部五个节点，然后重新启动。',
      ),
      statements: ['let old = leader', 'kill all', 'restart all'],
    },
    {
      type: 'observe',
      scene: 'overview',
      text: bilingual(
        'Waiting for a leader. Watch the election timers: one of them runs out first.',
        '等待领导者出现。注意各节点的选举计时：总有一个最先到期。',
      ),
      until: ['a leader'],
      statements: ['let first = leader'],
    },
    {
      type: 'compare',
      of: 'who',
      scene: 'events',
      text: bilingual('The winner', '结果是谁'),
      outcome: (facts) => {
        const led = facts.leaderAfter('restart all');
        if (led === null) return null;

        const { node, term } = led;
        const tries = facts.candidacies('restart all').length;
        const again = node === facts.node('old');
        return {
          choice: 'chance',
          text: bilingual(
            `${node} won term ${term}. ${again ? 'It was also the previous leader, but only by chance: repeat this part and see.' : `The previous leader was ${facts.node('old')}.`} ${tries === 1 ? 'It drew the shortest timeout, so its vote requests arrived before any other node timed out.' : `The nodes campaigned ${tries} times in all, and it was the first to get a majority.`}`,
            `这次是 ${node}，任期 ${term}，${tries === 1 ? '只有一次参选' : `前后共有 ${tries} 次参选`}。${again ? '它之前也是领导者，但这只是巧合，重做一遍就知道' : `而不是之前的领导者 ${facts.node('old')}`}。${tries === 1 ? '它抽到的超时最短，所以在别人想到参选之前，它的投票请求就已经到了' : '还有别的节点几乎同时参选，而它最先拿到多数票'}。`,
          ),
        };
      },
    },
    {
      type: 'ask',
      id: 'votes',
      text: bilingual(
        'How many votes does a candidate need in a cluster of five?',
        '五个节点里，候选人需要多少票才能当选？',
      ),
      choices: [
        {
          id: 'most',
          text: bilingual('More than any other candidate', '比其他候选人都多'),
          because: bilingual(
            'The most votes are not enough. During a partition, each side could have its own winner, and the term would have two leaders.',
            '得票最多还不够。发生分区时，每一侧都可能有自己的得票最多者，同一个任期就会有两个领导者。',
          ),
        },
        {
          id: 'three',
          text: bilingual('Three, which is more than half', '三票：超过全部五个节点的一半'),
          because: null,
        },
        {
          id: 'all',
          text: bilingual('All five', '五票全部'),
          because: bilingual(
            'If all five were needed, a single dead node would block every election, and five nodes would be less reliable than one.',
            '如果需要全部五票，只要有一个节点故障，整个集群就再也选不出领导者，复制反而让情况更糟。',
          ),
        },
      ],
    },
    {
      type: 'compare',
      of: 'votes',
      scene: 'events',
      text: bilingual('The votes', '得票'),
      outcome: (facts) => {
        const led = facts.leaderAfter('restart all');
        const won = facts
          .candidacies('restart all')
          .find(({ node, term }) => node === led?.node && term === led.term);
        if (won === undefined || won.voters.length < 3) return null;

        const voters = formatBilingualNameList(won.voters);
        return {
          choice: 'three',
          text: bilingual(
            `${won.node} became the leader as soon as it had the votes of ${voters.en}: ${won.voters.length} of 5. It did not wait for the rest. Each node votes once in a term, and stores its vote before it answers. Any two majorities share a node, so a term cannot have two leaders.`,
            `${won.node} 一拿到 ${voters.zh} 的票（5 票中的 ${won.voters.length} 票）就成为领导者，没有等其余的票。每个节点在一个任期里只有一票，而且先写进磁盘再答复；五个节点里任意两个多数派必有交集，所以同一个任期不会有两个领导者。`,
          ),
        };
      },
    },
  ],
};

const DEATH: LessonPart = {
  title: bilingual('The leader crashes', '领导者崩溃'),
  leader: null,
  steps: [
    {
      type: 'ask',
      id: 'death',
      scene: 'overview',
      text: bilingual(
        'Next we kill the leader, which closes its connections at once. How soon will there be a new leader?',
        '马上要杀掉领导者。它的连接会立刻断开。下一个领导者多久之后出现？',
      ),
      choices: [
        {
          id: 'soon',
          text: bilingual(
            'Without a timeout: usually within tenths of a second',
            '不必等待超时：通常在零点几秒之内',
          ),
          because: bilingual(
            'The followers usually notice the closed connection and elect a leader at once. In this run an election timeout expired first.',
            '跟随者通常会察觉连接断开，并立刻选举。这一次是选举超时先到了。',
          ),
        },
        {
          id: 'timeout',
          text: bilingual(
            'After an election timeout: 500 ms or more',
            '等到选举超时之后：至少 500 毫秒',
          ),
          because: bilingual(
            'In the paper, followers wait for the timeout, as you will see in the next part. This store is faster after a crash: followers treat a closed connection as a sign that the leader is gone.',
            '按照 Raft 论文，跟随者要等到超时，下一节你也会看到。但在这个程序里，与领导者的连接一断开，跟随者不会再等，而是马上发起预投票（pre-vote）。',
          ),
        },
        {
          id: 'never',
          text: bilingual('Not until an operator steps in', '要等人来处理'),
          because: bilingual(
            'As long as a majority is running, the cluster recovers by itself.',
            '只要多数派还在，就不需要人介入，这正是共识算法的意义。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual('We kill the leader with SIGKILL.', '用 SIGKILL 杀掉领导者。'),
      statements: ['let first = leader', 'kill $first'],
    },
    {
      type: 'observe',
      scene: 'overview',
      text: bilingual(
        'Waiting for a new leader. Four nodes are left, and three are enough.',
        '等待新的领导者。还剩四个节点，三个就够了。',
      ),
      until: ['a leader in !$first'],
      statements: ['let second = leader'],
    },
    {
      type: 'compare',
      of: 'death',
      scene: 'events',
      text: bilingual('How long it took', '用了多久'),
      outcome: (facts) => {
        const led = facts.leaderAfter('kill $first');
        const ms = facts.untilLeader('kill $first');
        if (led === null || ms === null) return null;
        if (!facts.sawConnectionClose('kill $first')) {
          return {
            choice: 'timeout',
            text: bilingual(
              `${led.node} won term ${led.term} after ${ms} ms. An election timeout expired before a follower acted on the closed connection.`,
              `${ms} 毫秒之后，${led.node} 成为任期 ${led.term} 的领导者。跟随者还没来得及对连接断开作出反应，选举超时就先到了。`,
            ),
          };
        }

        return {
          choice: 'soon',
          text: bilingual(
            `${led.node} won term ${led.term}, ${ms} ms after we killed ${facts.node('first')}. The followers saw the connection close, and each waited a short random time so that they would not all run at once. A closed connection does not prove a crash, so they first asked each other whether the leader was still alive. This is called a pre-vote.`,
            `${facts.node('first')} 消失 ${ms} 毫秒之后，${led.node} 成为任期 ${led.term} 的领导者。其他节点看到连接断开，各自随机等几毫秒，以免同时参选。连接断开只是线索，不是证据，所以它们先互相询问还有没有人能收到领导者的心跳（预投票）。`,
          ),
        };
      },
    },
    {
      type: 'ask',
      id: 'back',
      text: bilingual(
        'Now we restart the old leader. Which role will it have?',
        '把死去的领导者重新启动，它会变成什么角色？',
      ),
      choices: [
        {
          id: 'leader',
          text: bilingual('Leader, as before', '和之前一样，还是领导者'),
          because: bilingual(
            'Its term is over. The others are in a newer term, and their first message tells it so.',
            '它的任期已经结束：其他节点处在更新的任期，它收到的第一条消息就会告诉它这一点。',
          ),
        },
        {
          id: 'follower',
          text: bilingual('Follower of the new leader', '新领导者的跟随者'),
          because: bilingual(
            'The old leader usually returns as a follower. In this run it won a new election, perhaps because the heartbeats were late.',
            '旧领导者通常会成为跟随者；这一次它赢得了新的选举，例如机器太忙，心跳发得太慢。',
          ),
        },
        {
          id: 'candidate',
          text: bilingual('Candidate, to win its place back', '候选人：它想要回自己的位置'),
          because: bilingual(
            'It hears the new leader long before its election timeout, so it has no reason to run.',
            '早在选举超时之前，它就会收到新领导者的心跳，没有理由参选。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        'We restart the old leader with the data on its disk.',
        '连同它的数据一起重新启动。',
      ),
      statements: ['restart $first'],
    },
    {
      type: 'observe',
      scene: 'overview',
      text: bilingual('Waiting for it to catch up.', '它正在补上错过的日志。'),
      until: ['all agree'],
    },
    {
      type: 'compare',
      of: 'back',
      scene: 'overview',
      text: bilingual('Its new role', '它变成了什么'),
      outcome: (facts) => {
        const back = facts.node('first');
        const status = facts.status.nodes.find(({ id }) => id === back)?.status ?? null;
        if (status === null || (status.role !== 'leader' && status.leader === null)) return null;

        const { role, term, leader } = status;
        return {
          choice: role === 'leader' || role === 'follower' ? role : 'candidate',
          text:
            role === 'leader'
              ? bilingual(
                  `${back} is the leader again, but in term ${term}: it had to win a new election.`,
                  `${back} 又成了领导者，但任期是 ${term}：它是重新参选并当选的，而不是接着当。`,
                )
              : bilingual(
                  `${back} follows ${leader ?? 'no leader yet'} in term ${term}. The first message that it received had a newer term than its own. The rule is simple: a node that sees a newer term adopts it and becomes a follower. The leader then sent it the entries that it had missed.`,
                  `${back} 在任期 ${term} 里跟随 ${leader ?? '（尚无）'}。它收到的第一条消息带着比自己更新的任期，规则很简单：看到更新的任期，就采用它并转为跟随者。随后它缺的日志条目也补上了。`,
                ),
        };
      },
    },
  ],
};

export const FIRST_ELECTION_LESSON: Lesson = {
  name: 'first-election',
  title: bilingual('First election', '第一次选举'),
  summary: bilingual(
    'How a leader is elected, and how long that takes.',
    '谁来领导、如何产生、没有领导者的时间有多长。',
  ),
  remember: bilingual(
    'The node that times out first asks for votes, and a majority makes it the leader.',
    '选举超时最先到期的节点请求投票，得到多数票就成为领导者。',
  ),
  nodes: 5,
  debug: 'first-election',
  minutes: 6,
  parts: [WAKING, DEATH, SILENT_LEADER_LESSON_PART],
};
