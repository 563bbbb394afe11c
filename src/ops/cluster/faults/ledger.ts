/**
 * `faults.json`: the active faults of a cluster, from all owners. `ended-faults.json` is a second
 * ledger in the same format.
 */

import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { asNodeId, type NodeId } from '../../../base/brand.ts';
import { buildFaultRules, type ClusterFaultKind } from '../../../protocol/fault/cluster-faults.ts';
import { haveSameLinks } from '../../../protocol/fault/link-faults.ts';
import { parseFault } from '../../../protocol/fault/parse-fault.ts';
import {
  type ActiveFaultRules,
  CLIENT_PLAN_FILE,
  type ClientFault,
  LOST_REPLIES_FOLDER,
  NO_ACTIVE_FAULT_RULES,
} from '../../../protocol/fault/plan.ts';
import type { ActiveFault, EndedFault, StoredFault } from '../driver.ts';
import { clusterFilePaths } from '../files/directory.ts';
import { readPrivateFile, replacePrivateFile } from '../files/private-files.ts';
import {
  MAX_LINK_FAULT_UNDO_STEPS,
  MAX_REPLACED_LINK_RULES,
  parseStoredFault,
  toStoredFault,
} from './active-fault.ts';
import { addEndedFaults, findEndedFaults, parseEndedFault } from './ended-faults.ts';

const LEDGER_BYTES = 1_048_576;
/** A fault names only its latest hits, since the console reads them with every status. */
const MAX_NAMED_HITS = 5;
type ReplacedFault = Pick<LedgerEntry, 'command' | 'links' | 'until'>;

/**
 * An active fault with the rules that the nodes apply. Faults of processes, such as `kill`, have no
 * rules.
 */
export interface LedgerEntry extends StoredFault, ActiveFaultRules {
  /** Previous settings of this changed link fault, newest last. `undo` restores them one by one. */
  readonly replaced?: readonly ReplacedFault[] | undefined;
}

export interface FaultLedger {
  readonly nextId: number;
  /**
   * Nodes whose logs a fault has ever damaged. They must stay a minority, or acknowledged writes
   * could be lost.
   */
  readonly rotten: readonly NodeId[];
  /** The active faults of a cluster, in the order of injection. */
  readonly faults: readonly LedgerEntry[];
}

export const EMPTY_LEDGER: FaultLedger = { nextId: 1, rotten: [], faults: [] };

/**
 * Reads and validates the fault ledger. Returns an empty one if the file is missing, or empty or
 * torn after a power failure.
 */
export const readLedger = (dir: string): Promise<FaultLedger> =>
  readLedgerFile(clusterFilePaths.faults(dir));

/** These faults only improve advice, so no command fails because they cannot be read or written. */
export async function readEndedFaults(dir: string): Promise<readonly EndedFault[]> {
  const { faults } = await readLedgerFile(clusterFilePaths.endedFaults(dir)).catch(
    () => EMPTY_LEDGER,
  );
  return faults.map((fault) => parseEndedFault(toActiveFault(fault)));
}

/** The caller must hold the cluster's lock. */
export async function recordEndedFaults(dir: string, added: readonly EndedFault[]): Promise<void> {
  if (added.length === 0) return;
  const faults = addEndedFaults(await readEndedFaults(dir), added).map(({ verb: _, ...fault }) => ({
    ...toStoredFault(fault),
    former: undefined,
    ...NO_ACTIVE_FAULT_RULES,
  }));
  const text = `${JSON.stringify({ ...EMPTY_LEDGER, faults })}\n`;
  await replacePrivateFile(clusterFilePaths.endedFaults(dir), text, { durable: false }).catch(
    () => {},
  );
}

async function readLedgerFile(path: string): Promise<FaultLedger> {
  const text = await readPrivateFile(path, LEDGER_BYTES);
  if (text === null) return EMPTY_LEDGER;

  const { activeFaultLedgerSchema, parseJsonFileTextOrNull } = await import(
    '../files/file-schemas.ts'
  );

  const whole = parseJsonFileTextOrNull(activeFaultLedgerSchema(), text);
  if (whole === null) return EMPTY_LEDGER;

  const { nextId, rotten, faults } = whole;
  return {
    nextId,
    rotten: rotten.map(asNodeId),
    faults: faults.map((fault) =>
      withSelectiveRules({ ...fault, nodes: fault.nodes.map(asNodeId) }),
    ),
  };
}

/** A stored rule may be a stand-in without effect. The fault's command has all that it needs. */
function withSelectiveRules(fault: LedgerEntry): LedgerEntry {
  const [stored] = fault.clients ?? [];
  if (stored?.effect !== 'lose-reply' || stored.share > 0) return fault;
  const { clients } = buildFaultRules(
    parseFault(fault.kind, fault.command, fault.nodes),
    [],
    stored.until,
    stored.id,
  );
  return { ...fault, clients };
}

/**
 * Writes the fault ledger, and the fault plan that nodes read when they start. The caller must hold
 * the cluster's lock.
 *
 * Active faults end with a power failure, but damaged logs must be remembered: otherwise the logs
 * of a majority could be damaged one after the other. So the ledger is synced to disk only if it
 * names damaged logs.
 */
export async function writeLedger(
  dir: string,
  ledger: FaultLedger,
  endedAt = Date.now(),
): Promise<void> {
  // This comes first, and readers read it last, so that they find each fault in at least one of the
  // two files.
  await recordEndedFaults(
    dir,
    findEndedFaults((await readLedger(dir)).faults.map(toActiveFault), ledger.faults, endedAt),
  );

  const durable = ledger.rotten.length > 0;
  const { clients, ...plan } = combineActiveFaultRules(ledger);
  const clientPlan = join(dir, CLIENT_PLAN_FILE);

  await Promise.all([
    replacePrivateFile(clusterFilePaths.plan(dir), `${JSON.stringify(plan)}\n`, { durable: false }),
    clients === undefined
      ? rm(clientPlan, { force: true })
      : replacePrivateFile(clientPlan, `${JSON.stringify(clients)}\n`, { durable: false }),
    replacePrivateFile(clusterFilePaths.faults(dir), `${JSON.stringify(ledger, null, 2)}\n`, {
      durable,
    }),
  ]);
}

/**
 * Removes all active faults from the ledger. The caller must undo their effects on processes and
 * links.
 */
export async function clearLedger(dir: string): Promise<void> {
  const ledger = await readLedger(dir);
  if (ledger.faults.length > 0) await writeLedger(dir, { ...ledger, faults: [] });
  // No fault is active, so a fault plan that is left over is deleted: nodes would apply its rules
  // at their next start, and no command could heal them.
  else await rm(clusterFilePaths.plan(dir), { force: true });
  await rm(clusterFilePaths.endedFaults(dir), { force: true });
  for (const name of [CLIENT_PLAN_FILE, LOST_REPLIES_FOLDER]) {
    await rm(join(dir, name), { force: true, recursive: true });
  }
}

/**
 * Converts an active fault from the fault ledger for the cluster status, which does not show the
 * rules that the nodes apply.
 */
export function toActiveFault({
  links: _,
  disks: _disks,
  clocks: _clocks,
  clients: _clients,
  replaced = [],
  ...fault
}: LedgerEntry): ActiveFault {
  const former = replaced.at(-1);
  return parseStoredFault({
    ...fault,
    ...(former && { former: { command: former.command, until: former.until } }),
  });
}

/** Returns the active faults, with the replies that each counted `lose-reply` has lost. */
export async function readActiveFaults(dir: string): Promise<readonly ActiveFault[]> {
  const { faults } = await readLedger(dir);
  const claims = faults.some(countedRuleOf) ? await listClaims(dir) : [];
  return Promise.all(
    faults.map(async (fault) => {
      const rule = countedRuleOf(fault);
      if (rule === undefined) return toActiveFault(fault);
      const lost = claimsOf(rule, claims).slice((rule.nth ?? 1) - 1);
      const hits = (await readClaims(dir, lost.slice(-MAX_NAMED_HITS))).filter(
        (write) => write !== '',
      );
      return { ...toActiveFault(fault), lostReplies: lost.length, hits };
    }),
  );
}

function countedRuleOf({
  clients,
}: LedgerEntry): Extract<ClientFault, { effect: 'lose-reply' }> | undefined {
  return clients
    ?.filter((rule) => rule.effect === 'lose-reply')
    .find(({ count }) => count !== null);
}

const listClaims = (dir: string): Promise<readonly string[]> =>
  readdir(join(dir, LOST_REPLIES_FOLDER)).catch(() => []);

/** A rule's files are numbered from 1 without a gap. */
function claimsOf({ id }: ClientFault, claims: readonly string[]): readonly string[] {
  return claims.filter((name) => name.startsWith(`${id}.`)).map((_, at) => `${id}.${at + 1}`);
}

async function readClaims(dir: string, names: readonly string[]): Promise<readonly string[]> {
  const writes: string[] = [];
  for (const name of names) {
    writes.push(await readFile(join(dir, LOST_REPLIES_FOLDER, name), 'utf8').catch(() => ''));
  }
  return writes;
}

export function combineActiveFaultRules({ faults }: FaultLedger): ActiveFaultRules {
  const clients = faults.flatMap((fault) => fault.clients ?? []);
  return {
    links: faults.flatMap(({ links }) => links),
    disks: faults.flatMap(({ disks }) => disks),
    clocks: faults.flatMap(({ clocks }) => clocks),
    ...(clients.length > 0 && { clients }),
  };
}

export function addFaultToLedger(
  ledger: FaultLedger,
  fault: Omit<LedgerEntry, 'id'>,
): { readonly ledger: FaultLedger; readonly id: number } {
  const id = ledger.nextId;
  return {
    ledger: { ...ledger, nextId: id + 1, faults: [...ledger.faults, { id, ...fault }] },
    id,
  };
}

/**
 * Adds a link fault to the ledger. It replaces the newest fault on exactly the same links, whose
 * setting is kept for `undo`. A console's change leaves the fault with its owner, since the ledger
 * has no field for the owner of a previous setting.
 */
export function addOrReplaceLinkFault(
  ledger: FaultLedger,
  fault: Omit<LedgerEntry, 'id'>,
): { readonly ledger: FaultLedger; readonly id: number } {
  const fresh = parseFault(fault.kind, fault.command, fault.nodes);
  const old = ledger.faults.findLast((each) => {
    const { action } = toActiveFault(each);
    return action.type === 'link' && fresh.type === 'link' && haveSameLinks(action, fresh);
  });
  if (old === undefined) return addFaultToLedger(ledger, fault);

  const { command, until } = old;
  const links = old.links.length > MAX_REPLACED_LINK_RULES ? [] : old.links;
  const replaced = [...(old.replaced ?? []), { command, links, until }].slice(
    -MAX_LINK_FAULT_UNDO_STEPS,
  );

  return addFaultToLedger(
    removeFaultsFromLedger(ledger, (each) => each === old),
    { ...fault, owner: fault.owner === 'cli' ? 'cli' : old.owner, replaced },
  );
}

/** Null if the fault was not changed, or if its previous setting has expired. */
export function restorePreviousLinkFault(
  ledger: FaultLedger,
  changed: LedgerEntry,
  now: number,
): { ledger: FaultLedger; id: number } | null {
  const { id: _, replaced = [], ...rest } = changed;
  const former = replaced.at(-1);
  if (former === undefined || (former.until !== null && former.until <= now)) return null;

  const action = parseFault(changed.kind, former.command, changed.nodes);
  const left = removeFaultsFromLedger(ledger, (each) => each === changed);
  return addFaultToLedger(left, {
    ...rest,
    ...former,
    links: buildFaultRules(action, [], former.until).links,
    since: now,
    replaced: replaced.slice(0, -1),
  });
}

export function removeFaultsFromLedger(
  ledger: FaultLedger,
  ended: (fault: LedgerEntry) => boolean,
): FaultLedger {
  return { ...ledger, faults: ledger.faults.filter((fault) => !ended(fault)) };
}

/**
 * Also removes faults that have no node left. The commands of the others then name only the
 * remaining nodes.
 */
export function removeNodesFromLedger(
  ledger: FaultLedger,
  nodes: readonly NodeId[],
  kinds: readonly ClusterFaultKind[],
): FaultLedger {
  const faults = ledger.faults.flatMap((fault) => {
    if (!kinds.includes(fault.kind) || !fault.nodes.some((node) => nodes.includes(node))) {
      return [fault];
    }
    const left = fault.nodes.filter((node) => !nodes.includes(node));
    return left.length === 0
      ? []
      : [{ ...fault, nodes: left, command: `${fault.kind} ${left.join(',')}` }];
  });
  return { ...ledger, faults };
}
