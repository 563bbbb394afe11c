import type { KvClient } from '../../src/client/kv-client.ts';
import type { KvMachine } from '../../src/store/kv/machine.ts';
import { type FakeCluster, fakeCluster } from '../commands/fake-cluster.ts';
import { FakeStore, withMethods } from './fake-kv.ts';

/** A null value deletes the key. */
export type WriteKey = (key: string, value: string | null) => void;

export interface ChangingStore {
  readonly cluster: FakeCluster;
  readonly machine: KvMachine;
  readonly write: WriteKey;
}

/** The store remembers `changes` revisions. `between` writes after each page that is read. */
export function changingStore(
  changes: number,
  between: (write: WriteKey, page: number) => void,
): ChangingStore {
  const store = new FakeStore();
  store.machine.limitHistory({ changes, units: 1e9 });
  const write: WriteKey = (key, value) =>
    value === null ? store.delete(key) : store.put({ key, value });
  const cluster = fakeCluster(undefined, undefined, store);
  let pages = 0;
  const range: KvClient['range'] = async (query, options) => {
    const page = await cluster.kv.range(query, options);
    pages += 1;
    between(write, pages);
    return page;
  };

  return {
    cluster: { ...cluster, kv: withMethods(cluster.kv, { range }) },
    machine: store.machine,
    write,
  };
}
