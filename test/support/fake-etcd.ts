/** A member of etcd with a JSON gateway only, which answers as a test says. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

export interface FakeRequest {
  /** Without `/v3/`. */
  readonly path: string;
  readonly token: string | undefined;
  /** Present if the caller wants a refusal while there is no leader. */
  readonly needsLeader?: true;
}

/** An object with `code` is a refusal, a string a page. Null: no answer. Undefined: the default. */
export type FakeAnswer = (request: FakeRequest) => object | string | null | undefined;

export async function fakeEtcd(
  ids: { readonly cluster?: number; readonly member: number },
  answer: FakeAnswer = () => undefined,
): Promise<{ readonly url: string; readonly requests: FakeRequest[]; readonly close: () => void }> {
  const requests: FakeRequest[] = [];
  const header = {
    cluster_id: String(ids.cluster ?? 7),
    member_id: String(ids.member),
    revision: '9',
    raft_term: '2',
  };

  const server = createServer((request, response) => {
    request.resume();
    const { authorization: token, 'grpc-metadata-hasleader': hasLeader } = request.headers;
    const asked: FakeRequest = {
      path: (request.url ?? '').replace('/v3/', ''),
      token,
      ...(hasLeader === 'true' && { needsLeader: true }),
    };

    requests.push(asked);
    const body = answer(asked);
    if (body === null) return;
    if (typeof body === 'string') return void response.end(body);
    if (body === undefined && request.method === 'GET') return void response.writeHead(404).end();

    response
      .writeHead(body !== undefined && 'code' in body ? 400 : 200)
      .end(JSON.stringify({ header, ...body }));
  });

  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const close = (): void => void server.close().closeAllConnections();
  onTestFinished(close);
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests, close };
}
