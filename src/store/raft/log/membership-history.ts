/**
 * Tracks the member configurations in the log. The newest one applies, committed or not (Raft §6).
 * The result depends only on the log.
 */
import { assert } from '../../../base/assert.ts';
import { asLogIndex, type LogIndex, type NodeId } from '../../../base/brand.ts';
import type {
  LogEntry,
  MembershipConfiguration,
  SnapshotMetadata,
} from '../../../protocol/raft/log-entry.ts';
import { validateConfiguration } from '../../../protocol/raft/membership.ts';
import { isVoter, listMemberIds } from '../../../protocol/raft/quorum.ts';
import type { VoterList } from '../member-list.ts';
import { type LogEntrySequence, PackedRow } from './packed-row.ts';

interface InForce {
  readonly from: LogIndex;
  /**
   * Index of the 'config' entry of this configuration; 0 if none is known, as for the cluster's
   * first one.
   */
  readonly since: LogIndex;
  readonly configuration: MembershipConfiguration;
}

export class MembershipHistory {
  /**
   * In log order. The first one comes from the cluster's creation or a snapshot, and is never
   * truncated.
   */
  #history: InForce[];
  #members: readonly NodeId[];

  /**
   * Begins with the configuration `initial`, which applies at index `from` and comes from the log
   * entry at `since`. Configurations in `entries` after `from` replace it; earlier ones are already
   * part of it.
   */
  constructor(
    initial: MembershipConfiguration,
    entries: LogEntrySequence,
    from: LogIndex = asLogIndex(0),
    since = asLogIndex(0),
  ) {
    this.#history = [{ from, since, configuration: initial }];
    this.#members = listMemberIds(initial);
    const changes = entries instanceof PackedRow ? entries.configurations() : entries;
    for (const entry of changes) if (entry.index > from) this.append(entry);
  }

  /**
   * Returns the member configuration that applies at `index`, for a snapshot. The index must not be
   * compacted. Addresses from node.json are omitted, since they are not part of the log.
   */
  at(index: LogIndex): Pick<SnapshotMetadata, 'configuration' | 'configuredAt'> {
    const { configuration, since } = this.#inForceAt(index);
    if (since > 0) return { configuration, configuredAt: since };
    const { learners, outgoing, voters } = configuration;
    return { configuration: { voters, outgoing, learners } };
  }

  /**
   * Whether the member configuration at `index` is certain, because the log or a snapshot contains
   * it. The one with which the node was started may name later members. It is only certain if the
   * log shows no other founders, the cluster has a leader, and this node, `led`, has a vote in it.
   */
  isProven(index: LogIndex, led: NodeId | null): boolean {
    const { configuration, from } = this.#inForceAt(index);
    if (from > 0) return true;
    if (led === null || !isVoter(configuration, led)) return false;

    const { voters } = this.committedList(index);
    return (
      voters.length === configuration.voters.length &&
      voters.every((id) => configuration.voters.includes(id))
    );
  }

  /**
   * The list of voters in the newest committed configuration, which this member sends to the
   * others.
   */
  committedList(commitIndex: LogIndex): VoterList {
    const { since, configuration } = this.#inForceAt(commitIndex);
    // The node may have been started with a later list. The first change still shows the voters
    // before it.
    const [, second] = this.#history;
    if (since > 0 || second === undefined) return { since, voters: configuration.voters };
    const { outgoing, voters } = second.configuration;
    return { since, voters: outgoing.length > 0 ? outgoing : voters };
  }

  /**
   * Replaces all known configurations with a snapshot's, after which the log restarts
   * (openraft#1808).
   */
  restore({ configuration, configuredAt = asLogIndex(0), last }: SnapshotMetadata): void {
    this.#history = [{ from: last.index, since: configuredAt, configuration }];
    this.#follow(configuration);
  }

  /** Drops member configurations older than the one that applies at `upTo`. */
  compact(upTo: LogIndex): void {
    const first = this.#history.findLastIndex(({ from }) => from <= upTo);
    if (first > 0) this.#history = this.#history.slice(first);
  }

  get current(): MembershipConfiguration {
    return this.#newest().configuration;
  }

  /**
   * Index of the 'config' log entry from which the newest configuration comes; 0 if the members
   * have never changed.
   */
  get since(): LogIndex {
    return this.#newest().since;
  }

  /**
   * All members in the newest configuration, learners included. The list object is replaced only
   * when the members change.
   */
  get members(): readonly NodeId[] {
    return this.#members;
  }

  isVoter(id: NodeId): boolean {
    return isVoter(this.current, id);
  }

  /**
   * Whether `id` had a vote in a configuration that may still apply: the newest committed one, or a
   * later one.
   */
  wasVoterSince(commitIndex: LogIndex, id: NodeId): boolean {
    const committed = this.#history.findLastIndex(({ from }) => from <= commitIndex);
    return this.#history.some(
      ({ configuration }, place) => place >= committed && isVoter(configuration, id),
    );
  }

  append(entry: LogEntry): void {
    if (entry.kind !== 'config') return;
    const configuration = decodeConfiguration(entry.data);
    // Every member reads the same text of the log entry, so all of them ignore the same invalid
    // configurations.
    if (configuration === null) return;
    this.#history.push({ from: entry.index, since: entry.index, configuration });
    this.#follow(configuration);
  }

  /** Drops the member configurations from index `from` on, since the log has lost these entries. */
  truncate(from: LogIndex): void {
    while (this.#history.length > 1 && this.#newest().from >= from) this.#history.pop();
    this.#follow(this.current);
  }

  /**
   * Keeps the list object if the members are equal, so that changes can be detected by identity.
   */
  #follow(configuration: MembershipConfiguration): void {
    const members = listMemberIds(configuration);
    if (members.join() !== this.#members.join()) this.#members = members;
  }

  #inForceAt(index: LogIndex): InForce {
    return this.#history.findLast(({ from }) => from <= index) ?? this.#newest();
  }

  #newest(): InForce {
    const newest = this.#history[this.#history.length - 1];
    assert(newest !== undefined, 'there is always a configuration in force');
    return newest;
  }
}

/**
 * Parses the data of a 'config' log entry; null if it is not a valid configuration. Never throws.
 */
export function decodeConfiguration(text: string): MembershipConfiguration | null {
  try {
    return validateConfiguration(JSON.parse(text));
  } catch {
    return null;
  }
}

/** Release 0.1.0 reads the first three fields and ignores the others. */
export function encodeConfiguration({
  voters,
  outgoing,
  learners,
  joining,
  addresses,
  removed,
}: MembershipConfiguration): string {
  return JSON.stringify({ voters, outgoing, learners, joining, addresses, removed });
}
