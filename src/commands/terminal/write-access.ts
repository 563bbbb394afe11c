/**
 * Protects clusters from changes: `config set read-only NAME` refuses all writes to that cluster.
 */
import type { ClusterDriver, WriteProtection } from '../../cluster/driver.ts';
import { createWriteProtection, withWriteGate } from '../../cluster/write-gate.ts';
import { readUserSettings } from './settings-file.ts';

type Environment = Readonly<Record<string, string | undefined>>;

function protectionOf(env: Environment, name: string, isOpen = true): WriteProtection {
  return createWriteProtection({
    isOpen,
    pinned: readUserSettings(env).readOnly?.(name) === true ? name : null,
  });
}

export const readOnlyReasonOf = (env: Environment, name: string): string | undefined =>
  protectionOf(env, name).pinned ?? undefined;

/** For `start`, which finds out only while it runs whether it changes the cluster. */
export const assertClusterNotReadOnly = (env: Environment, name: string): void =>
  protectionOf(env, name).setOpen(true);

/**
 * Finds the read-only cluster of this machine that serves one of `urls`. Members of etcd do not
 * report that name.
 */
export async function findPinnedLocalName(
  env: Environment,
  home: string | null,
  urls: readonly string[],
): Promise<string | undefined> {
  const { readOnly } = readUserSettings(env);
  if (readOnly === undefined) return undefined;
  const { listClusters } = await import('../../hosting/local/launch/lifecycle.ts');
  const origins = urls.map((url) => URL.parse(url)?.origin.replace('//localhost:', '//127.0.0.1:'));
  const clusters = await listClusters(home ?? undefined);
  return clusters.find(
    ({ name, nodes }) => readOnly(name) && nodes.some(({ url }) => origins.includes(url)),
  )?.name;
}

export function protectWrites(
  driver: ClusterDriver,
  {
    env,
    isOpen,
    name = driver.status().name,
  }: { readonly env: Environment; readonly isOpen: boolean; readonly name?: string | undefined },
): ClusterDriver {
  return withWriteGate(driver, protectionOf(env, name, isOpen));
}
