/**
 * The last part of the lesson on elections: a leader that is alive, but whose messages are lost.
 */
import type { LessonPart } from '../lesson.ts';
import { bilingual } from '../text.ts';

export const SILENT_LEADER_LESSON_PART: LessonPart = {
  title: bilingual('The leader falls silent', '领导者失联'),
  leader: null,
  steps: [
    {
      type: 'explain',
      scene: 'links',
      text: bilingual(
        'A crash is easy to notice, because connections close. Now the leader keeps running, but all its messages are lost, as if its cable were pulled. The followers can only notice that the heartbeats have stopped.',
        '进程崩溃还算简单，因为连接会断开。这一次领导者还活着，但它收发的消息全部丢失，就像网线被拔掉一样。没有人会得到通知，其他节点只能发现每 50 毫秒一次的心跳不再到来。',
      ),
    },
    {
      type: 'guess',
      id: 'silence',
      scene: 'links',
      text: bilingual(
        'Each of the four followers has a random timeout between 500 and 1,000 ms. After how many milliseconds will there be a new leader? Type a number.',
        '四个跟随者各自在 500 到 1000 毫秒之间抽取超时时间。多少毫秒之后会有新的领导者？请输入一个数字。',
      ),
      unit: bilingual('ms', '毫秒'),
      most: 60_000,
    },
    {
      type: 'do',
      scene: 'links',
      text: bilingual(
        'We cut the leader off from all other nodes.',
        '切断领导者与其他所有节点的链路。',
      ),
      statements: ['let lone = leader', 'isolate $lone'],
    },
    {
      type: 'observe',
      scene: 'overview',
      text: bilingual(
        'Waiting for a new leader. The four election timers are running.',
        '等待新的领导者。四个节点的选举计时正在进行。',
      ),
      until: ['a leader in !$lone'],
    },
    {
      type: 'compare',
      of: 'silence',
      scene: 'events',
      text: bilingual('How long it took', '用了多久'),
      outcome: (facts) => {
        const led = facts.leaderAfter('isolate $lone');
        const ms = facts.untilLeader('isolate $lone');
        if (led === null || ms === null) return null;
        return {
          choice: null,
          value: ms,
          text: bilingual(
            `${led.node} won term ${led.term} after ${ms} ms. The shortest of four random timeouts decides, so the result is usually nearer to 500 than to 1,000. The pre-vote and the vote each add a round trip. Shorter timeouts would react faster, but they would mistake a slow network for a crash.`,
            `${ms} 毫秒之后，${led.node} 成为任期 ${led.term} 的领导者。起决定作用的是四个随机超时里最短的那个，所以通常更接近 500 而不是 1000；预投票和投票各再加一次往返。超时设得更短反应会更快，但网络一慢就会被误判为故障。`,
          ),
        };
      },
    },
    {
      type: 'ask',
      id: 'believes',
      text: bilingual(
        'The old leader has not heard of this election. What does it do after a second or two?',
        '旧领导者不知道这次选举。过一两秒后，它会怎么做？',
      ),
      choices: [
        {
          id: 'leads',
          text: bilingual(
            'It acts as the leader until it hears otherwise',
            '仍是领导者，直到有人告诉它',
          ),
          because: bilingual(
            'In the paper, it would keep acting as the leader. This store adds a check: a leader that has not heard from a majority for an election timeout steps down.',
            '如果只按论文，它会一直以为自己是领导者。这个程序会自查：领导者在一个选举超时内收不到多数派的回应，就主动退位。',
          ),
        },
        {
          id: 'steps-down',
          text: bilingual('It steps down by itself', '它主动退位'),
          because: bilingual(
            'It steps down after an election timeout. In this run we looked too early.',
            '它要过一个选举超时才会退位；这一次我们看得太早了。',
          ),
        },
        {
          id: 'new-term',
          text: bilingual('It elects itself in a new term', '它在新的任期里选举自己'),
          because: bilingual(
            'It has only one vote of five. Its pre-votes fail, so it does not even start a new term, and it will not disturb the others when it returns.',
            '它只有五票中的一票。有了预投票，它连任期都不会增加，回来时也就不会打扰其他节点。',
          ),
        },
      ],
    },
    {
      type: 'observe',
      scene: 'overview',
      text: bilingual('Waiting for the old leader to step down.', '等待旧领导者退位。'),
      until: ['$lone are leaderless'],
    },
    {
      type: 'compare',
      of: 'believes',
      scene: 'overview',
      text: bilingual('What it did', '它做了什么'),
      outcome: (facts) => {
        const lone = facts.node('lone');
        const status = facts.status.nodes.find(({ id }) => id === lone)?.status ?? null;
        if (status === null) return null;

        const { term } = facts.status;
        const asFollower = status.term > term ? 'new-term' : 'steps-down';
        return {
          choice: status.role === 'leader' ? 'leads' : asFollower,
          text: bilingual(
            `${lone} is ${status.role === 'pre-candidate' ? 'asking for pre-votes that reach no node' : `a ${status.role} without a leader`}. It is still in term ${status.term}, while the others are in term ${term}. It refuses requests instead of answering with data that may be old. Next we repair its links.`,
            `${lone} 现在${status.role === 'pre-candidate' ? '正在发起没人听得到的预投票' : '没有领导者可跟随'}，仍停在任期 ${status.term}，而其他节点已在任期 ${term}。它不会拿可能过期的内容答复客户端。下一页恢复链路。`,
          ),
        };
      },
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        'We repair the links, and the old leader becomes a follower.',
        '解除所有故障，孤立的节点重新成为跟随者。',
      ),
      statements: ['heal', 'wait until all agree'],
    },
  ],
};
