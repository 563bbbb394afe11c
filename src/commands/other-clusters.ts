/** How a command reaches the user's other clusters. */

import { formatCountWithNoun } from '../base/text/wording.ts';
import type { UsageError } from '../base/usage-error.ts';
import type { ClusterDriver } from '../cluster/driver.ts';

export interface ClusterHealth {
  readonly state:
    | 'ok'
    | 'stopped'
    | 'warning'
    | 'error'
    | 'unavailable'
    | 'unreachable'
    | 'damaged';
  /** The worst problem. It may contain text from nodes: escape it before drawing. */
  readonly detail: string | null;
  /** The number of nodes that have answered and serve. */
  readonly up: number;
  readonly leader: string | null;
  readonly nodes: readonly {
    readonly id: string;
    readonly url: string;
    readonly pid: number | null;
    readonly state: string;
  }[];
}

export interface ListedCluster extends ClusterHealth {
  readonly name: string;
  /** Null for a remote cluster, like `createdAt`. */
  readonly dir: string | null;
  readonly createdAt: number | null;
  /** The URLs or the folder of a remote cluster. */
  readonly addresses: readonly string[];
  readonly readOnly: boolean;
}

/** terminal/cluster-directory.ts implements it. */
export interface OtherClusters {
  listNames(): Promise<readonly string[]>;
  /** Asks all clusters at once, and resolves within about two seconds. */
  survey(): Promise<readonly ListedCluster[]>;
  /** `name` is what `--cluster` takes. The driver refuses changes, and the caller closes it. */
  openToRead(name: string, signal?: AbortSignal): Promise<ClusterDriver>;
}

/** What `use` needs from the shell or the console in which it runs. */
export interface ClusterSwitch {
  /** Why the cluster cannot be left at present; null if it can. */
  findRefusal?(): UsageError | null;
  /** What leaving it would end or lose; null if nothing. */
  describeLoss(): string | null;
  /** Resolves with warnings about the cluster that was left. If it rejects, nothing has changed. */
  use(name: string, signal: AbortSignal): Promise<readonly string[]>;
}

/** The loss of leaving `driver` with this many unsaved drafts; null if there is none. */
export function describeLeaving(driver: ClusterDriver, draftCount: number): string | null {
  const faults = driver.status().faults.filter(({ owner }) => owner === driver.ownFaults?.owner);
  const labels = faults.map(({ label }) => label).join('; ');
  const losses = [
    ...(faults.length === 0
      ? []
      : [`ends the ${faults.length === 1 ? 'fault' : 'faults'} ${labels}`]),
    ...(draftCount === 0 ? [] : [`discards ${formatCountWithNoun(draftCount, 'unsaved draft')}`]),
  ];
  return losses.length === 0 ? null : losses.join(', and ');
}
