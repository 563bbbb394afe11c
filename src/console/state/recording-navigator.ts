/** Moves the console through a recording of the cluster: by event, by election or by time. */

import { clamp } from '../../base/numbers.ts';
import type { ClusterEvent, ClusterStatus, SafetyChecks } from '../../ops/cluster/driver.ts';
import type { ClusterRecording, RecordedClusterEvent } from '../../ops/cluster/recording/recording.ts';
import { isHealEvent, isRaftEventOfType } from '../../ops/explain/explanation-context.ts';
import { withoutDuplicateFaults } from './event-runs.ts';

export type TimeStep = 'here' | 'event-back' | 'event-on' | 'election-back' | 'election-on' | 'time-back' | 'time-on' | 'end';

/** The recorded state of the cluster at a past moment. Times in `status` are wall-clock milliseconds, like `wall`. */
export interface Moment {
  readonly wall: number;
  readonly status: ClusterStatus;
  readonly events: readonly ClusterEvent[];
  readonly checks: SafetyChecks | null;
  readonly place: { readonly count: number; readonly of: number };
}

const SCRUB_MS = 1_000;

export class RecordingNavigator {
  readonly #recording: ClusterRecording;
  /** Displayed position in the recording; null in the present. `seq`: the selected event at that time; null between events. */
  #at: { readonly time: number; readonly seq: number | null } | null = null;

  constructor(recording: ClusterRecording) {
    this.#recording = recording;
  }

  return(): void {
    this.#at = null;
  }

  /** Null while the recording is empty. */
  get begins(): number | null {
    return this.#recording.span?.from ?? null;
  }

  /** Null if there is no moment in that direction. */
  go(move: TimeStep): Moment | null {
    const recorded = this.#recording.span;
    if (recorded === null) return null;
    const events = this.#recording.events();
    // The last event may be later than the end of the recording: its time comes from a node's clock, which may be ahead of the
    // clock of this machine.
    const span = { from: recorded.from, to: Math.max(recorded.to, events.at(-1)?.event.time ?? 0) };
    const from = this.#at ?? { time: span.to, seq: null };
    const next = this.#next(move, from, events, span);
    if (next === null) return null;
    this.#at = next;
    return this.#moment(next, events);
  }

  #next(
    move: TimeStep,
    from: { readonly time: number; readonly seq: number | null },
    events: readonly RecordedClusterEvent[],
    span: { readonly from: number; readonly to: number },
  ): { readonly time: number; readonly seq: number | null } | null {
    const here = countUntil(events, from);
    const seen = ({ event }: RecordedClusterEvent): boolean => event.time >= span.from;
    const stop = (found: RecordedClusterEvent | undefined): { time: number; seq: number } | null =>
      found === undefined ? null : { time: found.event.time, seq: found.event.seq };
    switch (move) {
      case 'here':
        return from;
      case 'end':
        return { time: span.to, seq: null };
      case 'event-back':
        return stop(events.slice(0, from.seq === null ? here : here - 1).findLast(seen));
      case 'event-on':
        return stop(events.slice(here).find(seen));
      case 'election-back':
        return stop(events.slice(0, from.seq === null ? here : here - 1).findLast((each) => seen(each) && isElection(each)));
      case 'election-on':
        return stop(events.slice(here).find((each) => seen(each) && isElection(each)));
      default: {
        const time = clamp(from.time + (move === 'time-back' ? -SCRUB_MS : SCRUB_MS), span.from, span.to);
        return time === from.time ? null : { time, seq: null };
      }
    }
  }

  #moment(at: { readonly time: number; readonly seq: number | null }, events: readonly RecordedClusterEvent[]): Moment {
    const count = countUntil(events, at);
    const last = events[count - 1];
    // A selected event is shown with the cluster status that was recorded just after it.
    const frame = at.seq !== null && last !== undefined ? last.frame : this.#recording.frameAt(at.time);
    // That status may already lack a fault whose end is reported a moment later.
    const heals = events.slice(count).filter((each) => each.frame <= frame && isHealEvent(each.event));
    return {
      wall: at.time,
      status: this.#recording.statusAt(frame),
      checks: this.#recording.checksAt(frame),
      events: withoutDuplicateFaults([...events.slice(0, count), ...heals].map(({ event }) => event)),
      place: { count, of: events.length },
    };
  }
}

function countUntil(
  events: readonly RecordedClusterEvent[],
  { time, seq }: { readonly time: number; readonly seq: number | null },
): number {
  const on = seq === null ? -1 : events.findIndex(({ event }) => event.seq === seq && event.time === time);
  if (on >= 0) return on + 1;
  const after = events.findIndex(({ event }) => event.time > time);
  return after < 0 ? events.length : after;
}

function isElection({ event }: RecordedClusterEvent): boolean {
  return isRaftEventOfType(event, 'role') && event.raft.role === 'leader';
}
