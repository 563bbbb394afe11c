/** Says which members keep a cluster below the newest format. */

import { joinWithConjunction } from '../base/text/wording.ts';
import type { ClusterStatus } from '../cluster/driver.ts';
import type { Finding } from './finding.ts';

export interface AwaitedLevel {
  readonly members: readonly string[];
  readonly text: string;
}

/** Null unless the leader waits for a member. A leader of the last release reports no level. */
export function findAwaitedLevel({ leader, nodes }: ClusterStatus): AwaitedLevel | null {
  const running = nodes.flatMap(({ state, status }) => (state === 'up' && status) || []);
  const level = running.find((status) => status.level !== undefined)?.level;
  const leading = running.find(({ id }) => id === leader);
  if (level === undefined || leading === undefined) return null;

  const members =
    leading.level === undefined
      ? running.filter((status) => status.level === undefined).map(({ id }) => id)
      : (leading.levelAwaits ?? []);
  if (members.length === 0) return null;

  const reasonOf = (id: string): string => {
    const status = running.find((each) => each.id === id);
    if (status?.fullDisk !== undefined) return `${id} has a full disk`;
    return status === undefined || status.level !== undefined
      ? `${id} is not connected`
      : `${id} runs ${status.version ?? 'an older release'}`;
  };
  const reasons = joinWithConjunction(members.map(reasonOf));
  return { members, text: `The cluster stays at format ${level}, because ${reasons}.` };
}

/** A member that is down may keep the cluster at its format, which its finding then says. */
export function addAwaitedLevel(status: ClusterStatus, finding: Finding): Finding {
  const awaited = findAwaitedLevel(status);
  const isCause =
    finding.kind === 'node-down' && finding.nodes.some((id) => awaited?.members.includes(id));
  return isCause && awaited !== null
    ? { ...finding, evidence: [...finding.evidence, awaited.text] }
    : finding;
}
