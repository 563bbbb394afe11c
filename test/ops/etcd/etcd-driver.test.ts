import { createServer } from 'node:http';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { EtcdDriver, type LocalEtcdMemberController } from '../../../src/ops/etcd/etcd-driver.ts';
import { EtcdGatewayCaller } from '../../../src/ops/etcd/gateway-caller.ts';
import { EtcdTransport } from '../../../src/ops/etcd/http-transport.ts';

const CREDENTIALS = { ca: null, cert: null, key: null, user: null, password: null };
const MEMBERS = [
  { ID: '1', name: 'n1', clientURLs: ['http://127.0.0.1:1'] },
  { ID: '4', name: 'n4', clientURLs: [] as string[] },
];

/** Answers as the member n4, which leads. */
const server = createServer((request, response) => {
  request.resume();
  const header = { cluster_id: '7', member_id: '4', revision: '9', raft_term: '2' };
  const answers: Readonly<Record<string, object>> = {
    '/v3/cluster/member/list': { header, members: MEMBERS },
    '/v3/maintenance/status': { header, version: '3.4.23', leader: '4', raftIndex: '8', raftTerm: '2', dbSize: '4096' },
  };
  const answer = answers[request.url ?? ''];
  response.writeHead(answer === undefined ? 404 : 200).end(JSON.stringify(answer ?? { error: 'Not Found', code: 5 }));
});
beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  MEMBERS[1]?.clientURLs.push(`http://127.0.0.1:${typeof address === 'object' && address !== null ? address.port : 0}`);
});
afterAll(() => server.close());

it('takes the state of its own processes from the system, and of a member that was started elsewhere from its answers', async () => {
  const transport = new EtcdTransport(CREDENTIALS);
  const members = MEMBERS.map(({ ID, clientURLs, name }) => ({
    ...{ id: asNodeId(name), memberId: ID, url: clientURLs[0] ?? '', peerUrls: [], isLearner: false, hasStarted: true },
  }));
  const local: LocalEtcdMemberController = {
    ...{ capabilities: [], ownsNodes: false, act: () => null, poll: async () => [], detach: () => {}, close: async () => {} },
  };
  const driver = new EtcdDriver({
    ...{ name: 'lab', dir: '/lab', caller: new EtcdGatewayCaller(transport, members), known: new Map(), local, watch: false },
    findProcess: async (id) => (id === 'n1' ? { state: 'paused', pid: 4_211 } : null),
  });
  await driver.refresh(500);
  await driver.poll();
  expect(driver.status().nodes.map(({ id, pid, state }) => [id, state, pid])).toEqual([
    ['n1', 'paused', 4_211],
    ['n4', 'up', null],
  ]);
  // Without /debug/vars and /metrics, as behind a proxy, the status is enough to know the leader.
  expect(driver.status()).toMatchObject({ leader: 'n4', term: 2 });
  await driver.close();
});
