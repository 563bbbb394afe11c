/** The periods by which a member measures its work, and reports that it lags or is stuck. */

/** The figure is the median of the commits of this time. */
export const COMMIT_TIME_WINDOW_MS = 4_000;

/** The figures of reads cover the same time, so that a finding on both ends at once. */
export const READ_WINDOW_MS = COMMIT_TIME_WINDOW_MS;

export const MAX_LAG_MS = 5_000;

export const describeCatchUp = (id: string): string => `${id} is catching up with the cluster`;

export const STUCK_AFTER_MS = 5_000;

export function describeStuck(id: string): string {
  return `${id} is stuck: it is behind the cluster, and has not advanced for ${STUCK_AFTER_MS / 1_000} s or more`;
}
