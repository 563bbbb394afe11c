/** Logins, and the gateway's HTTP. */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { credentials } from '@grpc/grpc-js';
import { describe, expect, it } from 'vitest';
import {
  type CertificateWithKey,
  createCertificateAuthority,
  issueClientCertificate,
  issueNodeCertificate,
} from '../../../../src/hosting/system/certificates.ts';
import { bytes, EtcdNodes, tokenOf } from './nodes.ts';

const KEY = { key: bytes('k') };
const LOGIN = { authorization: tokenOf('client') };

async function open(
  nodes: EtcdNodes,
  path: string,
  body: string | null,
  headers: Record<string, string>,
): Promise<IncomingMessage> {
  const sent = request(`http://${nodes.endpoints[0]}${path}`, {
    method: body === null ? 'GET' : 'POST',
    headers,
    agent: false,
  });
  return (await once(sent.on('error', () => {}).end(body ?? ''), 'response'))[0];
}

async function post(
  nodes: EtcdNodes,
  path: string,
  body: string | null,
  headers: Record<string, string> = LOGIN,
): Promise<unknown> {
  const response = await open(nodes, path, body, headers);
  return { status: response.statusCode, ...JSON.parse(await text(response)) };
}

describe('the login', () => {
  it('is a token, as a password or with each call, until the token is removed', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const stranger = nodes.client(0, {});
    for (const method of ['Range', 'Put', 'Status', 'MemberList', 'LeaseLeases'] as const) {
      await expect(stranger.call(method, KEY)).rejects.toMatchObject({
        code: 16,
        details: expect.stringContaining('a login is needed'),
      });
    }

    await expect(stranger.stream('Watch').next()).rejects.toMatchObject({ code: 16 });
    await expect(
      stranger.call('Authenticate', { password: tokenOf('peer') }),
    ).rejects.toMatchObject({ code: 3 });

    await expect(
      nodes.client(0, { token: tokenOf('peer') }).call('Range', KEY),
    ).rejects.toMatchObject({ code: 16 });

    const { token } = await stranger.call('Authenticate', {
      name: 'any',
      password: tokenOf('client'),
    });

    await expect(stranger.call('Range', KEY)).rejects.toMatchObject({ code: 16 });
    const watch = nodes.client(0, { token }).stream('Watch');
    watch.send({ create_request: KEY });
    await watch.next();
    nodes.write('client.token', tokenOf('other'));
    await nodes.reload(0);
    await expect(watch.next()).rejects.toHaveProperty('code');
    await expect(nodes.client(0, { token }).call('Range', KEY)).rejects.toMatchObject({
      details: 'etcdserver: invalid auth token',
    });
  });

  it("is a certificate of the port's authority, which names its role", async () => {
    const authority = await createCertificateAuthority('test');
    const foreign = await createCertificateAuthority('test');
    const node = await issueNodeCertificate(authority, 'n0', '127.0.0.1');
    await using nodes = new EtcdNodes();
    for (const [name, pem] of Object.entries({
      ca: authority.certificate,
      crt: node.certificate,
      key: node.key,
    })) {
      nodes.write(name, pem);
    }

    await nodes.start(1, { tls: { caFile: 'ca', certFile: 'crt', keyFile: 'key' } });
    nodes.endpoints[0] = nodes.endpoints[0]?.replace('127.0.0.1', 'localhost') ?? '';
    const as = (own: CertificateWithKey | null) =>
      nodes.client(
        0,
        {},
        credentials.createSsl(
          bytes(authority.certificate),
          own && bytes(own.key),
          own && bytes(own.certificate),
        ),
      );

    const client = as(await issueClientCertificate(authority, 'app', false));
    const targetID = (await client.call('Put', KEY)).header?.member_id;
    await expect(client.call('MoveLeader', { targetID })).rejects.toMatchObject({ code: 7 });
    await as(await issueClientCertificate(authority, 'root', true)).call('MoveLeader', {
      targetID,
    });

    await expect(
      as(await issueClientCertificate(foreign, 'root', true)).call('Range', KEY),
    ).rejects.toMatchObject({ code: 16 });

    await expect(as(null).call('Range', KEY)).rejects.toMatchObject({ code: 16 });
  });

  it('can be turned off for programs, but not for web pages', async () => {
    await using nodes = await new EtcdNodes().start(1, { noLogin: true });
    expect(await post(nodes, '/v3/kv/put', '{"key":"aw=="}', {})).toMatchObject({
      status: 200,
      header: { revision: '2' },
    });

    for (const headers of [
      { origin: 'http://pages.test' },
      { 'sec-fetch-site': 'cross-site' },
      { host: 'rebound.test' },
    ]) {
      expect(await post(nodes, '/v3/kv/deleterange', '{"key":"aw=="}', headers)).toMatchObject({
        status: 403,
      });
    }

    expect((await nodes.client(0, {}).call('Range', KEY)).count).toBe(1);
  });
});

describe('the gateway', () => {
  it('tells a stranger only the version, the health and its own address', async () => {
    await using nodes = await new EtcdNodes().start(1);
    expect(await post(nodes, '/version', null, {})).toEqual({
      status: 200,
      etcdserver: '3.6.6',
      etcdcluster: '3.6.0',
      storage: '3.6.0',
    });

    expect(await post(nodes, '/health', null, {})).toEqual({
      status: 200,
      health: 'true',
      reason: '',
    });

    const members = [{ clientURLs: [`http://${nodes.endpoints[0]}`] }];
    expect(await post(nodes, '/v3/cluster/member/list', '{}', {})).toEqual({
      status: 200,
      members,
    });

    for (const path of ['kv/range', 'watch', 'maintenance/status']) {
      expect(await post(nodes, `/v3/${path}`, '{}', {})).toMatchObject({ status: 401 });
    }
  });

  it('names what is wrong with a request', async () => {
    await using nodes = await new EtcdNodes().start(1);
    for (const [path, body, status, message] of [
      ['/v3/kv/put', '{"key":"hello"}', 400, 'key must be base64'],
      ['/v3/kv/put', '{"key"', 400, 'not JSON'],
      [
        '/v3/kv/txn',
        `${'{"success":[{"request_txn":'.repeat(5_000)}{}${'}]}'.repeat(5_000)}`,
        400,
        'nested more than',
      ],
      ['/v3/kv/put', `{"value":"${'A'.repeat(2_400_000)}"}`, 400, 'request is too large'],
      ['/v3/watch', '[]', 400, 'not a series of JSON objects'],
      ['/v3beta/kv/put', '{"key":"aw==","lease":7}', 404, 'etcdserver: requested lease not found'],
      ['/v3/kv/range', null, 405, 'takes a POST'],
      ['/v3/cluster/member/add', '{}', 501, 'raftkv-tui member'],
      ['/v3/election/leader', '{}', 500, 'election: no leader'],
      ['/v2/keys', null, 404, '/v3/kv/range'],
    ] as const) {
      const answer = await post(nodes, path, body, { ...LOGIN, connection: 'keep-alive' });
      expect(answer).toMatchObject({ status, message: expect.stringContaining(message) });
    }
  });

  it("accepts the bodies that etcd's gateway accepts", async () => {
    await using nodes = await new EtcdNodes().start(1);
    await nodes.client().call('Put', KEY);
    for (const body of [
      '{"key":"aw==\\n"}',
      '{"key":"a\\r\\nw=\\n="}',
      '{"key":"aw"}',
      '{"key":[107]}',
      '{"key":"aw==","limit":" 1"}',
      '{"key":"aw==","note":"\\\\"}}',
      ' {"key":"aw=="}{"key":"bb=="}',
    ]) {
      expect(await post(nodes, '/v3/kv/range', body), body).toMatchObject({
        status: 200,
        kvs: [{ key: 'aw==' }],
      });
    }

    for (const body of ['null', ' \n']) {
      expect(await post(nodes, '/v3/maintenance/status', body)).toMatchObject({ status: 200 });
    }

    expect(await post(nodes, '/v3/kv/range', '{"key":[256]}')).toMatchObject({ status: 400 });
  });

  it('serves elections, and removes the key of a candidate that has left', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const etcd = nodes.client();
    for (const ID of [1, 2]) await etcd.call('LeaseGrant', { ID, TTL: 600 });
    const won = await post(
      nodes,
      '/v3/election/campaign',
      '{"name":"aw==","lease":1,"value":"YQ=="}',
    );

    expect(won).toMatchObject({ status: 200, leader: { key: btoa('k/1'), lease: '1' } });
    const observer = await open(nodes, '/v3/election/observe', '{"name":"aw=="}', LOGIN);
    const [line] = await once(
      createInterface({ input: observer }).on('error', () => {}),
      'line',
    );

    expect(JSON.parse(line)).toMatchObject({ result: { kv: { value: 'YQ==' } } });
    observer.destroy();
    const waiter = request(`http://${nodes.endpoints[0]}/v3/election/campaign`, {
      method: 'POST',
      headers: LOGIN,
      agent: false,
    });

    waiter.on('error', () => {}).end('{"name":"aw==","lease":2}');
    const count = async () => (await etcd.call('Range', { key: bytes('k/2') })).count;
    await expect.poll(count).toBe(1);
    waiter.destroy();
    await expect.poll(count).toBe(0);
  });

  it('streams a line for each message, and frees the watches of a client that has left', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const create = '{"create_request":{"key":"aw==","note":"}\\"{"}}';
    const response = await open(nodes, '/v3/watch', `${create}\n${create}}`, LOGIN);
    const lines = createInterface({ input: response.on('error', () => {}) })[
      Symbol.asyncIterator
    ]();

    const next = async () => JSON.parse((await lines.next()).value ?? '').result;
    expect([await next(), await next()]).toMatchObject([
      { created: true },
      { created: true, watch_id: '1' },
    ]);

    await nodes.client().call('Put', KEY);
    expect(await next()).toMatchObject({ events: [{ kv: { key: 'aw==', version: '1' } }] });
    expect(await nodes.own(0, 'node.status', {})).toMatchObject({
      etcdApi: { watches: 2, calls: { Watch: 2, Put: 1 } },
    });

    await lines.return?.();
    response.destroy();
    await expect
      .poll(() => nodes.own(0, 'node.status', {}))
      .toMatchObject({ etcdApi: { watches: 0 } });
  });
});
