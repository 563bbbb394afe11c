/** The calls of the published client that match the sweep's commands. */
import type { RaftKvClient } from '../../src/cli/client-library.ts';
import { recordsOf, type ValueKind } from './records.ts';

export interface Situation {
  readonly kind: ValueKind;
  readonly keys: number;
  readonly recentKeys: number;
  /** The revision before the recent changes. */
  readonly before: number;
}

type Call = (client: RaftKvClient, situation: Situation) => Promise<unknown>;

async function read(items: AsyncIterable<unknown>, limit: number): Promise<void> {
  let count = 0;
  for await (const _ of items) {
    count += 1;
    if (count === limit) return;
  }
  throw new Error(`The call gave ${count} items instead of ${limit}.`);
}

export const CALLS = {
  get: (client) => client.get('one'),
  put: (client) => client.put('one', '1'),
  cas: (client) => client.cas('one', '1', '1'),
  txn: (client) =>
    client.transaction({
      compare: [{ key: 'one', value: '1' }],
      success: [{ put: 'one', value: '1' }],
    }),
  delete: (client) => client.delete('two'),
  lease: (client) => client.grantLease(3_600_000),
  lock: async (client) => (await client.lock('job')).release(),
  history: (client) => client.history('a/7/7'),
  entries: (client, { keys }) => read(client.entries('a/'), keys),
  mirror: (client) => client.mirror('a/'),
  count: (client) => client.range({ prefix: 'a/', countOnly: true }),
  watch: (client, { before, recentKeys }) =>
    read(client.watch({ prefix: 'b/', fromRevision: before + 1 }), recentKeys),
  deleteRange: (client) => client.deleteRange({ prefix: 'b/' }),
  puts: (client, { kind, keys }) =>
    Promise.all(recordsOf(kind, keys).map(({ key, value }) => client.put(`b/${key}`, value))),
} satisfies Record<string, Call>;

export type CallName = keyof typeof CALLS;
