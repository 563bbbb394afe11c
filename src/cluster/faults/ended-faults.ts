/**
 * Keeps the list of ended faults, for the folder of a cluster, for simulated nodes and for
 * recordings.
 */

import type { NodeId } from '../../base/brand.ts';
import { formatDuration } from '../../base/text/duration.ts';
import type { ActiveFault, BriefFaultVerb, ClusterEvent, EndedFault } from '../driver.ts';
import { MAX_ACTIVE_FAULTS, parseStoredFault } from './active-fault.ts';

/** No command can heal a brief fault, so it does not use up a number. */
const NO_ID = Number.MAX_SAFE_INTEGER;
const STORED_VERBS = ['stall', 'rot', 'restart', 'start'] as const;

/**
 * A stall and a freeze have the effects of a pause. The others have those of a kill that is healed
 * at once.
 */
export function createBriefFault(
  verb: BriefFaultVerb,
  nodes: readonly NodeId[],
  since: number,
  lengthMs = 0,
): EndedFault {
  const length = verb === 'stall' ? ` ${formatDuration(lengthMs)}` : '';
  const command = `${verb === 'freeze' ? 'a pause of' : verb} ${nodes.join(',')}${length}`;
  const kind = verb === 'stall' || verb === 'freeze' ? 'pause' : 'kill';
  const until = since + lengthMs;
  return {
    ...parseStoredFault({ id: NO_ID, kind, command, nodes, since, until, owner: 'cli' }),
    until,
    verb,
  };
}

/** Completes a fault from `ended-faults.json`, which has the verb only in the command. */
export function parseEndedFault(fault: ActiveFault): EndedFault {
  const verb = STORED_VERBS.find((each) => fault.command.startsWith(`${each} `));
  return { ...fault, until: fault.until ?? fault.since, ...(verb && { verb }) };
}

/**
 * The faults that end at the time `until`, when the active ones change. A fault can end for only
 * some of its nodes.
 */
export function findEndedFaults(
  before: readonly ActiveFault[],
  after: readonly Pick<ActiveFault, 'id' | 'nodes'>[],
  until: number,
): readonly EndedFault[] {
  return before.flatMap((fault) => {
    const left = after.find(({ id }) => id === fault.id)?.nodes ?? [];
    const nodes = fault.nodes.filter((id) => !left.includes(id));
    return nodes.length === 0 ? [] : { ...fault, nodes, until };
  });
}

export const addEndedFaults = (
  ended: readonly EndedFault[],
  added: readonly EndedFault[],
): readonly EndedFault[] =>
  added.length === 0 ? ended : [...ended, ...added].slice(-MAX_ACTIVE_FAULTS);

/** A recording has a stall or bit rot only as an event. */
export function findBriefFault(event: ClusterEvent): readonly EndedFault[] {
  const { action, kind, lengthMs, nodes, time } = event;
  if (kind !== 'fault' || nodes === undefined) return [];
  return action === 'stall' || action === 'rot'
    ? [createBriefFault(action, nodes, time, lengthMs)]
    : [];
}
