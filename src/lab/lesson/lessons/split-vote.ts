import type { ElectionCandidateVotes, LessonFacts } from '../facts.ts';
import type { Lesson, LessonPart } from '../lesson.ts';
import {
  type BilingualText,
  bilingual,
  formatBilingualNameList,
  joinBilingualTexts,
  resultInChinese,
} from '../text.ts';

const BEGUN = 'isolate n1';

/**
 * Returns the candidates of the first term in which several nodes stood for election; empty if
 * there is no such term.
 */
function rivals(facts: LessonFacts): readonly ElectionCandidateVotes[] {
  const all = facts.candidacies(BEGUN);
  const term = all.find((each) =>
    all.some((other) => other.term === each.term && other.node !== each.node),
  )?.term;
  return all.filter((each) => each.term === term);
}

const isCounted = ({ voters, refusers }: ElectionCandidateVotes): boolean =>
  voters.length + refusers.length >= 3;

function tallyOf(candidates: readonly ElectionCandidateVotes[]): BilingualText {
  const lines = candidates.map(({ node, voters }) => {
    const who = formatBilingualNameList(voters);
    return bilingual(
      `${node} got ${voters.length} of 4 votes (${who.en}).`,
      `${node} 得到 4 票中的 ${voters.length} 票（${who.zh}）。`,
    );
  });
  return joinBilingualTexts(...lines);
}

const SPLIT: LessonPart = {
  title: bilingual('Three candidates at once', '三个候选人同时参选'),
  leader: 'n1',
  steps: [
    {
      type: 'explain',
      scene: 'overview',
      text: bilingual(
        'This cluster has four nodes, so a majority is three. We will cut off the leader n1, and make n2, n3 and n4 start an election at the same moment. Messages between them will take 200 ms, so each becomes a candidate before it hears from the others.',
        '这次是四个节点，四个的多数派是三个。领导者 n1 将会失联，然后让 n2、n3、n4 在同一时刻参选。为了确保它们来不及听到彼此，三者之间的消息要走 200 毫秒。',
      ),
    },
    {
      type: 'ask',
      id: 'who',
      scene: 'links',
      text: bilingual(
        'Each of the three votes for itself and asks the other two. Which one wins this term?',
        '三个节点各投自己一票，再请求另外两个投票。谁会赢得这个任期？',
      ),
      choices: [
        {
          id: 'first',
          text: bilingual('n2, because it starts first', 'n2：它最先开始'),
          because: bilingual(
            'n2 is only a few milliseconds ahead. When its requests arrive, the others have voted for themselves, and a node votes only once in a term.',
            'n2 只早了几毫秒。它的请求到达时，另外两个已经把本任期的票投给自己，而谁也不能投两次。',
          ),
        },
        {
          id: 'draw',
          text: bilingual('The one whose request arrives first', '请求最先到达的那个'),
          because: bilingual(
            'A request can only win a vote that is still free, and all three nodes have already voted for themselves.',
            '快还不够：请求只能争取尚未投出的票，而这三票都已经投给了自己。',
          ),
        },
        {
          id: 'nobody',
          text: bilingual('None: this term has no leader', '没有人：这个任期没有领导者'),
          because: bilingual(
            'The vote usually splits. In this run one node was so far ahead that the others voted for it.',
            '选票通常会被瓜分。这一次其中一个早了太多，另外两个把票投给了它。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'events',
      text: bilingual(
        'We slow the links down, cut off n1, and start three elections at once.',
        '设置慢链路，隔离 n1，然后让三个节点参选。',
      ),
      statements: [
        'link n2 n3 --delay 200ms --both',
        'link n2 n4 --delay 200ms --both',
        'link n3 n4 --delay 200ms --both',
        'isolate n1',
        'elect n2',
        'elect n3',
        'elect n4',
      ],
    },
    {
      type: 'observe',
      scene: 'events',
      text: bilingual(
        'Waiting for the votes. A request and its answer take 400 ms.',
        '投票正在路上，拒绝的答复要 400 毫秒才能返回。',
      ),
      until: (facts) => {
        const candidates = rivals(facts);
        return (
          facts.leaderAfter(BEGUN) !== null ||
          (candidates.length > 1 && candidates.every(isCounted))
        );
      },
    },
    {
      type: 'compare',
      of: 'who',
      scene: 'events',
      text: bilingual('The votes', '计票结果'),
      outcome: (facts) => {
        const candidates = rivals(facts);
        const led = facts.leaderAfter(BEGUN);
        if (candidates.length < 2) return led === null ? null : singleCandidate(led.node, led.term);

        const term = candidates[0]?.term ?? 0;
        const won = led?.term === term ? led.node : null;

        // Whether a leader of a later term proves that this term has no leader. Counting the votes
        // may not prove it: a candidate that has started a new term does not count late refusals.
        const isOver = led !== null && led.term > term;
        if (won === null && !isOver && !candidates.every(isCounted)) return null;

        const tally = tallyOf(candidates);
        if (won !== null) {
          const text = joinBilingualTexts(
            bilingual(`Term ${term}:`, `任期 ${term}：`),
            tally,
            bilingual(`${won} won after all.`, `${won} 还是赢了。`),
          );
          return { choice: won === 'n2' ? 'first' : null, text };
        }

        return {
          choice: 'nobody',
          text: joinBilingualTexts(
            bilingual(`Term ${term}:`, `任期 ${term}：`),
            tally,
            bilingual(
              'Three were needed. A node votes only once in a term, so this term will never have a leader. This is a split vote.',
              '当选需要三票。每个节点在一个任期里只能投一次票，所以这个任期永远不会有领导者，这就是选票瓜分（split vote）。',
            ),
          ),
        };
      },
    },
    {
      type: 'ask',
      id: 'end',
      scene: 'events',
      text: bilingual(
        'There is no leader. How does the cluster get one?',
        '没有领导者，怎样才能打破僵局？',
      ),
      choices: [
        {
          id: 'back',
          text: bilingual('n1 has to come back', 'n1 必须回来'),
          because: bilingual(
            'n2, n3 and n4 are a majority of four, so they do not need n1.',
            'n2、n3、n4 就是四个中的多数派，不需要别人。',
          ),
        },
        {
          id: 'lowest',
          text: bilingual(
            'The candidate with the lowest name wins the tie',
            '按规则，名字最小的节点',
          ),
          because: bilingual(
            'To break a tie by name, every node would have to know all candidates. On a slow network it cannot.',
            '按名字决胜，要求每个节点都知道还有谁参选，而慢网络恰恰掩盖了这一点。',
          ),
        },
        {
          id: 'chance',
          text: bilingual('They try again after random timeouts', '各自随机超时后再试一次'),
          because: bilingual(
            'Random timeouts usually break the tie. In this run they took longer than we waited.',
            '随机超时通常能打破僵局。这一次用的时间比我们等的更长。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'events',
      text: bilingual(
        'We make the links fast again. n1 stays cut off.',
        '恢复三者之间的链路速度；n1 继续失联。',
      ),
      statements: ['end link n2 n3', 'end link n2 n4', 'end link n3 n4'],
    },
    {
      type: 'observe',
      scene: 'events',
      text: bilingual(
        'Waiting for a leader. Each node tries again after its own random timeout.',
        '各个节点随机等待一段时间后再试。',
      ),
      until: ['a leader in n2,n3,n4'],
    },
    {
      type: 'compare',
      of: 'end',
      scene: 'events',
      text: bilingual('How it ended', '结局'),
      outcome: (facts) => {
        const led = facts.leaderAfter(BEGUN);
        const ms = facts.untilLeader(BEGUN);
        if (led === null || ms === null) return null;

        const terms = new Set(
          facts
            .candidacies(BEGUN)
            .filter(({ at }) => at <= led.at)
            .map(({ term }) => term),
        ).size;

        return {
          choice: 'chance',
          text: bilingual(
            `${led.node} won term ${led.term}, ${ms} ms after n1 was cut off. It took ${terms === 1 ? 'one term' : `${terms} terms`}. After a failed election each node draws a new timeout between 500 and 1,000 ms, so a second collision is unlikely. A split vote costs about one timeout, and no data.`,
            `n1 失联 ${ms} 毫秒后，${led.node} 成为任期 ${led.term} 的领导者；共尝试了 ${terms} 个任期，最后一个成功。每次失败后，各节点都在 500 到 1000 毫秒之间重新抽取超时。撞上一次的节点很难再次抽到相近的值，所以瓜分选票大约只损失一个超时，绝不影响安全性。`,
          ),
        };
      },
    },
  ],
};

/**
 * Describes a term whose votes were not split, because the other nodes were too late to become
 * candidates.
 */
function singleCandidate(
  node: string,
  term: number,
): { readonly choice: string | null; readonly text: BilingualText } {
  return {
    choice: node === 'n2' ? 'first' : null,
    text: joinBilingualTexts(
      bilingual(
        `Only ${node} ran in term ${term}, and it won.`,
        `任期 ${term} 只有 ${node} 参选并当选，`,
      ),
      bilingual(
        'The machine was busy, so the others started too late. Press r to try again.',
        '因为机器太忙，其他的来得太晚。按 r 可以重做。',
      ),
    ),
  };
}

const ODD: LessonPart = {
  title: bilingual('Why odd numbers', '为什么用奇数个节点'),
  leader: 'n1',
  steps: [
    {
      type: 'ask',
      id: 'four',
      scene: 'overview',
      text: bilingual(
        'A cluster of three survives the failure of one node. How many failures does a cluster of four survive?',
        '三个节点允许一个故障。四个节点呢：最多可以有几个故障而仍能写入？',
      ),
      choices: [
        {
          id: 'one',
          text: bilingual('One, as with three', '一个，和三个节点一样'),
          because: bilingual(
            'Four nodes normally survive one failure. In this run something else went wrong.',
            '四个节点通常能承受一个故障；这一次受到了别的干扰。',
          ),
        },
        {
          id: 'two',
          text: bilingual('Two, since half of the nodes are left', '两个：还剩一半'),
          because: bilingual(
            'Half is not a majority. The other two might still be running behind a broken link, and decide something else.',
            '一半不是多数派：另外两个也许只是被断开的网线隔开，仍在运行，并作出不同的决定。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        'We kill n4 and write x=1. Then we kill n3 too and try to write x=2, for up to five seconds.',
        '先杀掉 n4 并写入 x=1；再杀掉 n3 并尝试写入 x=2，最多等五秒。',
      ),
      statements: ['kill n4', 'put lesson:x 1', 'kill n3', 'put lesson:x 2'],
    },
    {
      type: 'compare',
      of: 'four',
      scene: 'overview',
      text: bilingual('The two writes', '两次写入的结果'),
      outcome: (facts) => {
        const one = facts.answer('put lesson:x 1');
        const two = facts.answer('put lesson:x 2');
        if (one === null || two === null) return null;
        const firstWrite = one === 'OK' ? 'one' : null;
        return {
          choice: two === 'OK' ? 'two' : firstWrite,
          text: bilingual(
            `With n4 down, the answer to x=1 was "${one}". With n3 down too, the answer to x=2 was "${two}". Four nodes survive one failure, just like three, and cost more. Five survive two. That is why clusters usually have an odd number of nodes.`,
            `n4 故障时，x=1 的答复：${resultInChinese(one)}。n3 也故障时，x=2 的答复：${resultInChinese(two)}。四个节点和三个一样只能承受一个故障，成本却更高；五个可以承受两个。所以集群通常使用奇数个节点。`,
          ),
        };
      },
    },
  ],
};

export const SPLIT_VOTE_LESSON: Lesson = {
  name: 'split-vote',
  title: bilingual('Split vote', '选票瓜分'),
  summary: bilingual('Why a tie costs time, but never data.', '为什么平票只费时间，不会丢数据。'),
  remember: bilingual(
    'A split vote only costs another election. A term never has two leaders.',
    '选票瓜分只会多一次选举，不会损害安全：一个任期最多只有一个领导者。',
  ),
  nodes: 4,
  debug: 'try-split-vote',
  minutes: 6,
  parts: [SPLIT, ODD],
};
