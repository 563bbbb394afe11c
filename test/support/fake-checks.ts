import { asWallClockTime } from '../../src/base/brand.ts';
import type {
  InvariantCheckResult,
  LinearizabilityStatus,
  SafetyChecks,
} from '../../src/cluster/safety-checks.ts';
import {
  CLUSTER_INVARIANTS,
  type ClusterInvariantId,
} from '../../src/protocol/raft/invariant-list.ts';
import { FAKE_NOW } from './fake-picture.ts';

/** Everything was compared and holds; `broken` names what does not. */
export function fakeChecks(
  broken: Partial<Record<ClusterInvariantId, string>> = {},
  traffic: Partial<LinearizabilityStatus> = {},
): SafetyChecks {
  const promises = CLUSTER_INVARIANTS.map((promise, at): InvariantCheckResult => {
    const detail = broken[promise.id] ?? null;
    if (promise.id === 'leader-completeness') {
      return { ...promise, state: 'not-yet', checked: 0, lastAt: null, detail: null };
    }

    const state = detail === null ? 'holds' : 'broken';
    return {
      ...promise,
      state,
      checked: 1_284 + 7 * at,
      lastAt: asWallClockTime(FAKE_NOW - 1_000 * at),
      detail,
    };
  });

  return {
    promises,
    coverage: { from: 1, to: 1_284, behind: 12, skipped: 0 },
    traffic: {
      verdict: 'linearizable',
      checked: 312,
      waiting: 4,
      leftOut: 0,
      unknown: 1,
      lastAt: asWallClockTime(FAKE_NOW),
      detail: null,
      culprit: null,
      ...traffic,
    },
  };
}

export const NO_TRAFFIC: LinearizabilityStatus = {
  verdict: 'none',
  checked: 0,
  waiting: 0,
  leftOut: 0,
  unknown: 0,
  lastAt: null,
  detail: null,
  culprit: null,
};
