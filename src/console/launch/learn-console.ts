/** Runs a lesson in the console, on a cluster that was started for it. */

import type { CliCommandInvocation } from '../../commands/terminal/io.ts';
import type { Lesson } from '../../lab/lesson/lesson.ts';
import { bilingual, type LessonLanguage } from '../../lab/lesson/text.ts';
import type { LiveEnvironment } from '../../lab/scenario/live-environment.ts';
import { ConsoleLessonController } from './lesson-controller.ts';
import { runFullScreenConsole } from './open-console.ts';
import { withoutDetach } from './own-cluster.ts';

export async function runLessonInConsole(
  invocation: CliCommandInvocation,
  lesson: Lesson,
  env: LiveEnvironment,
  language: LessonLanguage,
  onExercise: (name: string) => void,
): Promise<number> {
  const driver = withoutDetach(env.driver);
  let say: (text: string | null) => void = () => {};
  const onOver = ({ title }: Lesson, error: Error | null): void => {
    const endText = bilingual(
      `The lesson "${title.en}" has ended. Next: :lesson for the list, :lesson NAME to start one, q to quit.`,
      `「${title.zh}」结束。:lesson 名字 开始另一课，:lesson 列出全部，q 退出。`,
    );
    say(error === null ? endText[language] : error.message);
  };

  const controller = new ConsoleLessonController(invocation, driver, { onOver, onExercise });
  try {
    await controller.open(lesson.name);
    return await runFullScreenConsole(invocation, driver, {
      lessons: controller,
      createdDir: driver.status().dir,
      narration: (show) => {
        say = show;
        return () => {
          say = () => {};
        };
      },
    });
  } finally {
    await controller.leave();
  }
}
