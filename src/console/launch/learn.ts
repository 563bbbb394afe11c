/** `learn`: guided lessons on real nodes, in the console or as text. */

import { escapeForTerminal } from '../../base/safe.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import { canPromptUser, promptForLine } from '../../commands/terminal/ask.ts';
import { installInterruptHandler } from '../../commands/terminal/interrupt.ts';
import type { CliCommandInvocation } from '../../commands/terminal/io.ts';
import { printLinesOrJson } from '../../commands/terminal/print.ts';
import {
  findExercise,
  formatLessonList,
  formatLessonMenu,
  lessonListJson,
  suggestNextLesson,
} from '../../lab/commands/lesson-list.ts';
import { LessonProgressStore } from '../../lab/commands/lesson-progress-store.ts';
import { EXERCISES } from '../../lab/commands/scenario-files.ts';
import type { Lesson } from '../../lab/lesson/lesson.ts';
import { findLesson } from '../../lab/lesson/lessons.ts';
import { bilingual, type LessonLanguage } from '../../lab/lesson/text.ts';
import type { LiveEnvironment } from '../../lab/scenario/live-environment.ts';
import { resolveLessonLanguage } from './lesson-controller.ts';
import { hasInteractiveTerminal } from './open-console.ts';

const EXIT_INTERRUPTED = 130;

export async function runLessonCommand(invocation: CliCommandInvocation<'learn'>): Promise<number> {
  const { args } = invocation;
  const language = resolveLessonLanguage(invocation);
  const progress = new LessonProgressStore(invocation.io.env);
  if (progress.problem !== null) {
    invocation.io.err.write(
      `${escapeForTerminal(progress.problem)}\nYour place in the lessons is not saved until this is corrected.\n`,
    );
  }

  if (args[0] === 'ls') return list(invocation, progress, language);
  if (args[0] === undefined && invocation.globals.json) return list(invocation, progress, language);

  const word = args[0] ?? (await choose(invocation, progress, language));
  if (word === null) return 0;

  let exercise: string | undefined = findExercise(word);
  if (exercise === undefined) {
    const exit = await runLesson(
      invocation,
      findLesson(word, EXERCISES),
      progress,
      language,
      (name) => {
        exercise = name;
      },
    );
    if (exercise === undefined || exit !== 0) return exit;
  }

  return (await import('./debug.ts')).runDebugCommand(invocation, exercise);
}

async function list(
  { io, globals }: CliCommandInvocation<'learn'>,
  progress: LessonProgressStore,
  language: LessonLanguage,
): Promise<number> {
  await printLinesOrJson(io, globals, formatLessonList(progress, language), {
    language,
    lessons: lessonListJson(progress, language),
  });
  return 0;
}

/**
 * Lists the lessons and asks the user to choose one. Null without a terminal, or if the user chose
 * none.
 */
async function choose(
  invocation: CliCommandInvocation<'learn'>,
  progress: LessonProgressStore,
  language: LessonLanguage,
): Promise<string | null> {
  const { io, globals } = invocation;
  await printLinesOrJson(io, globals, formatLessonMenu(progress, language), null);
  if (!canPromptUser(io)) return null;
  const next = suggestNextLesson(progress);
  const question = bilingual(
    `Which one? (name or number, Enter for ${next.name}, q for none) `,
    `选哪一课？（名字或编号，Enter 选 ${next.name}，q 不选）`,
  );
  const answer = (await promptForLine(io, question[language]))?.trim();
  if (answer === undefined || answer === 'q') return null;
  return answer === '' ? next.name : answer;
}

async function runLesson(
  invocation: CliCommandInvocation<'learn'>,
  lesson: Lesson,
  progress: LessonProgressStore,
  language: LessonLanguage,
  onExercise: (name: string) => void,
): Promise<number> {
  const { io, globals, flags } = invocation;
  const isPlain = flags.plain || globals.json;
  if (!isPlain && !hasInteractiveTerminal(invocation)) {
    throw new UsageError('a lesson in the console needs a terminal', {
      next: `as text: raftkv-tui learn ${lesson.name} --plain; without questions: --json --answers LIST`,
    });
  }

  const interrupt = installInterruptHandler({ finishing: 'cleaning up after the lesson' });
  try {
    io.err.write(
      bilingual(
        `starting ${formatCountWithNoun(lesson.nodes, 'node')}\n`,
        `正在启动 ${lesson.nodes} 个节点\n`,
      )[language],
    );
    const env = await openEnvironment(invocation, lesson, interrupt.signal);
    try {
      if (isPlain) {
        const { runPlainTextLesson } = await import('../../lab/commands/learn-plain.ts');
        return await runPlainTextLesson(invocation, {
          lesson,
          env,
          progress,
          language,
          signal: interrupt.signal,
        });
      }
      const { runLessonInConsole } = await import('./learn-console.ts');
      return await runLessonInConsole(invocation, lesson, env, language, onExercise);
    } finally {
      await env.close();
    }
  } catch (error) {
    if (interrupt.signal.aborted) return EXIT_INTERRUPTED;
    throw error;
  } finally {
    interrupt.done();
  }
}

/** Starts a cluster for the lesson, or uses the existing one that --cluster names. */
async function openEnvironment(
  { io, globals }: CliCommandInvocation<'learn'>,
  lesson: Lesson,
  signal: AbortSignal,
): Promise<LiveEnvironment> {
  const { adoptClusterForScenario, startScenarioCluster } = await import(
    '../../lab/scenario/live-cluster.ts'
  );
  const shape = { nodes: lesson.nodes, snapshotEntries: null };
  if (globals.named?.cluster == null) return startScenarioCluster(shape, signal);
  const driver = await io.open(globals, { watch: true });
  const nodes = lesson.anySize === true ? null : lesson.nodes;
  return adoptClusterForScenario(driver, { ...shape, nodes }, signal);
}
