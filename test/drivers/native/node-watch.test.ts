import { expect, it, onTestFinished } from 'vitest';
import { asNodeId, asWallClockTime } from '../../../src/base/brand.ts';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import { NodeWatch, type NodeWatchOptions } from '../../../src/drivers/native/node-watch.ts';
import type { NodeEvent } from '../../../src/protocol/status/status.ts';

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

function openWatch(client: Pick<ClusterClient, 'subscribe'>, listeners: Partial<NodeWatchOptions>) {
  const ignore = () => {};
  const watch = new NodeWatch({
    client: client as ClusterClient,
    node,
    onEvent: ignore,
    onConnected: ignore,
    onFailure: ignore,
    onLate: ignore,
    onOtherCluster: ignore,
    ...listeners,
  });

  onTestFinished(() => watch.stop());
  return watch;
}

/** Resolves with the events that a watch passes on from a node that sends these. */
function watchNode(sent: readonly NodeEvent[]) {
  const client: Pick<ClusterClient, 'subscribe'> = {
    subscribe: async (_node, topics, { onEvent }) => {
      for (const event of sent) if (topics.includes(event.topic)) onEvent(event);
    },
  };

  const events: NodeEvent[] = [];
  const { promise, resolve, reject } = Promise.withResolvers<readonly NodeEvent[]>();
  openWatch(client, {
    onEvent: (event) => events.push(event),
    onConnected: () => resolve(events),
    onFailure: reject,
  });
  return promise;
}

it('passes on an expiry once, although a newer event came before it', async () => {
  const sent = [FAULT, EXPIRY, FAULT, EXPIRY];
  expect(await watchNode(sent)).toEqual([FAULT, EXPIRY]);
});
