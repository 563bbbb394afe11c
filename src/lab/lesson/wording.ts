/** Texts that all lessons share. */

import type { LessonPage } from './shown.ts';
import { type BilingualText, bilingual } from './text.ts';

export const LESSON_INTERFACE_TEXTS = {
  preparing: bilingual(
    'Preparing the cluster for this part.',
    '正在把集群恢复到本节开始时的状态。',
  ),
  catchingUp: bilingual(
    'Repeating the earlier steps, so that you can continue where you stopped.',
    '正在重放你做过的操作，以便从离开的地方继续。',
  ),
  notYet: bilingual(
    'This step timed out. The views may show why. Press r to repeat this part.',
    '等待的情况没有按时出现。可以到各个视图里看看原因；按 r 从头重做本节。',
  ),
  failed: bilingual('Step failed', '集群没能执行这一步'),
  repeat: bilingual('Press r to repeat this part.', '按 r 从头重做本节。'),
  unseen: bilingual(
    'The events of this run are missing, so your prediction cannot be checked. Press r to repeat this part.',
    '没有收到能说明结果的事件，这次无法与你的预测对照。按 r 重做本节。',
  ),
  other: bilingual(
    'None of the answers fits this run. Press r to repeat this part.',
    '这一次的经过与哪个选项都不一样；按 r 可以重做本节。',
  ),
  end: bilingual('the end', '结束'),
  score: (right: number, asked: number): BilingualText =>
    bilingual(`${right} of ${asked} correct.`, `${asked} 个预测中有 ${right} 个正确。`),
  allRight: (asked: number): BilingualText =>
    asked === 1
      ? bilingual('Your prediction was right.', '你的预测成真了。')
      : bilingual(`All ${asked} predictions were right.`, `${asked} 个预测全部成真。`),
  withDebugger: ({ en, zh }: BilingualText, what: string) =>
    bilingual(
      `${en} Now try it yourself, step by step: raftkv-tui debug ${what}`,
      `${zh}现在自己一步步试试：raftkv-tui debug ${what}`,
    ),
  noneAsked: bilingual('You made no predictions this time.', '这一次你没有作预测。'),
} as const;

export const LESSON_PANE_TEXTS = {
  lesson: bilingual('LESSON', '课程'),
  past: bilingual('EARLIER PAGE', '前面的一页'),
  over: bilingual(
    'The lesson has ended. Next: :lesson for the list, :lesson NAME to start one.',
    '本课结束。:lesson 列出全部，:lesson 名字 开始另一课。',
  ),
  remember: bilingual('Remember: ', '请记住：'),
  ready: bilingual('Press Enter to do it.', '按 Enter 执行。'),
  busy: bilingual('Running...', '正在进行...'),
  done: bilingual('Done. Press Enter to continue.', '已完成。按 Enter 继续。'),
} as const;

export function describeVerdict({
  verdict,
  predicted,
  language,
}: Pick<LessonPage, 'verdict' | 'predicted' | 'language'>): string | null {
  const what = predicted ?? '';
  const lines = {
    right: bilingual(`As you predicted: ${what}.`, `预测成真：${what}。`),
    close: bilingual(`Close: you predicted ${what}.`, `很接近：你的预测是 ${what}。`),
    wrong: bilingual(
      `You predicted: ${what}. That is not what happened.`,
      `你的预测：${what}。结果并非如此。`,
    ),
    other: bilingual('None of the answers fits this run.', '这一次的经过有所不同。'),
  };
  return verdict === null || verdict === 'none' ? null : lines[verdict][language];
}
