/** Clients for a torture run that reach the nodes through etcd's API. */
import type { KvClient } from '../../client/kv-client.ts';
import { EtcdCaller } from '../../drivers/etcd/caller.ts';
import { etcdClient } from '../../drivers/etcd/keys/etcd-kv.ts';
import { EtcdTransport, NO_CREDENTIALS } from '../../drivers/etcd/transport/transport.ts';

/**
 * Each client begins at another node, so that most writes are forwarded. Members of etcd need no
 * token.
 */
export function createEtcdClient(
  ports: readonly number[],
  index: number,
  token: string | null,
): { kv: KvClient; close(): void } {
  const urls = ports.map((_, at) => `http://127.0.0.1:${ports[(index + at) % ports.length]}`);
  const transport = new EtcdTransport(
    urls,
    token === null ? NO_CREDENTIALS : { ...NO_CREDENTIALS, user: 'torture', password: token },
  );
  return { kv: etcdClient(new EtcdCaller(transport, [])), close: () => transport.close() };
}
