/** What a client makes of nodes of a later release, and of its own caller's change of mind. */
import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { RpcError } from '../../src/base/errors.ts';
import { ClusterClient } from '../../src/client/cluster-client.ts';
import { EventFormatter } from '../../src/cluster/status/event-formatter.ts';
import { parseNotificationParams, parseRpcResult } from '../../src/protocol/calls/check.ts';
import type { RaftEvent } from '../../src/protocol/raft/status.ts';
import { fakeCluster } from '../drivers/native/fake-nodes.ts';
import { fakeStatus } from '../support/fake-status.ts';

const status = (changes: object): unknown =>
  JSON.parse(JSON.stringify({ ...fakeStatus(asNodeId('n1')), ...changes }));

describe('an answer of a later release', () => {
  it('may have a role that is not known, and further members', () => {
    expect(parseRpcResult('node.status', status({ role: 'witness', colour: 'red' }))).toMatchObject(
      { role: 'witness' },
    );
  });

  it('may not have another form', () => {
    expect(() => parseRpcResult('node.status', status({ role: 7 }))).toThrow(RpcError);
    expect(() => parseRpcResult('node.status', status({ role: 'witness', term: 'two' }))).toThrow(
      RpcError,
    );
  });

  it('may tell of an event that is not known, which has no words', () => {
    const event = { type: 'joined', member: 'n4' };
    const notice = { topic: 'raft', seq: 1, node: 'n1', time: 5, event };
    expect(parseNotificationParams('node.event', notice)).toMatchObject({ event });
    expect(
      new EventFormatter().describe(asNodeId('n1'), 5, event as unknown as RaftEvent, 3),
    ).toBeNull();
  });
});

describe('a call that its caller aborts', () => {
  it.each(['put', 'get'] as const)(
    '%s rejects with an AbortError that tells the outcome',
    async (method) => {
      const { nodes, dial } = fakeCluster(1);
      const [node] = nodes;
      const asked = Promise.withResolvers<void>();
      if (node !== undefined) {
        node.script = ({ method: name }) => {
          if (name === 'session.open') return { type: 'serve' };
          asked.resolve();
          return { type: 'hang', applied: false };
        };
      }

      const client = new ClusterClient({
        endpoints: nodes.map(({ url }) => url),
        token: 'secret',
        dial,
      });

      const abort = new AbortController();
      const options = { signal: abort.signal };
      const call = method === 'put' ? client.put('a', '1', options) : client.get('a', options);
      const failure = expect(call).rejects.toMatchObject({
        name: 'AbortError',
        outcome: method === 'put' ? 'unknown' : 'definite',
      });

      await asked.promise;
      abort.abort();
      await failure;
      client.close();
    },
  );
});
