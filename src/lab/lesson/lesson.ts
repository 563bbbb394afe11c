/**
 * Defines a lesson: steps that explain, ask for a prediction, run commands on the cluster, and
 * compare the prediction with the outcome.
 */

import type { ScenarioEnvironment } from '../scenario/environment.ts';
import type { LessonFacts } from './facts.ts';
import type { LessonDrawing } from './figure.ts';
import type { LessonPrograms } from './programs.ts';
import type { BilingualText } from './text.ts';

export const LESSON_NAMES = [
  'first-election',
  'split-vote',
  'minority-write',
  'stale-read',
  'figure-8',
  'cap',
  'joint-consensus',
  'fencing-token',
  'skip-list',
  'rpc',
] as const;
export type LessonName = (typeof LESSON_NAMES)[number];

/**
 * The console's view that a lesson step describes. The console switches to it when the step begins.
 * `log` is the debugger's picture of logs and messages.
 */
export type LessonConsoleView = 'overview' | 'log' | 'links' | 'keys' | 'events' | 'faults';

export interface Lesson {
  readonly name: LessonName;
  readonly title: BilingualText;
  readonly summary: BilingualText;
  readonly remember: BilingualText;
  /**
   * The argument with which `raftkv-tui debug` shows the lesson's messages. The last page names it.
   */
  readonly debug?: string;
  readonly nodes: number;
  /**
   * Present if the lesson works on a cluster of any size; otherwise it needs exactly `nodes` nodes.
   */
  readonly anySize?: true;
  /** The lesson is about values, so its views show its keys first. */
  readonly showsKeys?: true;
  readonly minutes: number;
  readonly parts: readonly LessonPart[];
}

/**
 * A part of a lesson. The learner can repeat it from its beginning, on a cluster without faults.
 */
export interface LessonPart {
  readonly title: BilingualText;
  /** The node that must be the leader when this part of the lesson begins; null for any node. */
  readonly leader: string | null;
  /** The first view draws these programs instead of the nodes. */
  readonly programs?: LessonPrograms;
  readonly steps: readonly LessonStep[];
}

export type LessonStep =
  | LessonExplainStep
  | ChoicePredictionStep
  | NumberPredictionStep
  | LessonActionStep
  | LessonWaitStep
  | PredictionCheckStep
  | LessonAnimationStep;
interface StepOf<Type extends string> {
  readonly type: Type;
  readonly text: BilingualText;
  readonly scene?: LessonConsoleView;
  /** A still drawing below the text of the step's page. */
  readonly drawing?: (facts: LessonFacts) => LessonDrawing;
}

export type LessonExplainStep = StepOf<'explain'>;

/** `because` explains why this answer did not come true; null for one that always does. */
export interface PredictionChoice {
  readonly id: string;
  readonly text: BilingualText;
  readonly because: BilingualText | null;
}

export interface ChoicePredictionStep extends StepOf<'ask'> {
  readonly id: string;
  readonly choices:
    | readonly PredictionChoice[]
    | ((facts: LessonFacts) => readonly PredictionChoice[]);
}

export interface NumberPredictionStep extends StepOf<'guess'> {
  readonly id: string;
  readonly unit: BilingualText;
  readonly most: number;
}

/** A lesson step that executes statements of the scenario language without a pause between them. */
export interface LessonActionStep extends StepOf<'do'> {
  readonly statements: readonly string[];
}

/**
 * Waits for conditions such as `all agree`, or until a function of the recorded events returns
 * true.
 */
export interface LessonWaitStep extends StepOf<'observe'> {
  readonly until: readonly string[] | ((facts: LessonFacts) => boolean);
  /**
   * Statements that the lesson executes as soon as the awaited conditions hold, for example
   * `let first = leader`.
   */
  readonly statements?: readonly string[];
}

export interface PredictionCheckStep extends StepOf<'compare'> {
  readonly of: string;
  /**
   * Returns what has happened on the cluster, to judge the learner's prediction; null if it is not
   * known yet.
   */
  readonly outcome: (facts: LessonFacts) => LessonActualOutcome | null;
}

export interface LessonActualOutcome {
  /** Id of the predictable answer that came true; null if none of them did. */
  readonly choice: string | null;
  readonly value?: number;
  readonly text: BilingualText;
}

export interface LessonAnimationStep extends StepOf<'watch'> {
  readonly play: (play: LessonAnimationContext) => AsyncGenerator<LessonDrawing, void>;
}

export function resolveChoices(
  step: ChoicePredictionStep,
  facts: LessonFacts,
): readonly PredictionChoice[] {
  return typeof step.choices === 'function' ? step.choices(facts) : step.choices;
}

/** The context of a lesson's animation: the cluster, the recorded events, and pauses. */
export interface LessonAnimationContext {
  readonly env: ScenarioEnvironment;
  readonly facts: LessonFacts;
  readonly signal: AbortSignal;
  /**
   * Waits between two drawings of a lesson's animation. Resolves immediately if the learner has
   * asked to see its end.
   */
  readonly pause: (ms: number) => Promise<void>;
}
