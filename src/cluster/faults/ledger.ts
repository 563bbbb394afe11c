/** The active faults of a cluster, from all owners. Each change returns a new ledger. */

import type { NodeId } from '../../base/brand.ts';
import type { ActiveFaultRules } from '../../protocol/fault/plan.ts';
import type { ActiveFault, StoredFault } from '../driver.ts';
import { MAX_LINK_FAULT_UNDO_STEPS, parseStoredFault } from './active-fault.ts';
import { buildFaultRules, type ClusterFaultKind } from './cluster-faults.ts';
import { haveSameLinks } from './link-faults.ts';
import { parseFault } from './parse-fault.ts';

/** `undo` builds the rules from the command. Release 0.15.0 requires `links`, which stays empty. */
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
  const replaced = [...(old.replaced ?? []), { command, links: [], until }].slice(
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
