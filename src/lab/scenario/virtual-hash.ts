import { StateHasher } from '../../store/kv/state-hash.ts';
import type { SimCluster } from '../sim/machine/cluster.ts';

/** Covers the time, the state of each node and the messages in flight. `history` stands for all that was delivered before. */
export function hashOfCluster({ network, nodes, queue }: SimCluster, history: string): string {
  const states = [...nodes.values()].map(({ id, state, replica }) => [id, state, replica?.coreStatus(), replica?.machine.hash()]);
  const hasher = new StateHasher();
  hasher.text(JSON.stringify([history, queue.now, states, network.flights?.list()]));
  return hasher.value().toString(16).padStart(14, '0');
}
