/** The other cluster from which `diff` and `copy` read with `--from-cluster`. */

import { ClusterError, errorMessageOf } from '../../base/cluster-error.ts';
import { isCompacted } from '../../base/errors.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { throwIfInterrupted } from '../../cluster/action-handlers.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import type { NamedRules } from '../../protocol/keys/key-rights.ts';
import { type Flag, flag } from '../flag.ts';
import type { OtherClusters } from '../other-clusters.ts';

/** The cluster that a command works on, and the way to the others. A command's context is one. */
export interface ClusterReach {
  readonly driver: ClusterDriver;
  readonly clusters?: OtherClusters | undefined;
}

export interface SourceCluster extends AsyncDisposable {
  readonly kv: KvClient;
  readonly limitedToken: NamedRules | undefined;
}

/** A failure of the source, for which the advice about the command's own cluster would be wrong. */
export class SourceClusterError extends ClusterError {}

export const fromClusterFlag = (summary: string): Flag<string | null> =>
  flag.once(
    flag.custom({ kind: 'cluster', summary, placeholder: 'name' }, parseName),
    'name one cluster',
  );

/** An empty variable in a script must not select the command's own cluster. */
function parseName(text: string, label: string): string {
  if (text !== '') return text;
  throw new UsageError(`${label} is empty`, { next: 'give it a value, or leave the flag out' });
}

/** Opens the cluster for reading only. */
export async function openSource(
  { driver, clusters }: ClusterReach,
  name: string,
  signal: AbortSignal | undefined,
): Promise<SourceCluster> {
  if (clusters === undefined) {
    throw new UsageError('other clusters cannot be reached from here', {
      next: 'use --from-cluster on the command line, in sh or in the console of attach',
    });
  }

  const fail = (error: unknown): never => {
    throwIfInterrupted(signal);
    // A reader recovers from a compacted revision by itself.
    if (error instanceof UsageError || isCompacted(error)) throw error;
    throw new SourceClusterError(`Cannot read from ${name}: ${errorMessageOf(error)}`);
  };

  const source = await clusters.openToRead(name, signal).catch(fail);
  if (isSameCluster(driver, source)) {
    await source.close();
    throw new UsageError(`--from-cluster ${name} is the cluster that this command works on`, {
      next: 'select the other one with --cluster NAME, or at a prompt with use NAME',
    });
  }

  return {
    kv: source.kv.wrap(
      (call) => (method, params, options) => call(method, params, options).catch(fail),
    ),
    limitedToken: source.status().limitedToken,
    [Symbol.asyncDispose]: () => source.close(),
  };
}

function isSameCluster(one: ClusterDriver, other: ClusterDriver): boolean {
  if (one.clusterId !== undefined && other.clusterId !== undefined) {
    if (one.clusterId !== other.clusterId) return false;
    if (one.dialect?.hasComputedId !== true) return true;
  }

  const addressesOf = (driver: ClusterDriver): string =>
    driver
      .status()
      .nodes.map(({ url }) => url)
      .sort()
      .join();
  return addressesOf(one) === addressesOf(other);
}
