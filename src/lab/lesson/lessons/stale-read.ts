import { FAILURE_LINES } from '../../scenario/outcome.ts';
import type { Lesson, LessonPart } from '../lesson.ts';
import { bilingual, sameInBothLanguages } from '../text.ts';

const CUT_OFF: LessonPart = {
  title: bilingual('Reading from a replaced leader', '向过时的领导者读取'),
  leader: 'n1',
  programs: {
    names: ['ann', 'bob'],
    keepsNodes: true,
    calls: [
      {
        statement: 'put lesson:x old',
        program: 'bob',
        call: bilingual('write old', '写入 old'),
        success: sameInBothLanguages('x=old'),
      },
      {
        statement: 'put lesson:x new',
        program: 'bob',
        call: bilingual('write new', '写入 new'),
        success: sameInBothLanguages('x=new'),
      },
      { statement: 'finish read', program: 'ann', call: bilingual('read x at n1', '在 n1 读取 x') },
      {
        statement: 'at n1 get lesson:x --consistency stale',
        program: 'ann',
        call: bilingual('stale read at n1', '在 n1 陈旧读'),
      },
    ],
  },
  steps: [
    {
      type: 'explain',
      scene: 'overview',
      text: bilingual(
        'Writes need a majority. Do reads? The leader n1 has all data in memory and could answer at once. But a linearizable read must return the newest value, and another leader may have replaced n1. So before n1 answers, it checks with a majority that it is still the leader.',
        '写入需要多数派，那么读取呢？n1 是领导者，数据都在内存里，它完全可以立刻回答。但要答出此刻为真的内容（线性一致读），它必须确认自己仍是领导者。所以 n1 会先询问多数派：你们有没有听说更新的领导者？',
      ),
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual('First the client bob writes x=old.', '客户端 bob 先写入 x=old。'),
      statements: ['put lesson:x old', 'wait until all agree'],
    },
    {
      type: 'ask',
      id: 'linear',
      scene: 'overview',
      text: bilingual(
        'Next we cut n1 off. The others elect a new leader and write x=new. The client ann can still reach n1, and reads x there. What does ann get?',
        '接下来隔离 n1。其余节点选出新的领导者，并写入 x=new。客户端 ann 仍能连上 n1，向它读取 x，会得到什么？',
      ),
      choices: [
        {
          id: 'old',
          text: bilingual('old, because n1 knows nothing newer', 'old：n1 不知道更新的值'),
          because: bilingual(
            'n1 would return old if it did not ask a majority first. Several real stores have had this bug: one client writes new, and another then reads old.',
            '如果 n1 不先询问多数派，就会返回 old。好几个存储系统都出过这个错误：一个客户端已写入 new，另一个却随后读到 old。',
          ),
        },
        {
          id: 'new',
          text: bilingual('new, because that is the current value', 'new：这才是事实'),
          because: bilingual(
            'n1 cannot know the new value, because no message reaches it.',
            '当前的值确实是 new，但 n1 无从得知：发给它的消息全部丢失了。',
          ),
        },
        {
          id: 'none',
          text: bilingual('An error, because n1 cannot be sure', '没有答案：n1 无法回答'),
          because: bilingual(
            'A node that is cut off returns an error. In this run the answer came before the cut took effect.',
            '被隔离的节点会返回错误。这一次在隔离生效之前答复就已经返回。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        'We cut n1 off and send it the read. The others elect a leader, and we write x=new there.',
        '隔离 n1，把读请求发给它；其余节点选出领导者，我们在那里写入 x=new。',
      ),
      statements: [
        'isolate n1',
        'begin read: at n1 get lesson:x',
        'wait until a leader in !n1',
        'let new = leader',
        'put lesson:x new',
      ],
    },
    {
      type: 'observe',
      scene: 'overview',
      text: bilingual('Waiting for n1 to answer.', '等待 n1 上的读取结束。'),
      until: [],
      statements: ['finish read'],
    },
    {
      type: 'compare',
      of: 'linear',
      scene: 'overview',
      text: bilingual('What n1 answered', 'n1 的答复'),
      outcome: (facts) => {
        const answer = facts.answer('finish read');
        const led = facts.leaderAfter('isolate n1');
        const written = facts.answer('put lesson:x new');
        if (answer === null || led === null || written === null) return null;

        const value = answer === '"old"' ? 'old' : 'new';
        const choice = answer === FAILURE_LINES.read ? 'none' : value;
        const response =
          choice === 'none'
            ? bilingual('n1 returned no value', 'n1 没有给出答案')
            : bilingual(`n1 answered ${answer}`, `n1 的答复是 ${answer}`);

        return {
          choice,
          text: bilingual(
            `${response.en}. Meanwhile ${led.node} won term ${led.term} and acknowledged x=new (${written}). n1 could not reach a majority, so it could not be sure that its data were current. A client can handle an error, but it cannot recognize an old value.`,
            `${response.zh}。与此同时，${led.node} 成为任期 ${led.term} 的领导者，并确认了 x=new（${written}）。n1 联系不上多数派，无法确定自己的数据是最新的。客户端能处理错误，却无法识别旧值。`,
          ),
        };
      },
    },
    {
      type: 'ask',
      id: 'stale',
      scene: 'overview',
      text: bilingual(
        'A client can also ask for a stale read, which accepts an old value. n1 is still cut off. What does a stale read of x return there?',
        '客户端也可以请求陈旧读，即接受旧值。n1 仍被隔离。在它那里对 x 做陈旧读，会得到什么？',
      ),
      choices: [
        {
          id: 'old',
          text: bilingual('old', 'old'),
          because: bilingual(
            'While n1 is cut off, it has only the old value. In this run it had already caught up.',
            'n1 被隔离时手头只有 old。这一次它已经追上了。',
          ),
        },
        {
          id: 'new',
          text: bilingual('new', 'new'),
          because: bilingual(
            'n1 answers from its own store without asking the others, and x=new has not reached it.',
            'n1 直接用自己的存储作答，不询问任何人，而它的存储还不知道 new。',
          ),
        },
        {
          id: 'none',
          text: bilingual('An error', '没有答案'),
          because: bilingual(
            'The client accepts an old value, so n1 can answer without a majority.',
            '客户端已说明旧值也可以，所以 n1 不需要别人同意：它独自也能保持可用。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual('We send a stale read to n1.', '在 n1 上进行陈旧读。'),
      statements: ['at n1 get lesson:x --consistency stale'],
    },
    {
      type: 'compare',
      of: 'stale',
      scene: 'overview',
      text: bilingual('The stale read', '陈旧读的结果'),
      outcome: (facts) => {
        const answer = facts.answer('at n1 get lesson:x --consistency stale');
        if (answer === null) return null;
        return {
          choice: ['old', 'new'].find((value) => answer === `"${value}"`) ?? 'none',
          text: bilingual(
            `The answer was ${answer}. That value was current once, but the client cannot tell how long ago. This is fine for a page counter, and wrong for a bank balance. In this store each read chooses its own guarantee.`,
            `答案是 ${answer}。它曾经为真，但没人能说它已经过期多久。对访问计数来说这很划算，对银行余额就不行；在这里，每次读取都可以自己选择。`,
          ),
        };
      },
    },
    {
      type: 'guess',
      id: 'catch-up',
      scene: 'overview',
      text: bilingual(
        'Now we reconnect n1. After how many milliseconds will it have x=new?',
        '现在恢复 n1 的连接。多少毫秒之后它会有 x=new？',
      ),
      unit: bilingual('ms', '毫秒'),
      most: 60_000,
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual('We reconnect n1.', '解除隔离。'),
      statements: ['heal', 'wait until lesson:x = new on n1'],
    },
    {
      type: 'compare',
      of: 'catch-up',
      scene: 'overview',
      text: bilingual('How long it took', '用了多久'),
      outcome: (facts) => {
        const healed = facts.statement('heal');
        const there = facts.statement('wait until lesson:x = new on n1');
        if (healed === null || there === null) return null;

        const ms = Math.max(1, Math.round(there.to - healed.to));
        return {
          choice: null,
          value: ms,
          text: bilingual(
            `n1 had x=new after ${ms} ms (we checked every 20 ms). The next heartbeat, at most 50 ms later, told n1 about the newer term. Then the leader sent the missing entries and its commit index.`,
            `${ms} 毫秒之后，n1 就有了 x=new（每 20 毫秒查看一次）。最多 50 毫秒内的下一次心跳让 n1 得知更新的任期，随后领导者补发缺少的条目和提交位置。`,
          ),
        };
      },
    },
  ],
};

export const STALE_READ_LESSON: Lesson = {
  name: 'stale-read',
  title: bilingual('Stale reads', '陈旧读'),
  summary: bilingual('Why even a read needs a majority.', '为什么连读取也需要多数派。'),
  remember: bilingual(
    'A leader may have been replaced without knowing it, so a linearizable read needs a majority.',
    '领导者可能已被取代而不自知，所以线性一致的读取需要多数派确认。',
  ),
  nodes: 5,
  showsKeys: true,
  minutes: 5,
  parts: [CUT_OFF],
};
