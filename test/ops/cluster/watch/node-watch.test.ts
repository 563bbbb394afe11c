import { expect, it, onTestFinished } from 'vitest';
import { asNodeId, asWallClockTime } from '../../../../src/base/brand.ts';
import { RpcError } from '../../../../src/base/errors.ts';
import type { ClusterClient } from '../../../../src/client/cluster-client.ts';
import { NodeWatch } from '../../../../src/ops/cluster/watch/node-watch.ts';
import type { NodeEvent, NodeEventTopic } from '../../../../src/store/replica/status.ts';

const node = asNodeId('n1');
const FAULT: NodeEvent = { topic: 'fault', seq: 9, node, time: asWallClockTime(20), text: 'cut' };
const EXPIRY: NodeEvent = {
  topic: 'lease',
  seq: 1,
  node,
  time: asWallClockTime(10),
  count: 1,
  lease: 7,
  locks: [],
  hasMoreLocks: false,
};

/** Resolves with the events that a watch passes on from a node that knows these topics. */
function watchNode(known: readonly NodeEventTopic[], sent: readonly NodeEvent[]) {
  const client: Pick<ClusterClient, 'subscribe'> = {
    subscribe: async (_node, topics, { onEvent }) => {
      if (topics.some((topic) => !known.includes(topic))) throw new RpcError('INVALID_PARAMS');
      for (const event of sent) if (topics.includes(event.topic)) onEvent(event);
    },
  };

  const events: NodeEvent[] = [];
  const { promise, resolve, reject } = Promise.withResolvers<readonly NodeEvent[]>();
  const watch = new NodeWatch({
    client: client as ClusterClient,
    node,
    onEvent: (event) => events.push(event),
    onConnected: () => resolve(events),
    onFailure: reject,
    onLate: () => {},
    onOtherCluster: () => {},
  });

  onTestFinished(() => watch.stop());
  return promise;
}

it('gets all other events from a node that does not know the topic of leases', async () => {
  expect(await watchNode(['raft', 'status', 'fault'], [FAULT])).toEqual([FAULT]);
});

it('passes on an expiry once, although a newer event came before it', async () => {
  const sent = [FAULT, EXPIRY, FAULT, EXPIRY];
  expect(await watchNode(['raft', 'status', 'fault', 'lease'], sent)).toEqual([FAULT, EXPIRY]);
});
