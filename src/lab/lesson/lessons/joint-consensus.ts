import { majority } from '../../../base/majority.ts';
import type { LessonFacts } from '../facts.ts';
import type { Lesson, LessonPart } from '../lesson.ts';
import { type BilingualText, bilingual, formatBilingualNameList } from '../text.ts';

/**
 * Records the old and the new voters while a joint configuration is active. Returns true once they
 * are recorded.
 */
function noteJointConfiguration(facts: LessonFacts): boolean {
  const { leader, nodes } = facts.status;
  const configuration = nodes.find(({ id }) => id === leader)?.status?.configuration;
  if (configuration !== undefined && configuration.outgoing.length > 0) {
    facts.save('old', configuration.outgoing);
    facts.save('new', configuration.voters);
  }
  return facts.saved('old').length > 0;
}

function describeBothLists(facts: LessonFacts): BilingualText {
  const before = facts.saved('old');
  const after = facts.saved('new');
  const old = formatBilingualNameList(before);
  const next = formatBilingualNameList(after);
  return bilingual(
    `For a moment two lists of voters applied: the old one (${old.en}) and the new one (${next.en}). Every election and every write needed ${majority(before.length)} nodes of the old list and ${majority(after.length)} of the new, so neither could decide alone. This is joint consensus. Once it was committed, the leader switched to the new list.`,
    `有一小段时间两份名单同时有效：${old.zh}，以及 ${next.zh}。每次选举和每次写入都需要前者中的 ${majority(before.length)} 个和后者中的 ${majority(after.length)} 个节点，所以任何一份名单都不能撇开另一份作决定。等这个联合配置写入了两边的多数派，领导者才追加只含新名单的配置。`,
  );
}

const JOINING: LessonPart = {
  title: bilingual('A node joins', '一个节点加入'),
  leader: 'n1',
  steps: [
    {
      type: 'explain',
      scene: 'overview',
      text: bilingual(
        'Suppose that we grow a cluster from three nodes to five, and each node switches to the new list as soon as it hears of it. n1 and n2 have not heard yet, so they elect a leader with two votes of three. n3, n4 and n5 elect another with three of five. That is two leaders in one term, so Raft needs a safer way.',
        '三个节点要变成五个。假设每个节点一听说新名单就立刻改用它：n1 和 n2 还没听说，它们是三个中的两个，可以选出一个领导者；n3、n4、n5 是五个中的三个，也能选出另一个。同一任期出现两个领导者。Raft 用别的办法更换成员。',
      ),
    },
    {
      type: 'ask',
      id: 'lists',
      scene: 'overview',
      text: bilingual(
        'Now a fourth node joins n1, n2 and n3. It first catches up, and then becomes a voter. During that change, which nodes must store a write?',
        '现在第四个节点加入 n1、n2、n3。它先得到日志，然后得到投票权。在加入投票权的过程中，一次写入必须存到哪些节点上？',
      ),
      choices: [
        {
          id: 'old',
          text: bilingual('Two of the old three, as before', '和以前一样，旧的三个中的两个'),
          because: bilingual(
            'If the old list were enough, nodes that already use the new list could elect a leader that lacks the write.',
            '如果只看旧名单，已经改用新名单的节点可能选出一个缺少这次写入的领导者。',
          ),
        },
        {
          id: 'new',
          text: bilingual('Three of all four', '全部四个中的三个'),
          because: bilingual(
            'Nodes that have not heard of the fourth still use the old list, so the rule must cover that list too.',
            '还没听说第四个节点的节点仍然按三个中的两个来决定，所以旧名单也必须同意。',
          ),
        },
        {
          id: 'both',
          text: bilingual(
            'A majority of the old list and a majority of the new list',
            '旧名单的多数派，加上新名单的多数派',
          ),
          because: null,
        },
      ],
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        'We slow down the links of n1, so that you can watch the change. Then we add a node.',
        '放慢 n1 的链路，让更换过程长到可以看见，然后添加一个节点。',
      ),
      statements: [
        'let old = all',
        'link n1 n2 --delay 200ms --both',
        'link n1 n3 --delay 200ms --both',
        'begin joining: member add',
      ],
    },
    {
      type: 'observe',
      scene: 'overview',
      text: bilingual(
        'Waiting for the new node to catch up and become a voter.',
        '新节点先得到日志，然后得到投票权。',
      ),
      until: noteJointConfiguration,
    },
    {
      type: 'compare',
      of: 'lists',
      scene: 'overview',
      text: bilingual('Two lists at once', '同时有效的两份名单'),
      outcome: (facts) =>
        facts.saved('old').length === 0 ? null : { choice: 'both', text: describeBothLists(facts) },
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        'We make the links fast again, and transfer leadership to the new node.',
        '恢复链路速度，并让新节点成为领导者。',
      ),
      statements: [
        'end link n1 n2',
        'end link n1 n3',
        'finish joining',
        'let new = !$old',
        'let $new lead',
      ],
    },
    {
      type: 'ask',
      id: 'leaving',
      scene: 'overview',
      text: bilingual(
        'The new node is the leader, and now we remove it. How long will the cluster be without a leader?',
        '新节点现在是领导者。接下来把它移除。集群会有多久没有领导者？',
      ),
      choices: [
        {
          id: 'timeout',
          text: bilingual('For an election timeout: 500 ms or more', '一个选举超时：至少 500 毫秒'),
          because: bilingual(
            'Followers wait for a timeout only if a leader falls silent. A leader that is removed knows it in advance, and can hand over.',
            '领导者失联时，跟随者才要等这么久。而被移除的领导者事先就知道，可以移交领导权。',
          ),
        },
        {
          id: 'handover',
          text: bilingual(
            'Hardly at all, because it hands over first',
            '几乎没有：它离开之前先移交领导权',
          ),
          because: bilingual(
            'A removed leader usually hands over. In this run no node took over at once, so an election timeout passed.',
            '被移除的领导者通常会先移交。这一次没有节点立刻接手，只好等到选举超时。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'events',
      text: bilingual('We remove the leader.', '移除领导者。'),
      statements: ['member remove $new'],
    },
    {
      type: 'observe',
      scene: 'events',
      text: bilingual(
        'Waiting for one of the other three to take over.',
        '剩下的三个节点由另一个节点领导。',
      ),
      until: ['a leader in $old'],
    },
    {
      type: 'compare',
      of: 'leaving',
      scene: 'events',
      text: bilingual('How the leader left', '领导者怎样离开'),
      outcome: (facts) => {
        const led = facts.leaderAfter('member remove');
        const ms = facts.untilLeader('member remove');
        if (led === null || ms === null) return null;
        return {
          choice: ms < ELECTION_MS ? 'handover' : 'timeout',
          text: bilingual(
            `${led.node} won term ${led.term}, ${ms} ms after we asked for the removal. The old leader first committed the joint configuration. Then it told the most up-to-date voter to start an election at once. The new leader appended the final list.`,
            `命令开始 ${ms} 毫秒后，${led.node} 成为任期 ${led.term} 的领导者。旧领导者先提交联合配置，再让日志最完整的投票者立刻参选，由它追加不含旧领导者的名单。`,
          ),
        };
      },
    },
  ],
};

/** Shortest election timeout, in milliseconds, as the lesson on membership changes states it. */
const ELECTION_MS = 500;

export const JOINT_CONSENSUS_LESSON: Lesson = {
  name: 'joint-consensus',
  title: bilingual('Changing members', '更换成员'),
  summary: bilingual(
    'How nodes join and leave without a second leader.',
    '节点如何加入和离开，而不出现两个领导者。',
  ),
  remember: bilingual(
    'While the voters change, every decision needs majorities of both the old and the new configuration.',
    '更换投票者期间，每个决定都需要旧名单和新名单各自的多数派。',
  ),
  nodes: 3,
  minutes: 5,
  parts: [JOINING],
};
