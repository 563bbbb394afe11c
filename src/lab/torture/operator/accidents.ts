/**
 * Accidents on machines: folders are cloned, reverted and deleted. Each ends with three running
 * voters.
 */
import type { Operator } from './operator.ts';
import { createCluster, electsLeader, lastNumber } from './steps.ts';

/** The manual promises about a second. */
const NOTICE_MS = 5_000;

/**
 * A moved node's old machine boots again, and would complete a majority that the node itself is not
 * part of.
 */
export async function clone(op: Operator): Promise<void> {
  const [id, leader, absent] = op.draw();
  const leftover = `${id}-leftover`;
  const oldUrl = op.urlOf(id);
  await op.makeLeader(leader);
  await op.prod(`member update ${id}=${await op.site.newAddress()}`);
  await op.stop(id);
  op.site.duplicate(id, leftover);
  op.site.copy(id);
  op.site.start(id);
  await op.settle();
  await op.makeLeader(leader);
  const isBeside = op.flip();
  if (!isBeside) await op.stop(id);
  op.site.start(leftover);
  await op.until(`the old machine of ${id} neither halts nor follows a leader`, async () => {
    const { halted, leader: followed } = await op.statusAt(oldUrl);
    return halted !== undefined || followed !== null;
  });

  await op.stop(absent, ...(isBeside ? [id] : []));
  await op.tryWrite();
  await op.stop(leader, leftover);
  op.site.start(id, absent);
  await op.check();
  op.site.start(leader);
}

/**
 * A machine is reverted to an earlier disk, and first connects to a node that lags but has seen the
 * newer one.
 */
export async function revert(op: Operator): Promise<void> {
  const [id, lagging, intact] = op.draw();
  await saveDisk(op, id);
  await op.settle();
  await op.stop(lagging);
  await op.write();
  await op.stop(id, intact);
  revertDisk(op, id);
  op.site.start(id, lagging);
  if (await electsLeader(op, [id, lagging])) {
    throw new Error(
      `the reverted ${id} and ${lagging} elect a leader without the writes that only ${intact} has`,
    );
  }

  op.site.start(intact);
}

/**
 * The same while the lagging node is down, so that it cannot know. Writes are lost, and the intact
 * node must keep them.
 */
export async function rewind(op: Operator): Promise<void> {
  const [id, lagging, intact] = op.draw();
  await Promise.all([op.programs.stopWriters(), op.programs.stopWatchesAndLocks()]);
  await op.stop(lagging);
  await saveDisk(op, id);
  await op.settle();
  const revision = await writeUnrecorded(op, 'lost');
  await op.until(
    `${intact} does not apply a write`,
    async () => (await op.status(intact)).revision >= revision,
  );

  // A node stores how far it has committed only with its next entry.
  await writeUnrecorded(op, 'later');
  await op.stop(id, intact);
  revertDisk(op, id);
  op.site.start(id, lagging);
  await op.settle();

  // A further election gives the new history a later term than the lost one.
  if (op.flip()) for (const each of [id, lagging]) await op.makeLeader(each);
  await writeUnrecorded(op, 'forked');
  op.site.start(intact);

  // If both histories have the same term, their logs look equal, and only the hashes of the data
  // differ.
  const { id: stopped } = await op.until(
    'two histories are merged, and no node stops serving',
    async () => {
      const statuses = await Promise.all(op.members.map((each) => op.status(each)));
      return (
        statuses.find(
          ({ divergence, halted }) =>
            halted?.cause === 'log-conflict' || divergence?.stopped === true,
        ) ?? false
      );
    },
  );

  const saved = await backUp(op, stopped);
  if (saved < revision) {
    throw new Error(
      `the backup of ${stopped} ends at revision ${saved}, before its write at ${revision}`,
    );
  }

  await op.stop(stopped);
  op.site.erase(stopped);
  op.site.start(stopped);
  await op.startPrograms();
}

export async function erase(op: Operator): Promise<void> {
  const [id, absent, other] = op.draw();
  const isEverywhere = op.flip();
  if (isEverywhere) await op.programs.stopWatchesAndLocks();
  else await op.stop(absent);
  await op.write();
  const hit = isEverywhere ? [id, absent, other] : [id];
  for (const each of hit) op.site.erase(each);
  await op.until(
    'writes are acknowledged into deleted files',
    async () => !(await op.tryWrite()),
    NOTICE_MS,
  );

  for (const each of hit) {
    await op.until(
      `${each} does not say that its files are gone`,
      async () => (await op.status(each)).halted !== undefined,
    );
  }

  if (!isEverywhere) {
    await op.stop(id);
    op.site.erase(id);
    return op.site.start(id, absent);
  }

  const statuses = await Promise.all(hit.map((each) => op.status(each)));
  await backUp(op, statuses.toSorted((a, b) => b.revision - a.revision)[0]?.id ?? id);
  await op.stop(...hit);
  await createCluster(op, 'restore saved', 3);
  await op.startPrograms();
}

/**
 * Writes without recording the acknowledgement, since the write may be lost. Returns its revision.
 */
async function writeUnrecorded(op: Operator, key: string): Promise<number> {
  const client = op.programs.connect();
  return (
    await op
      .until('a new client cannot write', () => client.put(key, ''))
      .finally(() => client.close())
  ).revision;
}

async function saveDisk(op: Operator, id: string): Promise<void> {
  await op.stop(id);
  op.site.duplicate(id, `${id}-earlier`);
  op.site.start(id);
}

const revertDisk = (op: Operator, id: string): void => op.site.duplicate(`${id}-earlier`, id);

/** Saves one node's data without a quorum, and returns their revision. */
async function backUp(op: Operator, id: string): Promise<number> {
  const output = await op.command(`backup saved --from ${id} --json --cluster ./prod`);
  return lastNumber(output, /"revision": ?(\d+)/g);
}
