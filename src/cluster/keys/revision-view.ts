/** The client's side of a view: a revision that one node keeps for one connection. */
import type { NodeId, Revision } from '../../base/brand.ts';
import type { CallOptions, KvClient } from '../../client/kv-client.ts';
import { decodeWireKeyValues } from '../../client/values.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';

export interface View {
  readonly node: NodeId;
  readonly revision: Revision;
}

export interface ViewPage {
  /** May be empty before the end. */
  readonly kvs: readonly KeyValue[];
  /** Where the next page starts; null after the last one. */
  readonly next: string | null;
}

export async function readViewPage(
  kv: KvClient,
  { node, revision }: View,
  start: string,
  options: CallOptions,
): Promise<ViewPage> {
  const route = { ...options, node, retry: false };
  const { kvs, next } = await kv.call('view.read', { revision, start }, route);
  return { kvs: decodeWireKeyValues(kvs), next };
}

/** Never rejects, since a view also ends with its connection. */
export async function closeView(kv: KvClient, { node }: View): Promise<void> {
  await kv.call('view.close', {}, { node, retry: false }).catch(() => null);
}
