import { FAILURE_LINES } from '../../scenario/outcome.ts';
import type { LessonFacts } from '../facts.ts';
import { drawFrames } from '../frames-drawing.ts';
import type { Lesson, LessonActualOutcome, LessonPart } from '../lesson.ts';
import { bilingual, resultInChinese, sameInBothLanguages } from '../text.ts';

const WRITE = 'put lesson:color red';
const READ = 'get lesson:color';
const AT_LEADER = `at $first ${WRITE}`;
const AT_FOLLOWER = `at $other ${WRITE}`;
const RETRY = 'retry write at $now';

const hasFrame = ({ frames }: LessonFacts, part: string): boolean =>
  frames.some(({ text }) => text.includes(part));

const unexpected = (answer: string): LessonActualOutcome => ({
  choice: null,
  text: bilingual(
    `The client reports "${answer}", perhaps because the leader has changed. Press r to repeat this part.`,
    `客户端的结果是：${resultInChinese(answer)}。也许领导者变了。按 r 重做本节。`,
  ),
});

const LOCAL_LOOK: LessonPart = {
  title: bilingual('A call that looks local', '看似本地的调用'),
  leader: null,
  steps: [
    {
      type: 'explain',
      scene: 'log',
      text: bilingual(
        "A program writes a key with await client.put('lesson:color', 'red'). That looks like any other function call, but the work is done by the leader, which is another process. This is a remote procedure call (RPC). The function put is only a stub: it sends a request, and waits for the reply.",
        "程序用 await client.put('lesson:color', 'red') 写入一个键。这看起来和普通的函数调用一样，但实际执行它的是领导者，它是另一个进程。这就是远程过程调用（RPC）。函数 put 只是一个存根（stub）：它发出请求，然后等待答复。",
      ),
    },
    {
      type: 'ask',
      id: 'request',
      scene: 'log',
      text: bilingual(
        'What does the client send to the leader for this call?',
        '为了这次调用，客户端会向领导者发送什么？',
      ),
      choices: [
        {
          id: 'code',
          text: bilingual('The code of the function put', '函数 put 的代码'),
          because: bilingual(
            'The leader already has the code. It only needs to know which method to run.',
            '领导者那里已经有代码，它只需要知道运行哪个方法。',
          ),
        },
        {
          id: 'addresses',
          text: bilingual('The memory addresses of the arguments', '参数的内存地址'),
          because: bilingual(
            'An address means nothing in another process, so the values must be copied.',
            '内存地址在另一个进程里没有意义，所以必须把值复制过去。',
          ),
        },
        {
          id: 'text',
          text: bilingual(
            'The name of a method and the arguments, as text',
            '方法名和参数，写成文本',
          ),
          because: null,
        },
      ],
    },
    {
      type: 'do',
      scene: 'log',
      text: bilingual(
        'We make this call, and record what crosses the connection to the leader.',
        '现在发起这次调用，并记录客户端与领导者的连接上传输的内容。',
      ),
      statements: ['let first = leader', AT_LEADER],
    },
    {
      type: 'compare',
      of: 'request',
      scene: 'log',
      text: bilingual('The request and its reply', '请求和答复'),
      drawing: (facts) =>
        drawFrames(
          facts.frames,
          bilingual(
            `This is the text that has just crossed the WebSocket to ${facts.node('first')}.`,
            `这就是刚才在通往 ${facts.node('first')} 的 WebSocket 上传输的文本。`,
          ),
        ),
      outcome: (facts) => {
        const answer = facts.answer(AT_LEADER);
        if (answer === null) return null;
        if (answer !== 'OK' || !hasFrame(facts, '"method":"kv.put"')) return unexpected(answer);
        return {
          choice: 'text',
          text: bilingual(
            'The stub has serialized the call as JSON-RPC 2.0: "method" names the procedure, and "params" holds the arguments. The reply repeats the "id", so many calls can share one connection. Its "result" becomes the return value.',
            '存根把调用序列化成了 JSON-RPC 2.0：method 是过程的名字，params 是参数。答复带有相同的 id，所以许多调用可以共用一个连接。其中的 result 就是函数的返回值。',
          ),
        };
      },
    },
    {
      type: 'explain',
      scene: 'log',
      text: bilingual(
        'The nodes use RPC too. Before the leader replied, it sent the write to its followers with AppendEntries, and an election uses RequestVote. Here these requests and their replies are JSON-RPC notifications, which have no id. The view Messages shows this traffic, and m opens it at any time.',
        '节点之间也使用 RPC。领导者在答复之前，先用 AppendEntries 把这次写入发给了跟随者；选举则使用 RequestVote。在这里，这些请求和它们的答复都是 JSON-RPC 通知，不带 id。Messages 视图会显示这些消息，随时按 m 都能打开它。',
      ),
    },
  ],
};

const FOLLOWER: LessonPart = {
  title: bilingual('The same call to a follower', '把同一个调用发给跟随者'),
  leader: null,
  steps: [
    {
      type: 'ask',
      id: 'follower',
      scene: 'overview',
      text: bilingual(
        'A local function is always in the same place, but the leader can change. Suppose that the client sends the same request to a follower. It contains "forward":false, so the follower may not pass it on. What does the follower do?',
        '本地函数总在同一个地方，领导者却会变。假设客户端把同样的请求发给了跟随者。请求里有 "forward":false，所以跟随者不能转发它。跟随者会怎么做？',
      ),
      choices: [
        {
          id: 'writes',
          text: bilingual('It writes the key itself', '它自己写入这个键'),
          because: bilingual(
            'Only the leader appends new entries. Otherwise the logs would differ.',
            '只有领导者能追加新条目，否则各节点的日志就会不一致。',
          ),
        },
        {
          id: 'redirects',
          text: bilingual('It refuses, and names the leader', '它拒绝，并告知谁是领导者'),
          because: null,
        },
        {
          id: 'ignores',
          text: bilingual('It ignores the request', '它不理会这个请求'),
          because: bilingual(
            'Without a reply, the client would wait in vain, and could not know what has happened.',
            '如果没有答复，客户端只能白等，而且无从知道发生了什么。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual('We send the call to a follower.', '把这个调用发给一个跟随者。'),
      // Of three nodes, a minority is one follower.
      statements: ['let other = minority', AT_FOLLOWER],
    },
    {
      type: 'compare',
      of: 'follower',
      scene: 'overview',
      text: bilingual('The reply of the follower', '跟随者的答复'),
      drawing: (facts) =>
        drawFrames(
          facts.frames,
          bilingual(
            `The call to the follower ${facts.node('other')}, and its reply.`,
            `发给跟随者 ${facts.node('other')} 的调用，以及它的答复。`,
          ),
        ),
      outcome: (facts) => {
        const answer = facts.answer(AT_FOLLOWER);
        if (answer === null) return null;
        if (!hasFrame(facts, '"kind":"NOT_LEADER"') || hasFrame(facts, '"leader":null')) {
          return unexpected(answer);
        }
        return {
          choice: 'redirects',
          text: bilingual(
            'The reply has an "error" instead of a "result". Its outcome is "definite": nothing was written. The client library repeats such a call at the leader, so your program does not notice. Without "forward":false, the follower would call the leader itself.',
            '答复里没有 result，而是 error。其中的 outcome 是 definite，表示确定没有写入。客户端库会向领导者重发这样的调用，你的程序不会察觉。如果没有 "forward":false，跟随者会自己去调用领导者。',
          ),
        };
      },
    },
  ],
};

const LOST_REPLY: LessonPart = {
  title: bilingual('A lost reply', '丢失的答复'),
  leader: null,
  steps: [
    {
      type: 'ask',
      id: 'silence',
      scene: 'keys',
      text: bilingual(
        'A local call returns or throws. A remote call can also end in silence. The client writes green to lesson:color, while the fault lose-reply drops the reply of the leader. What does the client know when its deadline has passed?',
        '本地调用要么返回，要么抛出异常；远程调用还可能毫无回音。客户端要把键 lesson:color 写成 green，而故障 lose-reply 会让领导者的答复丢失。超时之后，客户端知道什么？',
      ),
      choices: [
        {
          id: 'failed',
          text: bilingual('It knows that the write has failed', '它知道写入失败了'),
          because: bilingual(
            'A timeout does not undo anything. Only the reply was lost.',
            '超时不会撤销任何操作。丢失的只是答复。',
          ),
        },
        {
          id: 'happened',
          text: bilingual('It knows that the write has succeeded', '它知道写入成功了'),
          because: bilingual(
            'The client cannot know whether its write succeeded. A lost reply and a lost request look the same to it.',
            '客户端无法知道写入是否成功：对它来说，答复丢失和请求丢失没有区别。',
          ),
        },
        {
          id: 'unknown',
          text: bilingual('It cannot know which is true', '它无法知道是哪一种情况'),
          because: null,
        },
      ],
    },
    {
      type: 'do',
      scene: 'keys',
      text: bilingual(
        'We inject the fault and make the call. The client waits for five seconds.',
        '注入故障，然后发起调用。客户端会等待五秒。',
      ),
      statements: [
        'let first = leader',
        'lose-reply clients $first --prefix lesson:',
        'begin write: at $first put lesson:color green',
        'finish write',
        'end lose-reply',
        READ,
      ],
    },
    {
      type: 'compare',
      of: 'silence',
      scene: 'keys',
      text: bilingual('What the client knows', '客户端知道什么'),
      drawing: (facts) =>
        drawFrames(
          facts.frames,
          bilingual('This is all that the client has seen.', '客户端看到的只有这些。'),
        ),
      outcome: (facts) => {
        const answer = facts.answer('finish write');
        const value = facts.answer(READ);
        if (answer === null || value === null) return null;
        if (answer !== FAILURE_LINES.unknown) return unexpected(answer);
        return {
          choice: 'unknown',
          text: bilingual(
            `The client reports "${answer}". Another client reads ${value}. But a lost request, or a leader that crashed before it wrote, would have caused the same silence.`,
            `客户端报告：${resultInChinese(answer)}。另一个客户端读到的是 ${value}。但是，如果丢失的是请求，或者领导者在写入之前就崩溃了，客户端同样收不到任何回音。`,
          ),
        };
      },
    },
    {
      type: 'ask',
      id: 'retry',
      scene: 'keys',
      text: bilingual(
        'Now another client writes blue. Then the first client retries its write of green, with the same "session" and "sequence" as before. What is the color afterwards?',
        '现在另一个客户端写入 blue。随后第一个客户端重试它写入 green 的请求，session 和 sequence 都与上次相同。之后这个键的值是什么？',
      ),
      choices: [
        {
          id: 'green',
          text: sameInBothLanguages('green'),
          because: bilingual(
            'To end with green, the store would have to apply one write twice, and destroy the later write.',
            '要得到 green，同一次写入就得执行两遍，还会覆盖后来的写入。',
          ),
        },
        {
          id: 'blue',
          text: sameInBothLanguages('blue'),
          because: bilingual(
            'The color stays blue only if the first attempt was applied. In this run it was not.',
            '只有第一次尝试已经生效，值才会保持 blue。这一次它没有生效。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'keys',
      text: bilingual('We write blue, and then retry the call.', '先写入 blue，再重试那次调用。'),
      statements: ['put lesson:color blue', 'let now = leader', RETRY, READ],
    },
    {
      type: 'compare',
      of: 'retry',
      scene: 'keys',
      text: bilingual('The color', '键的值'),
      drawing: (facts) =>
        drawFrames(
          facts.frames,
          bilingual(
            'Both attempts have the same session and sequence.',
            '两次尝试的 session 和 sequence 相同。',
          ),
        ),
      outcome: (facts) => {
        const answer = facts.answer(RETRY);
        const value = facts.answer(READ);
        if (answer === null || value === null) return null;
        if (answer !== 'OK') return unexpected(answer);
        return {
          choice: ['green', 'blue'].find((color) => value === `"${color}"`) ?? null,
          text: bilingual(
            `The retry got OK, and the color is ${value}. The nodes remember the result for each session and sequence, and a retry gets that result instead of being applied again. The client library retries like this by itself.`,
            `重试得到了 OK，键的值是 ${value}。节点按 session 和 sequence 记住每次写入的结果；重试只会得到这个结果，不会再执行一遍。客户端库会自动这样重试。`,
          ),
        };
      },
    },
  ],
};

export const RPC_LESSON: Lesson = {
  name: 'rpc',
  title: bilingual('Remote procedure calls', '远程过程调用（RPC）'),
  summary: bilingual(
    'How clients and nodes talk, and what a lost reply means.',
    '客户端和节点如何通信，答复丢失意味着什么。',
  ),
  remember: bilingual(
    'A remote call without a reply may have happened. Number your writes, so that a retry is applied once.',
    '没有收到答复的远程调用可能已经生效。给写入编号，重试就不会重复执行。',
  ),
  nodes: 3,
  minutes: 5,
  parts: [LOCAL_LOOK, FOLLOWER, LOST_REPLY],
};
