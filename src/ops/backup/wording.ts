/** The lines that `recover` and `restore` print both with and without --live. */
import { formatByteSize } from '../../base/text/byte-size.ts';
import { formatCountWithNoun, joinWithConjunction } from '../../base/text/wording.ts';
import type { LogEntryId } from '../../store/raft/stored-state.ts';
import type { BackupDescription } from '../../store/storage/snapshots/backup-format.ts';
import type { RecoveryResult } from '../cluster/recovery/recover-cluster.ts';
import type { SurvivingNodeData } from '../cluster/recovery/survivors.ts';

export function describeDisk({
  id,
  last,
  state,
  problem,
}: Omit<SurvivingNodeData, 'state'> & { readonly state: string }): string {
  const has = last === null || state === 'empty' ? '' : `, has everything up to entry ${last.index} of term ${last.term}`;
  return `${id}  ${state}${has}${problem === null ? '' : `: ${problem}`}`;
}

export function describeBestLog(id: string, { index, term }: LogEntryId, time: number | null): string {
  const written = time === null ? '' : `, written at ${new Date(time).toISOString()}`;
  return `${id} has the most data: up to entry ${index} of term ${term}${written}.`;
}

export const describeLoss = (lost: readonly string[]): string =>
  `Later entries that only ${joinWithConjunction(lost)} had are lost. Their number is unknown.`;

export const describeRecovered = ({ from, keys, revision }: Pick<RecoveryResult, 'from' | 'keys' | 'revision'>): string =>
  `recovered ${formatCountWithNoun(keys, 'key')} from ${from}; the revision is ${revision}`;

export function describeRestored(backup: BackupDescription, revision: number, cluster: string): readonly string[] {
  const what = `${formatCountWithNoun(backup.keys, 'key')} (backup taken at ${new Date(backup.time).toISOString()})`;
  return [
    `restored ${what} to ${cluster}, hash ${backup.keysHash}`,
    `  revision:  ${revision} (was ${backup.revision}), so that watches do not mix the two clusters`,
  ];
}

export function quotaNotes({ dataBytes }: BackupDescription, quotaBytes: number | undefined): readonly string[] {
  if (quotaBytes === undefined || dataBytes < quotaBytes) return [];
  const sizes = `The keys need ${formatByteSize(dataBytes)}, but the quota is ${formatByteSize(quotaBytes)}`;
  return [`${sizes}, so the cluster will refuse writes until you raise it or delete keys.`];
}

export const restoredJson = (backup: BackupDescription, revision: number): object => ({
  keys: backup.keys,
  time: new Date(backup.time).toISOString(),
  revision,
  backupRevision: backup.revision,
  hash: backup.keysHash,
  ...(backup.mayBeStale && { mayBeStale: true }),
});
