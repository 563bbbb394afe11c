/**
 * Reads keys at a past moment that the console displays: nodes keep old revisions, and the
 * recording shows which revision was current.
 */

import type { NodeId } from '../../base/brand.ts';
import { formatPastTime } from '../../base/text/wording.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { NodeProcessState } from '../../cluster/driver.ts';
import { atRevision, pastClient } from '../../cluster/recording/past-keys.ts';
import type { CommandResult, CommandSpec } from '../../commands/command.ts';
import { isFailedCommandResult } from '../../commands/failure.ts';
import type { Moment } from './recording-navigator.ts';
import type { State } from './state.ts';

export interface Revisions {
  /** The newest store revision that any node had applied at the recorded moment. */
  readonly revision: number;
  readonly nodes: readonly {
    readonly id: NodeId;
    readonly state: NodeProcessState;
    /** Store revision of this node at the recorded moment; null if the node had reported none. */
    readonly revision: number | null;
  }[];
}

/** Null in the present, in an opened recording, and if no revision is known. */
export function shownRevisions({
  moment,
  replay,
}: Pick<State, 'moment' | 'replay'>): Revisions | null {
  return moment === null || replay ? null : revisionsAt(moment);
}

function revisionsAt(moment: Moment): Revisions | null {
  const nodes = moment.status.nodes.map(({ id, state, status }) => ({
    id,
    state,
    revision: status?.revision ?? null,
  }));
  const known = nodes.flatMap(({ revision }) => (revision === null ? [] : [revision]));
  return known.length === 0 ? null : { revision: Math.max(...known), nodes };
}

/** A recording has revisions but no keys, so the nodes must be asked for those. */
export function canReadKeys(state: Pick<State, 'moment' | 'replay'>): boolean {
  return state.moment === null || shownRevisions(state) !== null;
}

/**
 * A client that reads old revisions. Where that is impossible, its errors say what to do instead.
 */
export function clientAt(
  state: Pick<State, 'replay' | 'wall'>,
  moment: Moment,
  kv: KvClient,
): KvClient {
  const known = revisionsAt(moment);
  const time = formatPastTime(moment.wall, state.wall, false);
  if (known === null) {
    return pastClient(
      `At ${time} no node had reported its keys yet. Go to a later time, or return to live.`,
    );
  }
  if (!state.replay) return atRevision(kv, known.revision);
  if (known.revision === 0) {
    return pastClient(
      `A recording has no keys and values. At ${time} nothing had been written yet.`,
    );
  }

  return pastClient(
    `A recording has no keys and values. At ${time} the newest revision was ${known.revision}. A running cluster may still have it: raftkv-tui get KEY --rev ${known.revision}`,
  );
}

/**
 * Adds the displayed past moment and its revision to the result of a command that reads keys, since
 * the values are from then.
 */
export function markAsPast(
  result: CommandResult,
  spec: CommandSpec | null,
  moment: Moment | null,
  wall: number,
): CommandResult {
  if (
    moment === null ||
    spec?.group !== 'keys and values' ||
    spec.effect !== 'reads' ||
    isFailedCommandResult(result)
  ) {
    return result;
  }

  const known = revisionsAt(moment);
  if (known === null) return result;

  const at = `at ${formatPastTime(moment.wall, wall, false)}, revision ${known.revision}`;
  return { ...result, trailer: result.trailer === undefined ? at : `${at}  ${result.trailer}` };
}
