import type { Clock } from '../../base/clock.ts';
import { LIMITS } from '../../base/limits.ts';
import type { RouteOptions } from '../call.ts';
import { ClientDeadline, checkDuration, type QueueProgress } from './deadline.ts';

/** Gives the calls of one client their deadlines, and knows when its queues have last moved. */
export class CallTiming implements QueueProgress {
  readonly #clock: Clock;
  readonly #defaultDeadlineMs: number | undefined;
  readonly #queues: () => readonly QueueProgress[];

  /** `defaultDeadlineMs` is undefined unless the program has set it. */
  constructor(
    clock: Clock,
    defaultDeadlineMs?: number,
    queues: () => readonly QueueProgress[] = () => [],
  ) {
    this.#clock = clock;
    this.#defaultDeadlineMs = defaultDeadlineMs ?? undefined;
    this.#queues = queues;
  }

  get advancedAt(): number {
    return Math.max(...this.#queues().map(({ advancedAt }) => advancedAt));
  }

  get defaultMs(): number {
    return this.#defaultDeadlineMs ?? LIMITS.requestDeadlineMs;
  }

  msOf({ deadlineMs }: RouteOptions): number {
    return checkDuration('deadlineMs', deadlineMs ?? this.defaultMs);
  }

  deadlineOf(options: RouteOptions): ClientDeadline {
    if (options.stepOf !== undefined) return options.stepOf;

    const defaultSource = this.#defaultDeadlineMs === undefined ? 'built-in' : 'client';
    const source = options.deadlineMs == null ? defaultSource : 'call';
    return new ClientDeadline(this.msOf(options), options.signal ?? null, this.#clock, source);
  }
}
