import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { asNodeId, asWallClockTime } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import { NodeWatch, type NodeWatchOptions } from '../../../src/drivers/native/node-watch.ts';
import type { NodeEvent, NodeEventTopic } from '../../../src/protocol/status/status.ts';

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
  openWatch(client, {
    onEvent: (event) => events.push(event),
    onConnected: () => resolve(events),
    onFailure: reject,
  });
  return promise;
}

it('gets all other events from a node that does not know the topic of leases', async () => {
  expect(await watchNode(['raft', 'status', 'fault'], [FAULT])).toEqual([FAULT]);
});

it('passes on an expiry once, although a newer event came before it', async () => {
  const sent = [FAULT, EXPIRY, FAULT, EXPIRY];
  expect(await watchNode(['raft', 'status', 'fault', 'lease'], sent)).toEqual([FAULT, EXPIRY]);
});

it('lets a caller wait for the past events of a node that has refused the topic of leases', async () => {
  const isRepeated = Promise.withResolvers<void>();
  const subscribe: ClusterClient['subscribe'] = async (_node, topics, { onEvent }) => {
    if (topics.includes('lease')) throw new RpcError('INVALID_PARAMS');
    isRepeated.resolve();
    await setImmediate();
    onEvent(FAULT);
  };

  const events: NodeEvent[] = [];
  const watch = openWatch({ subscribe }, { onEvent: (event) => events.push(event) });
  await isRepeated.promise;
  await watch.awaitPastEvents();
  expect(events).toEqual([FAULT]);
});
