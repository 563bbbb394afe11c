/** The names and settings of a node's limits on connections and watches. */
import { formatCountWithNoun } from '../../base/text/wording.ts';
import type { LimitUsage } from './status.ts';

export type LimitName = 'connections' | 'watches';
export type LimitSize = Pick<LimitUsage, 'limit' | 'source'>;

export const LIMIT_SETTINGS = { connections: 'maxConnections', watches: 'maxWatches' } as const;

const SINGULAR = { connections: 'connection', watches: 'watch' };

/** Names a limit and what sets it: `its limit of 500 connections (maxConnections in node.json)`. */
export function describeLimit(name: LimitName, { limit, source }: LimitSize): string {
  const causes = {
    setting: `${LIMIT_SETTINGS[name]} in node.json`,
    files: 'set by its limit of open files',
    memory: `the default of ${LIMIT_SETTINGS[name]} for its memory`,
  };
  return `its limit of ${formatCountWithNoun(limit, SINGULAR[name], name)} (${causes[source]})`;
}
