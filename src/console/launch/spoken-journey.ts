import { formatPreciseTime } from '../../base/text/measured-time.ts';
import type { ClusterDriver, MessageFeed } from '../../cluster/driver.ts';
import { isJourney, type Journey, type NoJourney } from '../../explain/journey/journey.ts';
import { describeJourney, NO_JOURNEY_TEXTS } from '../../explain/journey/sentences.ts';
import type { ObservedCommand } from '../../shell/shell-session.ts';
import { JourneyRecorder } from '../state/journey-recorder.ts';
import type { Timers } from '../state/pane.ts';

const OFFER = 'To hear how your last write was replicated, type J and press Enter.';

/**
 * For screen readers: the sentences of the last typed write's journey. They are offered once, after
 * the first write that has one.
 */
export class SpokenJourney {
  readonly #recorder: JourneyRecorder;
  readonly #feed: MessageFeed | undefined;
  readonly #say: (text: string) => void;
  #found: Journey | NoJourney;
  #wasOffered = false;
  /** The user has asked before the trace arrived. */
  #isAwaited = false;

  constructor(driver: ClusterDriver, timers: Pick<Timers, 'after'>, say: (text: string) => void) {
    this.#recorder = new JourneyRecorder(driver, timers);
    this.#feed = driver.tapMessages && driver.followMessages?.(() => {});
    this.#say = say;
    this.#found = driver.tapMessages === undefined ? 'no-trace' : 'no-write';
    if (driver.debugger !== undefined) this.#found = 'debugger';
  }

  observeCommand(): ObservedCommand {
    return this.#recorder.follow((found) => this.#take(found));
  }

  answer(): readonly string[] {
    const found = this.#found;
    this.#isAwaited = found === 'pending';
    if (!isJourney(found)) return [NO_JOURNEY_TEXTS[found]];
    const steps = describeJourney(found).map(
      (text, i, all) => `Step ${i + 1} of ${all.length}. ${text}`,
    );
    return [`The journey of entry ${found.index}:`, ...steps, ...describeTimes(found)];
  }

  stop(): void {
    this.#recorder.stop();
    this.#feed?.stop();
  }

  #take(found: Journey | NoJourney): void {
    this.#found = found;
    if (this.#isAwaited) for (const line of this.answer()) this.#say(line);
    else if (isJourney(found) && !this.#wasOffered) this.#say(OFFER);
    this.#wasOffered ||= isJourney(found);
  }
}

/** What the bars show on the screen. */
function describeTimes({ commit, legs, endMs }: Journey): readonly string[] {
  if (commit.atMs === null) return [];
  const answers = legs.map(({ node, answeredMs }) =>
    answeredMs === null
      ? `The trace ends at ${formatPreciseTime(endMs)}, before an answer from ${node}.`
      : `${node} answered after ${formatPreciseTime(answeredMs)}.`,
  );
  return [
    `The commit took ${commit.cause === 'answer' ? '' : 'at most '}${formatPreciseTime(commit.atMs)}.`,
    ...answers,
  ];
}
