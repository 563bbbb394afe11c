/**
 * Which release is installed on each simulated machine. A process of the last release is today's
 * code at the first level: it says so in its handshakes, and never raises the level. The real one
 * would skip what it cannot read, so these checks make sure that it never meets anything newer.
 */
import { assert } from '../../../base/assert.ts';
import type { NodeId } from '../../../base/brand.ts';
import { type ClusterLevel, FIRST_LEVEL, NEWEST_LEVEL } from '../../../protocol/raft/level.ts';
import type { RaftMessage } from '../../../protocol/raft/messages.ts';
import { listMemberIds } from '../../../protocol/raft/quorum.ts';
import { raisedLevelOf } from '../../../store/kv/command-text.ts';
import type { FileReader } from '../../../store/node/data/file-reader.ts';
import { readMarkedLevel } from '../../../store/node/recovery/record.ts';
import type { RecoveredNodeState } from '../../../store/replica/ports.ts';
import type { Replica } from '../../../store/replica/replica.ts';
import { levelAfterEntries } from '../../../store/storage/format-marker.ts';
import { DATA_DIR } from './disk.ts';

const NEVER_MEETS = 'the last release never meets data of a newer format';

export class SimReleases {
  /** Whether a machine without a choice of its own has the last release. */
  #areOthersOld: boolean;
  readonly #isOld = new Map<NodeId, boolean>();
  readonly #haveRunNewest = new Set<NodeId>();

  constructor(beginsOld: boolean) {
    this.#areOthersOld = beginsOld;
  }

  isOld(id: NodeId): boolean {
    return this.#isOld.get(id) ?? this.#areOthersOld;
  }

  /** It takes effect at the node's next start. */
  install(id: NodeId, release: 'last' | 'newest'): void {
    this.#isOld.set(id, release === 'last');
  }

  upgradeAll(): void {
    this.#areOthersOld = false;
    this.#isOld.clear();
  }

  /**
   * Returns the level that a starting process understands. The last release refuses a folder with a
   * newer mark, and the operator then starts the newest one.
   */
  start(id: NodeId, files: FileReader): ClusterLevel {
    const runsOld = this.isOld(id) && readMarkedLevel(files, DATA_DIR) !== NEWEST_LEVEL;
    if (!runsOld) this.#haveRunNewest.add(id);
    return runsOld ? FIRST_LEVEL : NEWEST_LEVEL;
  }

  checkRecovered(id: NodeId, level: ClusterLevel, { entries, snapshot }: RecoveredNodeState): void {
    if (level === NEWEST_LEVEL) return;
    const found = levelAfterEntries(snapshot?.machine.level ?? FIRST_LEVEL, entries);
    assert(found <= level, NEVER_MEETS, () => ({ id, in: 'its folder' }));
  }

  checkReceived(level: ClusterLevel, message: RaftMessage): void {
    if (level === NEWEST_LEVEL || message.type !== 'append-request') return;
    assert(levelAfterEntries(level, message.entries) === level, NEVER_MEETS, () => message);
  }

  afterTurn(id: NodeId, level: ClusterLevel, { isLeader, log, machine, term }: Replica): void {
    assert(machine.level <= level, NEVER_MEETS, () => ({ id, in: 'its state' }));
    if (!isLeader || machine.level === NEWEST_LEVEL) return;

    const [last] = log.entries(log.lastIndex, 1);
    if (last?.term !== term || raisedLevelOf(last.data) === null) return;
    const old = listMemberIds(log.configuration).filter((each) => !this.#haveRunNewest.has(each));
    assert(old.length === 0, 'the level rises only once every member understands it', () => old);
  }
}
