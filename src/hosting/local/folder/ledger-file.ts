/**
 * `faults.json`: the fault ledger of a local cluster. `ended-faults.json` is a second ledger in the
 * same format.
 */

import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { asNodeId } from '../../../base/brand.ts';
import type { ActiveFault, EndedFault } from '../../../cluster/driver.ts';
import { toStoredFault } from '../../../cluster/faults/active-fault.ts';
import { buildFaultRules } from '../../../cluster/faults/cluster-faults.ts';
import {
  addEndedFaults,
  findEndedFaults,
  parseEndedFault,
} from '../../../cluster/faults/ended-faults.ts';
import {
  combineActiveFaultRules,
  EMPTY_LEDGER,
  type FaultLedger,
  type LedgerEntry,
  toActiveFault,
} from '../../../cluster/faults/ledger.ts';
import { parseFault } from '../../../cluster/faults/parse-fault.ts';
import {
  CLIENT_PLAN_FILE,
  type ClientFault,
  LOST_REPLIES_FOLDER,
  NO_ACTIVE_FAULT_RULES,
} from '../../../protocol/fault/plan.ts';
import { readPrivateFile, replacePrivateFile } from '../../system/private-files.ts';
import { clusterFilePaths } from './directory.ts';

const LEDGER_BYTES = 1_048_576;
/** A fault names only its latest hits, since the console reads them with every status. */
const MAX_NAMED_HITS = 5;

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

  const { activeFaultLedgerSchema, parseJsonFileTextOrNull } = await import('./file-schemas.ts');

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
