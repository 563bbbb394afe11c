/**
 * Turns a scenario into moves, so that its waits can be taken step by step. What it shows and
 * expects is left out.
 */
import { errorMessageOf } from '../../base/cluster-error.ts';
import { UsageError } from '../../base/usage-error.ts';
import { SCENARIO_TIMEOUT_MS } from '../scenario/interpreter.ts';
import { isRunOfOtherRelease } from '../scenario/run-hash.ts';
import type { ScenarioLine, ScenarioScript } from '../scenario/script.ts';
import { specOfCommand } from '../scenario/statement.ts';
import { Exercise } from './exercise.ts';
import { formatMoves } from './moves.ts';
import { Timeline } from './timeline.ts';

/** Longer than any request may take. */
const ANSWER_MS = 600_000;

/**
 * Returns a timeline at its beginning. Of an exercise, only the statements before the first goal
 * are played, and they cannot be taken back. Throws a UsageError that names the line which cannot
 * be played, but leaves such a line out of a run that another release has saved.
 */
export async function loadScenario(script: ScenarioScript): Promise<Timeline> {
  const { blocks, file, title } = script;
  const sentences = blocks.flatMap((block) => block.sentences);
  const cluster = sentences.find(({ statement }) => statement.type === 'cluster')?.text ?? '';
  const firstGoal = sentences.findIndex(
    ({ statement }) => statement.type === 'say' && statement.role === 'goal',
  );

  let timeline = await Timeline.open(cluster);
  await loadAll(timeline, script, firstGoal < 0 ? sentences : sentences.slice(0, firstGoal));
  if (firstGoal < 0) {
    await timeline.back(() => false);
  } else {
    timeline = await Timeline.open(cluster, timeline.moves);
    timeline.exercise = new Exercise(file, sentences.slice(firstGoal));
    await timeline.exercise.start(timeline.run);
  }

  timeline.title = title;
  return timeline;
}

/** The name of the exercise in which a run was saved. */
export const exerciseOf = ({ title }: ScenarioScript): string | undefined =>
  / in the exercise (\S+)\.$/.exec(title)?.[1];

/**
 * Continues an exercise where the run was saved. If the exercise now begins differently, the run
 * opens without its goals.
 */
export async function resumeExercise(
  exercise: ScenarioScript,
  saved: ScenarioScript,
): Promise<Timeline> {
  const timeline = await loadScenario(exercise);
  const setup = formatMoves(timeline.setup, new Map());
  const sentences = saved.blocks.flatMap((block) => block.sentences).slice(1);
  if (setup.some((line, i) => sentences[i]?.text !== line)) return loadScenario(saved);
  await loadAll(timeline, saved, sentences.slice(setup.length));
  return timeline;
}

async function loadAll(
  timeline: Timeline,
  script: ScenarioScript,
  sentences: readonly ScenarioLine[],
): Promise<void> {
  for (const sentence of sentences) {
    try {
      await load(timeline, sentence);
    } catch (error) {
      if (timeline.run.violation !== null) return;
      const { line, text } = sentence;
      const cause = errorMessageOf(error);
      if (!isRunOfOtherRelease(script)) throw new UsageError(`${script.file}:${line}: ${cause}`);

      timeline.unplayedSteps.push(`${script.file}:${line}: ${text}: ${cause}`);
      await timeline.act(`say Line ${line} cannot be played in this release: ${text}`);
    }
    if (timeline.run.violation !== null) return;
  }
}

async function load(timeline: Timeline, { statement, text }: ScenarioLine): Promise<unknown> {
  const finish = (name: string): Promise<boolean> =>
    timeline.until(() => timeline.run.interpreter.begun(name).outcome !== null, ANSWER_MS);
  switch (statement.type) {
    case 'cluster':
    case 'show':
    case 'expect':
    case 'hash':
      return null;
    case 'step':
      for (let i = 0; i < statement.count; i += 1) await timeline.forward();
      return null;
    case 'pass':
      return timeline.until(() => false, statement.ms);
    case 'wait':
      if (
        await timeline.until(() => timeline.run.holds(statement.condition), SCENARIO_TIMEOUT_MS)
      ) {
        return null;
      }
      throw new UsageError(`${text}: still false after ${SCENARIO_TIMEOUT_MS / 1_000} s`);
    case 'finish':
      return finish(statement.name);
    case 'command': {
      if (specOfCommand(statement)?.group === 'faults') return timeline.act(text);
      const name = requestName(timeline);
      await timeline.act(`begin ${name}: ${text}`);
      return finish(name);
    }
    default:
      return timeline.act(text);
  }
}

export const requestName = ({ run }: Timeline): string => `request-${run.step + 1}`;
