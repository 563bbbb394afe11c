import { createServer, type Server } from 'node:http';
import { afterEach, describe, expect, it } from 'vitest';
import { type EtcdCredentials, EtcdTransport } from '../../../src/ops/etcd/http-transport.ts';

type Answer = (path: string, authorization: string | undefined) => { readonly status: number; readonly body: object } | null;

const CREDENTIALS: EtcdCredentials = { ca: null, cert: null, key: null, user: null, password: null };
const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0)) close();
});

/** A member on this machine that answers as the test says; null: never. */
async function listen(answer: Answer): Promise<string> {
  const server: Server = createServer((request, response) => {
    request.resume();
    const reply = answer(request.url ?? '', request.headers.authorization);
    if (reply !== null) response.writeHead(reply.status).end(JSON.stringify(reply.body));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  closers.push(
    () => server.closeAllConnections(),
    () => server.close(),
  );
  const address = server.address();
  return `http://127.0.0.1:${typeof address === 'object' && address !== null ? address.port : 0}`;
}

function transportFor(credentials: Partial<EtcdCredentials> = {}): EtcdTransport {
  const transport = new EtcdTransport({ ...CREDENTIALS, ...credentials });
  closers.push(() => transport.close());
  return transport;
}

describe('a call of the gateway', () => {
  it('logs in first, and once more when the token has expired', async () => {
    let logins = 0;
    const url = await listen((path, authorization) => {
      if (path === '/v3/auth/authenticate') {
        logins += 1;
        return { status: 200, body: { token: `token-${logins}` } };
      }
      const isValid = authorization === `token-${logins}` && logins !== 1;
      return isValid ? { status: 200, body: {} } : { status: 401, body: { code: 16, message: 'etcdserver: invalid auth token' } };
    });
    const transport = transportFor({ user: 'root', password: 'secret' });
    expect(await transport.call(url, 'kv/range', {}, { timeoutMs: 1_000 })).toEqual({});
    expect(logins).toBe(2);
  });

  it('logs in with each member by itself while none has given a token', async () => {
    const silent = await listen(() => null);
    const url = await listen((path) => ({ status: 200, body: path.endsWith('authenticate') ? { token: 't' } : {} }));
    const transport = transportFor({ user: 'root', password: 'secret' });
    const [first, second] = [silent, url].map((each) => transport.call(each, 'kv/range', {}, { timeoutMs: 300 }));
    await expect(second).resolves.toEqual({});
    await expect(first).rejects.toMatchObject({ isTimeout: true });
  });

  it('understands refusals of both generations of the gateway', async () => {
    const url = await listen((path) => ({
      status: 400,
      body: path.endsWith('old')
        ? { error: 'etcdserver: not leader', message: 'etcdserver: not leader', code: 9 }
        : { code: 9, message: 'new' },
    }));
    const transport = transportFor();
    await expect(transport.call(url, 'old', {}, { timeoutMs: 1_000 })).rejects.toMatchObject({
      grpcCode: 9,
      message: 'etcdserver: not leader',
    });
    await expect(transport.call(url, 'new', {}, { timeoutMs: 1_000 })).rejects.toMatchObject({ grpcCode: 9, message: 'new' });
  });

  it('tells whether a request can have arrived', async () => {
    const silent = await listen(() => null);
    const transport = transportFor();
    await expect(transport.call(silent, 'kv/put', {}, { timeoutMs: 100 })).rejects.toMatchObject({
      wasSent: true,
      isTimeout: true,
    });
    closers.splice(0).forEach((close) => {
      close();
    });
    await expect(transportFor().call(silent, 'kv/put', {}, { timeoutMs: 1_000 })).rejects.toMatchObject({ wasSent: false });
  });
});
