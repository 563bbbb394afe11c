/** A cluster in memory whose store is a real one, and that is written to between the pages of a reader. */
import { asLogIndex, asRevision, asWallClockTime } from '../../src/base/brand.ts';
import type { KvClient } from '../../src/client/kv-client.ts';
import { encodeKvCommand } from '../../src/store/kv/command-text.ts';
import { KvMachine } from '../../src/store/kv/machine.ts';
import { type FakeCluster, fakeCluster } from '../ops/commands/fake-cluster.ts';
import { withMethods } from './fake-kv.ts';

/** A null value deletes the key. */
export type WriteKey = (key: string, value: string | null) => void;

export interface ChangingStore {
  readonly cluster: FakeCluster;
  readonly machine: KvMachine;
  readonly write: WriteKey;
}

/** The store remembers `changes` revisions. `between` writes after each page that is read. */
export function changingStore(changes: number, between: (write: WriteKey, page: number) => void): ChangingStore {
  const machine = new KvMachine();
  machine.limitHistory({ changes, units: 1e9 });
  let index = 0;
  const write: WriteKey = (key, value) => {
    index += 1;
    const command = value === null ? { type: 'delete' as const, key } : { type: 'put' as const, key, value };
    machine.apply(asLogIndex(index), encodeKvCommand({ ...command, request: null }), asWallClockTime(0));
  };
  let pages = 0;
  const range: KvClient['range'] = async (query, options = {}) => {
    const whole = { start: '', end: null, prefix: null, limit: 0, reverse: false, keysOnly: false, countOnly: false, ...query };
    const answer = options.revision === undefined ? machine.range(whole) : machine.rangeAt(whole, asRevision(options.revision));
    pages += 1;
    between(write, pages);
    return { ...answer, kvs: answer.kvs.map((kv) => ({ ...kv, value: String(kv.value) })) };
  };
  const cluster = fakeCluster();
  return { cluster: { ...cluster, kv: withMethods(cluster.kv, { range }) }, machine, write };
}
