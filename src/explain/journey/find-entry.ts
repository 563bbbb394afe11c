/**
 * Finds the entry of an acknowledged write in the leader's log. Of all responses, only that of a
 * put names its entry.
 */

import type { LogRow, MemberStatus } from '../../protocol/status/status.ts';
import type { EntryId } from '../log-cells.ts';
import type { FollowedEntry } from './find-journey.ts';

/** What the client knows of a write. */
export interface WriteIdentity {
  readonly entry: EntryId | null;
  /** Null for a write without a session, as with `at` and in lessons. */
  readonly request: LogRow['request'];
  readonly key: string | null;
}

/**
 * `leader` is a status from before the write, and `rows` are all entries that were appended since.
 */
export function findEntry(
  write: WriteIdentity,
  leader: MemberStatus,
  rows: readonly LogRow[],
): FollowedEntry | null {
  const found = write.entry ?? findRow(write, rows);
  if (found === undefined) return null;

  const changes = rows.flatMap(({ index, members }) =>
    members === undefined ? [] : { index, members },
  );

  return {
    index: found.index,
    term: found.term,
    leader: leader.id,
    members: changes.findLast(({ index }) => index < found.index)?.members ?? leader.configuration,
    laterMembers: changes.filter(({ index }) => index > found.index),
  };
}

function findRow({ request, key }: WriteIdentity, rows: readonly LogRow[]): LogRow | undefined {
  if (request !== null) return rows.find((row) => hasRequest(row, request));
  const candidates = rows.filter((row) => mayBeSessionlessWrite(row, key));
  return candidates.length === 1 ? candidates[0] : undefined;
}

function hasRequest(
  { request, sequences }: LogRow,
  wanted: NonNullable<LogRow['request']>,
): boolean {
  return (
    request?.session === wanted.session &&
    (sequences ?? [request.sequence]).includes(wanted.sequence)
  );
}

function mayBeSessionlessWrite(
  { kind, request, commands, sequences }: LogRow,
  key: string | null,
): boolean {
  if (kind !== 'command' || request !== null) return false;
  // The row of a large batch lists only its first commands.
  if (commands === undefined || commands.length < (sequences?.length ?? 0)) return true;
  return commands.some(
    (command) =>
      command.type !== 'open-session' &&
      (key === null || command.isCut === true || command.key === key),
  );
}
