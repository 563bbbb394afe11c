/**
 * Healing and the use of keys wait for the faults that were asked for before them, because a fault
 * is drawn before the nodes have it. The effect runner passes each command to `run`. A fault can
 * wait for seconds for the cluster's lock, so the user is told of a longer wait, and can end it.
 */

import type { ClusterAction } from '../../cluster/actions.ts';
import { isLastingFaultAction } from '../../cluster/faults/cluster-faults.ts';
import { formatFaultLabel } from '../../cluster/faults/fault-label.ts';
import type { Timers } from '../state/pane.ts';
import type { CommandStage } from '../state/state.ts';

export interface OrderedWork<Result> {
  readonly action: ClusterAction | null;
  readonly usesKeys: boolean;
  run(): Promise<Result>;
  onStage(stage: CommandStage | null): void;
  /** If the signal aborts during the wait, the work does not run, and has this result. */
  readonly stop?: { readonly signal: AbortSignal; readonly result: Result };
}

/** A shorter wait is usual, and a notice of it would only flicker. */
const QUIET_WAIT_MS = 500;

export class FaultOrder {
  readonly #clock: Timers;
  /** The label of each fault that has not reached the nodes yet, by its result. */
  readonly #injecting = new Map<Promise<unknown>, string>();
  /** Settles when it is known whether the newest typed fault needs a confirmation. */
  #lastFaultQuestion: Promise<unknown> = Promise.resolve();

  constructor(clock: Timers) {
    this.#clock = clock;
  }

  /**
   * A typed fault reaches `run` only once its question is known, and a read has none to prepare.
   * So the question of a command is held back until those of all earlier faults are known.
   */
  orderQuestion<Question>(
    action: ClusterAction | null,
    question: Promise<Question>,
  ): Promise<Question> {
    const ordered = Promise.all([question, this.#lastFaultQuestion]).then(([own]) => own);
    if (action !== null && isLastingFaultAction(action)) this.#lastFaultQuestion = ordered;
    return ordered;
  }

  async run<Result>(work: OrderedWork<Result>): Promise<Result> {
    const { action, usesKeys, stop } = work;
    const followsFaults = usesKeys || action?.type === 'heal' || action?.type === 'undo';
    if (followsFaults && this.#injecting.size > 0) {
      await this.#awaitFaults(work);
      if (stop?.signal.aborted) return stop.result;
    }

    const result = work.run();
    if (action === null || !isLastingFaultAction(action)) return result;
    this.#injecting.set(result, formatFaultLabel(action));
    work.onStage({ type: 'injecting' });
    return result.finally(() => this.#injecting.delete(result));
  }

  async #awaitFaults({ onStage, stop }: OrderedWork<unknown>): Promise<void> {
    const faults = [...this.#injecting.values()];
    let isReported = false;
    const cancelReport = this.#clock.after(QUIET_WAIT_MS, () => {
      isReported = true;
      onStage({ type: 'waiting', faults });
    });

    const ended = Promise.withResolvers<unknown>();
    stop?.signal.addEventListener('abort', ended.resolve);
    void Promise.allSettled(this.#injecting.keys()).then(ended.resolve);
    await ended.promise;

    stop?.signal.removeEventListener('abort', ended.resolve);
    cancelReport();
    if (isReported) onStage(null);
  }
}
