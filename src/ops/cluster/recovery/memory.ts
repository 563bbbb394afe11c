/**
 * Offers the memory that a stop has saved to the planner, as one more disk. It is used whole or not
 * at all. No log may continue it, because a backup has no sessions, without which the later writes
 * would be dropped.
 */
import { createReadStream } from 'node:fs';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import type { KvMachine } from '../../../store/kv/machine.ts';
import { BackupLoader } from '../../../store/storage/snapshots/backup-format.ts';
import type { SavedMemory } from '../saving/saved-memory.ts';
import type { FolderReading } from './folder-facts.ts';
import type { SkipReason } from './join/unused-records.ts';
import { type DiskFacts, planRecovery } from './plan.ts';

export interface ChosenMemory {
  readonly copy: SavedMemory;
  readonly facts: DiskFacts;
  readonly machine: KvMachine;
}

export interface MemoryChoice {
  /** Null if a disk has as much, or if no copy can be used. */
  readonly chosen: ChosenMemory | null;
  readonly reasons: readonly SkipReason[];
}

/**
 * A folder that was replaced by an older copy looks intact, so it would count towards a majority.
 */
export function markOlderCopy(
  { folder, remains }: FolderReading,
  memory: readonly SavedMemory[],
): FolderReading {
  const isOlder = memory.some(
    ({ durableIndex, node }) => node === remains.id && durableIndex > (remains.last?.index ?? 0),
  );
  if (folder?.facts.disk !== 'whole' || !isOlder) return { folder, remains };

  return {
    folder: { ...folder, facts: { ...folder.facts, disk: 'damaged' } },
    remains: {
      ...remains,
      state: 'damaged',
      problem: 'its node had later entries when it stopped',
    },
  };
}

/** `disk` is the best of the disks and the joined logs. */
export async function chooseMemory(
  disk: DiskFacts | null,
  memory: readonly SavedMemory[],
): Promise<MemoryChoice> {
  const reasons: SkipReason[] = [];
  for (const copy of memory.toSorted((a, b) => b.applied.index - a.applied.index)) {
    const objection = disk === null ? null : findObjection(copy, disk);
    if (objection !== null) {
      reasons.push({ kind: objection, path: copy.file });
      continue;
    }

    const facts = describeAsDisk(copy, disk);
    if (disk !== null && planRecovery([disk, facts], '').best !== facts) continue;

    try {
      return { chosen: { copy, facts, machine: await load(copy) }, reasons };
    } catch (error) {
      reasons.push({ kind: 'damaged-memory', path: copy.file, error: errorMessageOf(error) });
    }
  }
  return { chosen: null, reasons };
}

function findObjection(
  { applied, life, savedAt }: SavedMemory,
  disk: DiskFacts,
): 'foreign-memory' | 'stale-memory' | null {
  if (life !== undefined && disk.life !== undefined && life !== disk.life) return 'foreign-memory';

  // A start that has failed may still have had a leader for a moment.
  const hasLaterLeader = disk.last.term > applied.term && (disk.lastTime ?? 0) > savedAt;
  return hasLaterLeader ? 'stale-memory' : null;
}

function describeAsDisk(
  { applied, keys, life, node, savedAt }: SavedMemory,
  disk: DiskFacts | null,
): DiskFacts {
  return {
    id: node,
    configuredId: disk?.configuredId ?? '',
    life,
    disk: 'damaged',
    leader: null,
    configuration: disk?.configuration ?? { voters: [node], outgoing: [], learners: [] },
    keys,
    hasUnappliedWrites: false,
    last: applied,
    lastTime: savedAt,
    commitIndex: applied.index,
    terms: [applied],
    lineage: [],
  };
}

async function load({ file, revision, savedAt }: SavedMemory): Promise<KvMachine> {
  const loader = new BackupLoader();
  for await (const bytes of createReadStream(file)) loader.push(bytes);

  const { description, machine } = loader.end();
  if (description.revision !== revision || description.time !== savedAt) {
    throw new Error('another backup has taken its place');
  }
  return machine;
}
