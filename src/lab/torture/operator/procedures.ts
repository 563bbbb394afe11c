/** The procedures of the guides in docs/operate. Each begins and ends with three running voters. */
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { encodeConnectionConfig } from '../../../hosting/deploy/operator-folder.ts';
import { createAccessToken } from '../../../hosting/local/folder/directory.ts';
import { clone, erase, revert, rewind } from './accidents.ts';
import type { Operator } from './operator.ts';
import { createCluster, electsLeader, lastNumber } from './steps.ts';

export const PROCEDURES = {
  restart,
  reinstall,
  replace,
  swap,
  move,
  migrate,
  readdress,
  credentials,
  restore,
  recover,
  clone,
  revert,
  rewind,
  erase,
} as const;
export type ProcedureName = keyof typeof PROCEDURES;

const CERTIFICATES = ['ca.crt', 'node.crt', 'node.key'];
/** Short, since any later election would hide a missing handover. */
const HANDOVER_MS = 5_000;
/** Enough that a cluster which reuses lost log indexes is still below them at its first lease. */
const LOST_WRITES = 30;

export async function init(op: Operator): Promise<void> {
  await createCluster(op, 'init', op.flip() && op.flip() ? 1 : 3);
  await op.startPrograms();
  if (op.members.length === 1) await grow(op);
}

/** Two nodes restart while the third is down. */
async function restart(op: Operator): Promise<void> {
  const [absent, ...others] = op.draw();
  await op.stop(absent, ...others);
  op.site.start(...others);
  await op.write();
  op.site.start(absent);
}

/** A machine is set up again, and first connects to a node that lacks the newest writes. */
async function reinstall(op: Operator): Promise<void> {
  const [lost, lagging, intact] = op.draw();
  await op.stop(lagging);
  await op.write();
  await op.stop(lost, intact);
  op.site.install(lost);
  op.site.start(lagging);
  if (await electsLeader(op, [lost, lagging])) {
    throw new Error(
      `${lost} and ${lagging} elect a leader without the writes that only ${intact} has`,
    );
  }

  op.site.start(intact);
}

/** A dead machine is replaced by a new member, at the same address or another. */
async function replace(op: Operator): Promise<void> {
  const [dead] = op.draw();
  const { host } = new URL(op.urlOf(dead));
  await op.stop(dead);
  await op.remove(dead);
  await op.add(op.flip() ? host : undefined);
}

/** A node misses an addition and a removal, and then forms the majority with the new member. */
async function swap(op: Operator): Promise<void> {
  const [absent, leaving, staying] = op.draw();
  await op.stop(absent);
  const added = await op.add();
  await op.remove(leaving);
  await op.makeLeader(added);
  await op.write();
  await op.stop(staying);
  op.site.start(absent);
  await op.settle();
  await op.write();
  op.site.start(staying);
}

/** The leader moves to another address, with or without its data. */
async function move(op: Operator): Promise<void> {
  const [id, other] = op.draw();
  await op.makeLeader(id);
  await op.prod(`member update ${id}=${await op.site.newAddress()}`);
  const hasHandedOver = async (): Promise<boolean> => (await op.status(other)).leader !== id;
  await op.until(
    `${id} leads, but not at the address that new clients are given`,
    hasHandedOver,
    HANDOVER_MS,
  );

  await op.write();
  await op.stop(id);
  if (op.flip()) return op.site.install(id);

  op.site.copy(id);
  op.site.start(id);
}

/** Both followers move while the programs run, and then the leader stops. */
async function migrate(op: Operator): Promise<void> {
  const [leader, ...followers] = op.draw();
  await op.makeLeader(leader);
  for (const id of followers) {
    await op.prod(`member update ${id}=${await op.site.newAddress()}`);
    await op.stop(id);
    op.site.copy(id);
    op.site.start(id);
    await op.settle();
  }

  await op.until(
    'a running client does not ask for the members',
    op.programs.haveAll('memberLists'),
  );

  await op.stop(leader);
  await op.until(
    'a running client does not follow the members to their new addresses',
    op.programs.haveAll('writes'),
  );

  op.site.start(leader);
}

/** The stopped cluster moves to new addresses, and restarts a second time. */
async function readdress(op: Operator): Promise<void> {
  const ids = op.members;
  await op.stop(...ids);
  const members = [];
  for (const id of ids) members.push({ id, url: `wss://${await op.site.newAddress()}/` });
  writeFileSync(
    op.site.path('prod/access.json'),
    encodeConnectionConfig({ ...op.programs.access, members }),
  );

  await op.prod('renew');
  for (const id of ids) {
    op.site.copy(
      id,
      readdirSync(op.site.path('prod', id)).filter((name) => name !== 'data'),
    );
  }

  op.programs.reconfigure();
  op.site.start(...ids);
  await op.settle();
  await restart(op);
}

/** Certificates are renewed on two machines only, and a token is given out and revoked. */
async function credentials(op: Operator): Promise<void> {
  const [id, other] = op.draw();
  const file = op.site.path('prod/client.token');
  const tokens = readFileSync(file, 'utf8').trim();
  const guest = createAccessToken().trim();
  const distribute = async (text: string): Promise<void> => {
    writeFileSync(file, text);
    await op.prod('sync');
    for (const each of [id, other]) {
      op.site.copy(each, ['client.token', ...CERTIFICATES]);
      op.site.reload(each);
    }
  };

  await op.prod('renew');
  await distribute(`${tokens}\n${guest} guest\n`);
  const connection = await op.until(`${id} refuses a new token`, () =>
    op.dial(op.urlOf(id), guest),
  );

  await distribute(`${tokens}\n`);
  await op.until(`${id} keeps the connection of a removed token`, async () => !connection.open);
}

/** All machines are lost, and one backup is restored once or twice. */
async function restore(op: Operator): Promise<void> {
  const saved = await op.command('backup saved --json --cluster ./prod', { writes: ['.'] });
  const revision = lastNumber(saved, /"revision": ?(\d+)/g);
  for (const nodes of op.flip() ? [3] : [1, 3]) {
    await op.write(LOST_WRITES);
    await op.programs.stopWatchesAndLocks();
    await op.stop(...op.members);
    op.programs.ackedWrites.giveUp(op.programs.access.clusterId, (ack) => ack.revision <= revision);
    await createCluster(op, 'restore saved', nodes);
  }

  await op.startPrograms();
  await op.check();
  await reinstall(op);
}

/** Two machines are given up, and a lagging one is recovered. Then the two boot again. */
async function recover(op: Operator): Promise<void> {
  const [survivor, ...lost] = op.draw();
  await op.stop(survivor);
  await op.write(LOST_WRITES);
  await op.programs.stopWatchesAndLocks();
  await op.stop(...lost);
  const folder = `machines/${survivor}`;
  const plan = await op.command(`recover ${folder} --yes`, {
    writes: [folder, `${folder}/data`],
    done: /needs no recovery/,
  });

  const index = lastNumber(plan, /up to entry (\d+)/g);
  const term = lastNumber(plan, /of term (\d+)/g);
  op.programs.ackedWrites.giveUp(
    op.programs.access.clusterId,
    (ack) => ack.index <= index && ack.term <= term,
  );

  op.site.start(survivor);
  await op.check();
  op.site.start(...lost);
  for (const id of lost) {
    await op.until(`${id} does not start`, async () => (await op.status(id)).leader !== null);
  }

  const { exit } = await op.site.run('put mixed 1 --cluster ./prod');
  if (exit === 0) throw new Error('a command writes although two clusters answer');

  await op.prod(`sync ${survivor}`);
  await op.stop(...lost);
  await op.startPrograms();
  await grow(op);
}

/**
 * One node grows to three. Its machine is then set up again: from a copy of its first folder, and
 * from the operator's.
 */
async function grow(op: Operator): Promise<void> {
  const [first = ''] = op.members;
  const copy = `machines/${first}-alone`;
  const filter = (path: string): boolean => !basename(path).startsWith('data');
  cpSync(op.site.path('machines', first), op.site.path(copy), { recursive: true, filter });
  await op.add();
  await op.add();
  await op.stop(first);

  // The old copy serves until a member reaches it, so the manual keeps clients away from it.
  op.programs.blocked.add(op.urlOf(first));
  op.site.install(first, copy);
  await op.until(
    `an old copy of ${first} leads beside the cluster`,
    async () => (await op.status(first)).divergence?.stopped === true,
  );

  await op.stop(first);
  op.programs.blocked.clear();
  op.site.install(first);
}
