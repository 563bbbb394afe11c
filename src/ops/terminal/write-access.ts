/** Protects clusters from changes: `config set read-only NAME` refuses all writes to that cluster. */
import type { ClusterDriver } from '../cluster/driver.ts';
import { addWriteGateToClusterDriver, createClusterDriverWriteProtection } from '../cluster/write-gate.ts';
import { readUserSettings } from './settings-file.ts';

type Environment = Readonly<Record<string, string | undefined>>;

const isPinned = (env: Environment, name: string): boolean => readUserSettings(env).readOnly?.(name) === true;

/**
 * Throws a ClusterError if the user's preferences make this cluster read-only. For commands that change local clusters without a
 * driver.
 */
export function assertClusterNotReadOnly(env: Environment, name: string): void {
  createClusterDriverWriteProtection({ isOpen: true, pinned: isPinned(env, name) ? name : null }).setOpen(true);
}

export function createWriteProtectedCliDriver(
  driver: ClusterDriver,
  { env, isOpen }: { readonly env: Environment; readonly isOpen: boolean },
): ClusterDriver {
  const { name } = driver.status();
  return addWriteGateToClusterDriver(
    driver,
    createClusterDriverWriteProtection({ isOpen, pinned: isPinned(env, name) ? name : null }),
  );
}
