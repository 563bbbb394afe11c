/**
 * The recorded form of check results: counters and verdicts without the fixed descriptions of the
 * invariants.
 */
import { z } from 'zod';
import {
  type Inferred,
  nonNegativeIntSchema,
  wallClockTimeSchema,
} from '../../base/field-schemas.ts';
import { lazyValue } from '../../base/once.ts';
import { renderTimelineText } from '../../check/timeline.ts';
import { CLUSTER_INVARIANTS } from '../../protocol/raft/invariant-list.ts';
import type { InvariantCheckResult, SafetyChecks } from '../safety-checks.ts';

/**
 * Minimum interval in milliseconds at which changed counters of the cluster's checks are recorded.
 */
const EVERY_MS = 1_000;
const DRAWN_CELLS = 116;
const MAX_DRAWN = 200;
const MAX_DETAIL = 4_000;

/**
 * Schema of the results of the cluster's checks in a recording. Invariants that only newer versions
 * know are ignored.
 */
export const recordedChecksSchema = lazyValue(() => {
  const detail = z.string().max(MAX_DETAIL).nullable();
  const time = wallClockTimeSchema.nullable();
  return z.object({
    promises: z
      .array(
        z.object({
          id: z.string().max(64),
          state: z.enum(['holds', 'broken', 'not-yet']),
          checked: nonNegativeIntSchema,
          lastAt: time,
          detail,
        }),
      )
      .max(64),
    coverage: z.object({
      from: nonNegativeIntSchema,
      to: nonNegativeIntSchema,
      behind: nonNegativeIntSchema,
      skipped: nonNegativeIntSchema,
    }),
    traffic: z.object({
      verdict: z.enum(['none', 'linearizable', 'not-linearizable', 'gave-up']),
      checked: nonNegativeIntSchema,
      waiting: nonNegativeIntSchema,
      leftOut: nonNegativeIntSchema,
      unknown: nonNegativeIntSchema,
      lastAt: time,
      detail,
      drawn: z.array(z.string().max(1_024)).max(MAX_DRAWN),
    }),
  });
});
export type RecordedChecks = Inferred<typeof recordedChecksSchema>;

/**
 * Decides which frames of a recording contain check results: all key frames, frames with a changed
 * verdict, and about once a second a frame that is written anyway.
 */
export class ChecksRecorder {
  #verdicts = '';
  #writtenAt = Number.NEGATIVE_INFINITY;

  /**
   * Null if this frame needs no results. A `key` frame always does; one that `hasChanges` is
   * written anyway.
   */
  write(
    checks: SafetyChecks | null,
    wall: number,
    { key, hasChanges }: { key: boolean; hasChanges: boolean },
  ): RecordedChecks | null {
    if (checks === null) return null;
    const verdicts = verdictsOf(checks);
    const due = hasChanges && wall - this.#writtenAt >= EVERY_MS;
    if (!key && !due && verdicts === this.#verdicts) return null;
    this.#verdicts = verdicts;
    this.#writtenAt = wall;
    return toRecorded(checks);
  }
}

function verdictsOf({ promises, traffic }: SafetyChecks): string {
  const { verdict, checked, unknown, detail: contradiction } = traffic;
  return JSON.stringify([
    promises.map(({ state, detail: broken }) => [state, broken]),
    verdict,
    checked,
    unknown,
    contradiction,
  ]);
}

function toRecorded({
  promises,
  coverage,
  traffic: { culprit, drawn, ...traffic },
}: SafetyChecks): RecordedChecks {
  const lines =
    drawn ??
    (culprit === null ? [] : renderTimelineText(culprit, { width: DRAWN_CELLS, ascii: true }));

  const cut = (text: string | null): string | null => text?.slice(0, MAX_DETAIL) ?? null;
  return {
    promises: promises.map(({ id, state, checked, lastAt, detail: broken }) => ({
      id,
      state,
      checked,
      lastAt,
      detail: cut(broken),
    })),
    coverage,
    traffic: {
      ...traffic,
      detail: cut(traffic.detail),
      drawn: lines.slice(0, MAX_DRAWN).map((line) => line.slice(0, 1_024)),
    },
  };
}

export function decodeRecordedChecks({
  promises,
  coverage,
  traffic,
}: RecordedChecks): SafetyChecks {
  const known = promises.flatMap(({ id, ...check }): readonly InvariantCheckResult[] => {
    const text = CLUSTER_INVARIANTS.find((promise) => promise.id === id);
    return text === undefined ? [] : [{ ...text, ...check }];
  });
  return { promises: known, coverage, traffic: { ...traffic, culprit: null } };
}
