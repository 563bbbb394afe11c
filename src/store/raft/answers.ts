/**
 * What a node that has lost log entries can conclude from the answers to its hellos.
 * docs/decisions/0005-repair.md proves each conclusion, and test/model/empty-disk.pml checks them
 * together with joint consensus.
 */
import type { NodeId } from '../../base/brand.ts';
import type { LogEntryId, MembershipConfiguration } from '../../protocol/raft/log-entry.ts';
import type { MemberHello } from '../../protocol/raft/messages.ts';
import { containsVoterMajority, isVoter, listMemberIds } from '../../protocol/raft/quorum.ts';
import { isLogAtLeastAsUpToDate } from './log/log.ts';

export const lastEntryOf = ({ lastIndex, lastTerm }: MemberHello): LogEntryId => ({
  index: lastIndex,
  term: lastTerm,
});

export function sortByLog(answers: readonly MemberHello[]): readonly MemberHello[] {
  return answers.toSorted((a, b) => a.lastTerm - b.lastTerm || a.lastIndex - b.lastIndex);
}

/**
 * The configuration in the most up-to-date log; null if that log has none. An index alone does not
 * order configurations: an abandoned one of an older term may have the higher index.
 */
export function newestConfiguration(
  answers: readonly MemberHello[],
): MembershipConfiguration | null {
  return sortByLog(answers).at(-1)?.members?.configuration ?? null;
}

/**
 * Whether every majority of the voters, old and new, includes the sender of one of these answers.
 */
export function meetsEveryMajority(
  configuration: MembershipConfiguration,
  answers: readonly MemberHello[],
): boolean {
  const others = listMemberIds(configuration).filter(
    (id) => !answers.some(({ from }) => from === id),
  );
  return !containsVoterMajority(configuration, new Set(others));
}

/**
 * Former members that may still be elected, since a voter with a whole disk does not know that they
 * were removed.
 */
export function listLeaving(
  configuration: MembershipConfiguration,
  answers: readonly MemberHello[],
): readonly NodeId[] {
  const voters = answers.filter(
    ({ disk, from }) => disk === 'whole' && isVoter(configuration, from),
  );
  const { removed = [] } = configuration;
  return removed.filter((id) =>
    voters.some(({ members }) => members?.configuration.removed?.includes(id) !== true),
  );
}

/** The answers of nodes whose logs are not more up to date than one that ends in `last`. */
export function coveredBy(
  last: LogEntryId,
  answers: readonly MemberHello[],
): readonly MemberHello[] {
  return answers.filter((answer) => isLogAtLeastAsUpToDate(last, lastEntryOf(answer)));
}
