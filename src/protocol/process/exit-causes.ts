/** The causes that commands recognize when a node has ended. */

/**
 * Why a node has ended. `refused-data`: it does not start with lost entries or a lost vote.
 * `disk-error`: its disk has returned EIO. `etcd-data-lost`: a member of etcd has no data.
 */
export const EXIT_CAUSES = ['refused-data', 'disk-error', 'etcd-data-lost'] as const;
export type ExitCause = (typeof EXIT_CAUSES)[number];
