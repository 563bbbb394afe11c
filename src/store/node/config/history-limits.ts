import { LIMITS } from '../../../base/limits.ts';
import { historyLimitsFor, type RevisionHistoryLimits } from '../../../protocol/keys/history.ts';
import type { NodeConfig } from './config.ts';

export function historyLimitsOf({ etcdApi, historyChanges }: NodeConfig): RevisionHistoryLimits {
  return historyLimitsFor(
    historyChanges ?? (etcdApi === undefined ? LIMITS.historyChanges : LIMITS.etcdHistoryChanges),
  );
}
