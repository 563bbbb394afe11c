/** What the function that draws an animation in a lesson can use: the cluster, the recorded events, and pauses. */
import type { ScenarioEnvironment } from '../scenario/world.ts';
import type { LessonObservations } from './facts.ts';

export interface LessonAnimationContext {
  readonly world: ScenarioEnvironment;
  readonly facts: LessonObservations;
  readonly signal: AbortSignal;
  /** Waits between two drawings of a lesson's animation. Resolves at once if the learner has asked to see its end. */
  readonly pause: (ms: number) => Promise<void>;
}
