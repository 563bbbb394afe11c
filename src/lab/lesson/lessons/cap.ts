import { FAILURE_LINES } from '../../scenario/outcome.ts';
import type { Lesson, LessonPart } from '../lesson.ts';
import { bilingual, resultInChinese } from '../text.ts';

const TWO_SIDES: LessonPart = {
  title: bilingual('Three and two', '三对二'),
  leader: 'n1',
  steps: [
    {
      type: 'explain',
      scene: 'overview',
      text: bilingual(
        'CAP names three properties. Consistency: the store behaves like a single copy. Availability: every running node answers every request. Partition tolerance: the store copes with lost messages. Networks do fail, so during a partition a store must give up one of the first two.',
        'CAP 是三个愿望。一致性（C）：读写的效果就像只有一份数据（线性一致）。可用性（A）：每个存活的节点都会答复每个请求。分区容错（P）：消息丢失时仍能运行。网络总会出故障，所以真正的取舍在前两者之间，而且只在网络断开的那段时间里。',
      ),
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        'We write x=1, and then cut n4 and n5 off from the other three.',
        '先写入 x=1，再把 n4、n5 与另外三个节点隔开。',
      ),
      statements: ['put lesson:x 1', 'wait until all agree', 'partition n4,n5 / n1,n2,n3'],
    },
    {
      type: 'ask',
      id: 'minority',
      scene: 'overview',
      text: bilingual(
        'A client can reach only n4, and asks it to write x=2. What does n4 do?',
        '一个客户端只能连上 n4，请求写入 x=2。n4 会怎么做？',
      ),
      choices: [
        {
          id: 'takes',
          text: bilingual(
            'It accepts the write, and merges it later',
            '接受写入，链路恢复后再合并',
          ),
          because: bilingual(
            'Stores that choose availability accept the write, such as Dynamo, or Cassandra with weak settings. Both sides may then accept different values for x.',
            '偏向可用性（AP）的存储会接受写入，例如 Dynamo，或者弱一致设置下的 Cassandra。代价是两侧可能都接受了对 x 的写入。',
          ),
        },
        {
          id: 'refuses',
          text: bilingual('It refuses the write', '拒绝'),
          because: bilingual(
            'A node refuses writes once it has lost its leader. In this run n4 still reached one.',
            '节点失去领导者之后才会拒绝写入；这一次 n4 仍找到了领导者。',
          ),
        },
        {
          id: 'hangs',
          text: bilingual(
            'It waits for the link to return, and then answers',
            '先留着，等链路恢复后再答复',
          ),
          because: bilingual(
            'The client would hang for as long as the partition lasts. A quick refusal lets it try another node.',
            '如果一直等待，网络断多久，客户端就卡多久。迅速而明确的拒绝，才能让客户端去找别的节点。',
          ),
        },
      ],
    },
    {
      type: 'ask',
      id: 'majority',
      scene: 'overview',
      text: bilingual(
        'Another client can reach n1, n2 and n3, and writes x=3. What happens?',
        '另一个客户端能连上 n1、n2、n3，并写入 x=3。会怎样？',
      ),
      choices: [
        {
          id: 'works',
          text: bilingual('The write succeeds', '一切照常'),
          because: bilingual(
            'The write should succeed, because three of five are a majority. In this run it failed, perhaps because the machine was busy.',
            '写入本应成功：五个中的三个就是多数派。这一次没有成功，也许是机器太忙。',
          ),
        },
        {
          id: 'refused',
          text: bilingual(
            'It is refused, because consistency needs all five',
            '被拒绝：一致性需要五个节点都在',
          ),
          because: bilingual(
            'Consistency only requires that any two deciding groups share a node. Two majorities always do.',
            '一致性只要求任意两个能做决定的集合有交集。多数派就满足，五个全在是多余的要求。',
          ),
        },
      ],
    },
    {
      type: 'ask',
      id: 'stale',
      scene: 'overview',
      text: bilingual(
        'A third client sends n4 a stale read, which accepts an old value. What happens?',
        '第三个客户端向 n4 发出陈旧读，即接受旧值。会怎样？',
      ),
      choices: [
        {
          id: 'old',
          text: bilingual('It gets 1, the old value', '得到旧值 1'),
          because: bilingual(
            'n4 has the old value until x=3 reaches it. In this run the read ended differently.',
            '在 x=3 传到 n4 之前，它手头只有旧值。这一次读取的结果不同。',
          ),
        },
        {
          id: 'refused',
          text: bilingual('It is refused as well', '同样被拒绝'),
          because: bilingual(
            'Only a read that must be current needs a majority. A stale read gives up consistency and stays available.',
            '只有必须此刻为真的读取才需要多数派。这次读取放弃 C、保留 A：取舍可以按每次读取来定，而不是整个存储只定一次。',
          ),
        },
      ],
    },
    {
      type: 'observe',
      scene: 'overview',
      text: bilingual(
        'Waiting for n4 and n5 to notice that the leader is gone. Then the clients send their requests.',
        '等待 n4、n5 发现领导者已失联，然后各客户端发出请求。',
      ),
      until: ['n4,n5 are leaderless'],
      statements: [
        'at n4 put lesson:x 2',
        'at n4 get lesson:x',
        'put lesson:x 3',
        'at n4 get lesson:x --consistency stale',
      ],
    },
    {
      type: 'compare',
      of: 'minority',
      scene: 'overview',
      text: bilingual('The write in the minority', '少数派一侧的写入'),
      outcome: (facts) => {
        const write = facts.answer('at n4 put lesson:x 2');
        const read = facts.answer('at n4 get lesson:x');
        const ms = facts.tookMs('at n4 put lesson:x 2');
        if (write === null || read === null || ms === null) return null;

        const failure = write === FAILURE_LINES.definite ? 'refuses' : 'hangs';
        return {
          choice: write === 'OK' ? 'takes' : failure,
          text: bilingual(
            `n4 answered the write after ${Math.round(ms)} ms: "${write}". A linearizable read got "${read}". So n4 gave up availability to stay consistent. In the terms of CAP, this store is CP.`,
            `n4 在 ${Math.round(ms)} 毫秒后答复写入：${resultInChinese(write)}。要求此刻为真的读取得到：${resultInChinese(read)}。n4 为了一致性放弃了可用性，并且立刻说明：用 CAP 的说法，这是一个 CP 存储。`,
          ),
        };
      },
    },
    {
      type: 'compare',
      of: 'majority',
      scene: 'overview',
      text: bilingual('The write in the majority', '多数派一侧的写入'),
      outcome: (facts) => {
        const answer = facts.answer('put lesson:x 3');
        const ms = facts.tookMs('put lesson:x 3');
        if (answer === null || ms === null) return null;
        return {
          choice: answer === 'OK' ? 'works' : 'refused',
          text: bilingual(
            `The answer was ${answer}, after ${Math.round(ms)} ms. Clients that can reach the majority lose nothing. CP does not mean that the whole store goes down, only that the minority stops serving.`,
            `${Math.round(ms)} 毫秒后答复：${resultInChinese(answer)}。对能连上多数派的客户端来说，什么都没有失去：CP 并不意味着存储停摆，只是没有多数派的节点不会假装自己能行。`,
          ),
        };
      },
    },
    {
      type: 'compare',
      of: 'stale',
      scene: 'overview',
      text: bilingual('The stale read', '陈旧读'),
      outcome: (facts) => {
        const answer = facts.answer('at n4 get lesson:x --consistency stale');
        if (answer === null) return null;
        const failure = answer === FAILURE_LINES.read ? 'refused' : null;
        return {
          choice: answer === '"1"' ? 'old' : failure,
          text: bilingual(
            `n4 answered ${answer}, although x is 3 on the other side. This read was available but not consistent, and the client chose that.`,
            `n4 答复 ${answer}，而另一侧的 x 已经是 3。可用，但不一致：这一次读取做了相反的取舍，而且由客户端自己决定。`,
          ),
        };
      },
    },
  ],
};

const NO_MAJORITY: LessonPart = {
  title: bilingual('No majority anywhere', '哪里都没有多数派'),
  leader: 'n1',
  steps: [
    {
      type: 'ask',
      id: 'nobody',
      scene: 'overview',
      text: bilingual(
        'Now we split the nodes into three groups: n1 with n2, n3 with n4, and n5 alone. All five keep running. Which group accepts writes?',
        '这一次五个节点分成三组：n1 和 n2、n3 和 n4、n5 单独一组。五个进程都在运行。谁能接受写入？',
      ),
      choices: [
        {
          id: 'leader',
          text: bilingual(
            'n1 and n2, because n1 is already the leader',
            'n1 和 n2：n1 本来就是领导者',
          ),
          because: bilingual(
            'n1 can append entries, but two of five cannot commit them. After an election timeout it steps down.',
            'n1 可以尝试片刻，但什么也提交不了：五块磁盘里只有两块。一个选举超时内得不到多数派回应，它就会退位。',
          ),
        },
        {
          id: 'pairs',
          text: bilingual('Both pairs, independently', '两个两节点的组各自接受'),
          because: bilingual(
            'If both pairs accepted writes, x could have two values. Only a majority may decide, because there cannot be two separate majorities.',
            '如果两组都接受写入，x 就可能有两个值。五个中的三个，是不可能同时存在两组的最小规模。',
          ),
        },
        {
          id: 'nobody',
          text: bilingual('None of them', '没有'),
          because: bilingual(
            'No group has a majority, so none should accept writes. In this run a write succeeded before the partition took effect.',
            '哪一组都不是多数派，本应都不接受写入；这一次在分区生效之前，写入已经得到确认。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        'We split the network and try to write x=4 at any node, for up to five seconds.',
        '切开网络，再尝试向任意节点写入 x=4，最多等五秒。',
      ),
      statements: [
        'partition n1,n2 / n3,n4 / n5',
        'wait until all are leaderless',
        'put lesson:x 4',
      ],
    },
    {
      type: 'compare',
      of: 'nobody',
      scene: 'overview',
      text: bilingual('The write', '谁接受了写入'),
      outcome: (facts) => {
        const answer = facts.answer('put lesson:x 4');
        if (answer === null) return null;
        const led = facts.leaderAfter('partition n1,n2');
        return {
          choice: answer === 'OK' ? 'leader' : 'nobody',
          text: bilingual(
            `The answer was "${answer}". ${led === null ? 'No leader was elected' : `${led.node} was elected`} during the partition. All five processes are running, yet the cluster accepts no writes. What counts is a connected majority, not the number of running machines.`,
            `写入的结果：${resultInChinese(answer)}。分组期间${led === null ? '没有节点成为领导者' : ` ${led.node} 成为领导者`}。五个进程都在运行，但整个集群无法写入：它看的是多数派，而不是机器数量。`,
          ),
        };
      },
    },
    {
      type: 'guess',
      id: 'recovers',
      scene: 'overview',
      text: bilingual(
        'Now we repair all links. After how many milliseconds will a write succeed again?',
        '所有链路即将恢复。多少毫秒之后，写入又能得到确认？',
      ),
      unit: bilingual('ms', '毫秒'),
      most: 60_000,
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        'We repair the links and write x=5 at once.',
        '恢复全部链路，并立刻写入 x=5。',
      ),
      statements: ['heal', 'put lesson:x 5'],
    },
    {
      type: 'compare',
      of: 'recovers',
      scene: 'overview',
      text: bilingual('How long it took', '用了多久'),
      outcome: (facts) => {
        const healed = facts.statement('heal');
        const written = facts.statement('put lesson:x 5');
        const led = facts.leaderAfter('heal');
        if (healed === null || written === null || led === null) return null;

        const ms = Math.max(1, Math.round(written.to - healed.to));
        return {
          choice: null,
          value: ms,
          text: bilingual(
            `The answer ${written.lines.join(' ')} came after ${ms} ms. ${led.node} had won term ${led.term} after ${facts.untilLeader('heal') ?? 0} ms. Nothing had to be merged or repaired by hand: a node timed out, a majority elected it, and the cluster continued with the same log.`,
            `恢复 ${ms} 毫秒后，写入得到答复 ${written.lines.join(' ')}；其中 ${facts.untilLeader('heal') ?? 0} 毫秒后 ${led.node} 成为任期 ${led.term} 的领导者。不需要修复，不需要合并，也不需要人工介入：某个定时器到期，多数派听到了候选人，一切从同一份日志继续。`,
          ),
        };
      },
    },
  ],
};

export const CAP_LESSON: Lesson = {
  name: 'cap',
  title: bilingual('CAP in practice', 'CAP 实践'),
  summary: bilingual(
    'What a partition costs, and which clients pay.',
    '网络分区的代价是什么，由哪些客户端承担。',
  ),
  remember: bilingual(
    'During a partition only the side with a majority accepts writes; the other side refuses instead of giving wrong answers.',
    '分区期间只有拥有多数派的一侧接受写入；另一侧宁可拒绝，也不给出错误的答案。',
  ),
  nodes: 5,
  showsKeys: true,
  minutes: 7,
  parts: [TWO_SIDES, NO_MAJORITY],
};
