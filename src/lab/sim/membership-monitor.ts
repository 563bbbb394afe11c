/**
 * Checks quorums and the rules of joint consensus (docs/decisions/0012-membership.md) from the logs
 * and messages of simulated nodes. A broken rule loses data only after several more faults, so the
 * rule itself is checked. Majorities are counted without quorum.ts. message-monitor.ts has found
 * each vote and acknowledgement on its disk, so these are majorities of disks.
 */
import { assert } from '../../base/assert.ts';
import { asLogIndex, type NodeId } from '../../base/brand.ts';
import type {
  LogEntry,
  LogEntryId,
  MembershipConfiguration,
} from '../../protocol/raft/log-entry.ts';
import type { RaftMessage } from '../../protocol/raft/messages.ts';
import type { RaftStatus } from '../../protocol/raft/status.ts';
import type { Replica } from '../../store/replica/replica.ts';
import { MemberRefusalMonitor } from './member-refusal-monitor.ts';

export interface ConfigEntry extends LogEntryId {
  readonly configuration: MembershipConfiguration;
}

const ROLES = ['voters', 'outgoing', 'learners'] as const;

type Log = Pick<Replica, 'entries'>;

interface TermRecord {
  /** Last index of this term that was searched for configurations. */
  readIndex: number;
  readonly acknowledged: Map<NodeId, number>;
  readonly votes: Set<string>;
  /** Status of the term's leader after its previous turn. */
  leader: RaftStatus | null;
}

export class MembershipMonitor {
  readonly refusals: MemberRefusalMonitor;
  readonly #isCommitted: (id: LogEntryId) => boolean;
  readonly #terms: TermRecord[] = [];
  /** The configurations of all logs, in the order in which leaders appended them. */
  readonly #entries: ConfigEntry[] = [];
  readonly #held = new Map<NodeId, readonly ConfigEntry[]>();

  constructor(isCommitted: (id: LogEntryId) => boolean) {
    this.#isCommitted = isCommitted;
    this.refusals = new MemberRefusalMonitor(isCommitted);
  }

  /** The configurations in a node's snapshot and log after its last turn, oldest first. */
  heldBy(id: NodeId): readonly ConfigEntry[] {
    return this.#held.get(id) ?? [];
  }

  /** The newest committed configuration; null before the first change. */
  get committed(): ConfigEntry | null {
    return this.#entries.findLast(this.#isCommitted) ?? null;
  }

  sent(message: RaftMessage): void {
    const { from, term, to } = message;
    if (message.type === 'vote-reply' && message.granted && !message.preVote) {
      this.#recordOf(term).votes.add(`${from}>${to}`);
    }
    if (message.type !== 'append-reply' || message.matched === null) return;
    const { acknowledged } = this.#recordOf(term);
    acknowledged.set(from, Math.max(acknowledged.get(from) ?? 0, message.matched));
  }

  observe(status: RaftStatus, log: Log): void {
    if (status.role === 'leader') {
      this.#checkRemoved(status);
      this.#checkQuorums(status);
    }

    for (const entry of this.#newEntries(status, log)) {
      if (entry.kind === 'config') this.#onAppend(entry, status, log);
    }

    if (this.#entries.length === 0) return;
    const { id, configuration } = status;
    const held = this.#find(status, log);
    this.#held.set(id, held);
    const newest = held.at(-1);
    const isNewest =
      newest === undefined ||
      ROLES.every((role) => isSameList(newest.configuration[role], configuration[role]));

    assert(isNewest, 'a node uses the newest configuration in its log', () => ({
      id,
      configuration,
      newest,
    }));
  }

  #checkRemoved({ id, lastIndex, term }: RaftStatus): void {
    const before = this.#recordOf(term).leader;
    const newest = this.heldBy(id).at(-1);
    if (
      before === null ||
      newest?.term !== term ||
      newest.index > before.commitIndex ||
      lastIndex === before.lastIndex
    ) {
      return;
    }

    assert(
      membersOf(newest.configuration).includes(id),
      'a leader steps down when its removal is committed',
      () => ({
        id,
        newest,
      }),
    );
  }

  #checkQuorums(status: RaftStatus): void {
    const { id, term, commitIndex, durableIndex } = status;
    const record = this.#recordOf(term);
    const before = record.leader;
    record.leader = status;

    // In a turn, a leader counts acknowledgements before it appends a configuration.
    const { configuration } = before ?? status;
    const detail = (): unknown => ({ id, term, commitIndex, configuration });
    const majority = `a majority of the ${configuration.outgoing.length === 0 ? '' : 'old and of the new '}voters`;
    if (before === null) {
      const hasVoted = (voter: NodeId): boolean =>
        voter === id || record.votes.has(`${voter}>${id}`);
      assert(hasQuorum(configuration, hasVoted), `${majority} elects a leader`, detail);
    } else if (commitIndex > before.commitIndex) {
      const hasStored = (voter: NodeId): boolean =>
        (voter === id ? durableIndex : (record.acknowledged.get(voter) ?? 0)) >= commitIndex;
      assert(hasQuorum(configuration, hasStored), `${majority} commits an entry`, detail);
      assert(
        this.#isCommitted({ index: commitIndex, term }),
        'a leader commits only with an entry of its own term',
        detail,
      );
    }
  }

  /** Entries that no node had before, so this one has appended them as leader. */
  #newEntries({ compactedIndex, lastIndex, lastTerm }: RaftStatus, log: Log): readonly LogEntry[] {
    const record = this.#recordOf(lastTerm);
    const entries: LogEntry[] = [];
    for (
      let index: number = lastIndex;
      index > Math.max(record.readIndex, compactedIndex);
      index -= 1
    ) {
      const [entry] = log.entries(asLogIndex(index), 1);
      if (entry?.term !== lastTerm) break;
      entries.unshift(entry);
    }

    record.readIndex = Math.max(record.readIndex, lastIndex);
    return entries;
  }

  #onAppend({ data, index, term }: LogEntry, status: RaftStatus, log: Log): void {
    const { id, commitIndex } = status;
    const configuration: MembershipConfiguration = JSON.parse(data);
    const held = this.#find(status, log);
    const previous = held.at(-1);
    this.#entries.push({ index, term, configuration });
    this.refusals.appended({ index, term }, configuration);
    const detail = (): unknown => ({ id, index, term, commitIndex, configuration, previous });
    assert(
      this.#isCommitted({ index: commitIndex, term }),
      'a leader commits in its own term before it changes the members',
      detail,
    );

    if (previous === undefined) return;
    const { outgoing, voters } = previous.configuration;

    // Voters change only on entering a joint configuration, which keeps the former ones as its
    // other half.
    const oldVoters =
      outgoing.length === 0 && configuration.outgoing.length > 0
        ? configuration.outgoing
        : configuration.voters;

    assert(
      previous.index <= commitIndex && isSameList(oldVoters, voters),
      'members change one step at a time',
      detail,
    );

    const added = membersOf(configuration).filter(
      (member) => !membersOf(previous.configuration).includes(member),
    );

    const isReused = held.some((entry) =>
      membersOf(entry.configuration).some((member) => added.includes(member)),
    );

    assert(!isReused, 'the name of a former member is not used again', detail);
  }

  #find({ compactedIndex, lastIndex }: RaftStatus, log: Log): readonly ConfigEntry[] {
    return this.#entries.filter((entry) => {
      if (entry.index <= compactedIndex) return this.#isCommitted(entry);
      return entry.index <= lastIndex && log.entries(entry.index, 1)[0]?.term === entry.term;
    });
  }

  #recordOf(term: number): TermRecord {
    this.#terms[term] ??= { readIndex: 0, acknowledged: new Map(), votes: new Set(), leader: null };
    return this.#terms[term];
  }
}

function hasQuorum(
  { outgoing, voters }: MembershipConfiguration,
  agrees: (voter: NodeId) => boolean,
): boolean {
  return [voters, outgoing].every(
    (half) => half.length === 0 || 2 * half.filter(agrees).length > half.length,
  );
}

const membersOf = ({ learners, outgoing, voters }: MembershipConfiguration): readonly NodeId[] => [
  ...voters,
  ...outgoing,
  ...learners,
];

const isSameList = (a: readonly NodeId[], b: readonly NodeId[]): boolean =>
  a.length === b.length && a.every((id, i) => id === b[i]);
