/**
 * What `recover --live` knows besides the members' logs: which files are damaged, and what copies
 * of the data folders have.
 */
import type { NodeId } from '../../base/brand.ts';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import { COPIES_FOLDER } from '../../cluster/platform/platform-commands.ts';
import { type CopyChoice, chooseCopies } from '../../hosting/recovery/copied-disks.ts';
import type { LivePlan } from '../../hosting/recovery/live-plan.ts';
import type { LiveOptions } from '../../hosting/recovery/live-recovery.ts';
import type { MemberCalls, Survey } from '../../hosting/recovery/member-calls.ts';
import { clusterIdOf, type RecoveryState } from '../../protocol/calls/recovery-methods.ts';
import { hasLostFiles } from '../../protocol/status/halt.ts';
import { hasDamagedLog, hasHarmfulDamage } from '../../protocol/status/status.ts';
import type { KvMachine } from '../../store/kv/machine.ts';
import { encodeMachine } from '../../store/offline/data-folder.ts';
import { describeUnusedRecords } from '../../store/offline/recovery/join/unused-records.ts';
import { losesNothing } from '../../store/offline/recovery/plan.ts';
import { buildState, type DiskPlan } from '../../store/offline/recovery/survivors.ts';
import { DROPPED_BY_BACKUP, describeChoice } from './wording.ts';

/** The upload sends each part as one call. */
const PART_BYTES = 256 * 1_024;

function* encodeInParts(machine: KvMachine, plan: DiskPlan): Generator<Buffer> {
  for (const bytes of encodeMachine(machine, plan.best.lastTime ?? 0)) {
    for (let at = 0; at < bytes.length; at += PART_BYTES) yield bytes.subarray(at, at + PART_BYTES);
  }
}

/**
 * Call `prepare` first. The recovery then reads the copies if it needs them, and `describe` tells
 * the user the outcome.
 */
export class LiveSources {
  readonly #folder: string | undefined;
  readonly #lineWithCopies: string;
  #withDamagedLogs: readonly NodeId[] = [];
  #withLogsInMemory: readonly NodeId[] = [];
  #copies: CopyChoice | null = null;

  /** `folder` has the copies. `lineWithCopies` is the command that reads them. */
  constructor(folder: string | undefined, lineWithCopies: string) {
    this.#folder = folder;
    this.#lineWithCopies = lineWithCopies;
  }

  /** The member from whose copy the new cluster starts; null if it starts from a running member. */
  get chosenCopy(): NodeId | null {
    return this.#copies?.plan?.best.id ?? null;
  }

  async prepare(
    calls: MemberCalls,
    { states }: Survey,
  ): Promise<Pick<LiveOptions, 'findBetterData' | 'withDamagedFiles'>> {
    const answers = await Promise.all(states.map(({ id }) => calls.statusOf(id)));
    const statuses = answers.filter((status) => status !== null);
    this.#withDamagedLogs = statuses.filter(hasDamagedLog).map(({ id }) => id);
    this.#withLogsInMemory = statuses
      .filter(({ halted, repairing }) => hasLostFiles(halted ?? null) && !repairing)
      .map(({ id }) => id);
    const withDamagedFiles = statuses.filter(hasHarmfulDamage).map(({ id }) => id);

    const folder = this.#folder;
    if (folder === undefined) return { withDamagedFiles };

    const findBetterData = async (plan: LivePlan): Promise<Iterable<Buffer> | null> => {
      this.#copies = await chooseCopies(folder, plan);
      const better = this.#copies.plan;
      return better === null ? null : encodeInParts(await buildState(better), better);
    };
    return { withDamagedFiles, findBetterData };
  }

  /**
   * A member that has lost its files while it ran still has every entry that it has acknowledged.
   */
  countMemoryAsIntact(plan: LivePlan): LivePlan {
    const { best, intact, members } = plan;
    const isOfSameStore = (member: RecoveryState): boolean =>
      best !== null && clusterIdOf(member) === clusterIdOf(best) && member.life === best.life;
    const inMemory = members.filter(
      (member) =>
        member.disk === 'damaged' &&
        this.#withLogsInMemory.includes(member.id) &&
        isOfSameStore(member),
    );
    return { ...plan, intact: [...intact, ...inMemory] };
  }

  describe(surveyed: LivePlan): {
    readonly choice: readonly string[];
    readonly warnings: readonly string[];
  } {
    const plan = this.countMemoryAsIntact(surveyed);
    const copies = this.#copies;
    const warnings = [
      ...(copies === null ? [] : describeUnusedRecords(copies)),
      ...this.#warnOfUncopied(plan),
    ];
    if (copies === null) return { choice: describeChoice(plan), warnings };
    if (copies.plan === null) {
      return {
        choice: [`The copies in ${this.#folder} add nothing.`, ...describeChoice(plan)],
        warnings,
      };
    }

    const source = `The copies in ${this.#folder} have more than the running nodes.`;
    return { choice: [source, ...describeChoice(copies.plan), DROPPED_BY_BACKUP], warnings };
  }

  /** A start has cut such a log at its damage, and moved the rest to quarantine. */
  #warnOfUncopied(plan: LivePlan): readonly string[] {
    const ids = this.#withDamagedLogs.filter((id) => this.#copies?.copied.includes(id) !== true);
    if (ids.length === 0 || losesNothing(plan)) return [];

    const folders = ids.map((id) => `${this.#folder ?? COPIES_FOLDER}/${id}`);
    return [
      `WARNING: ${list(ids)} may have intact entries after the damage, which this recovery leaves behind.`,
      `To keep them, copy the data ${ids.length === 1 ? 'folder' : 'folders'} to ${list(folders)} as doctor shows, and run: ${this.#lineWithCopies}`,
    ];
  }
}
