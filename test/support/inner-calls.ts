import { type MockInstance, onTestFinished, vi } from 'vitest';
import { KvClient } from '../../src/client/kv-client.ts';

/**
 * Spies on the calls that locks, leases, watches and mirrors make, until the end of the test. They
 * use a client of their own, so a spy on the program's client would not see them.
 */
export function spyOnInnerCalls<Name extends 'keepLeasesAlive' | 'range' | 'transaction' | 'watch'>(
  name: Name,
): MockInstance<KvClient[Name]> {
  const spy = vi.spyOn(KvClient.prototype, name as 'range');
  onTestFinished(() => spy.mockRestore());
  return spy as unknown as MockInstance<KvClient[Name]>;
}
