import { describe, expect, it, onTestFinished } from 'vitest';
import { EtcdTransport, NO_CREDENTIALS } from '../../../../src/drivers/etcd/transport/transport.ts';
import { fakeEtcd } from '../../../support/fake-etcd.ts';

const TIMING = { timeoutMs: 20_000 };
const LOGIN = { user: 'root', password: 'secret' };

function transportTo(endpoints: readonly { readonly url: string }[], login = {}): EtcdTransport {
  const transport = new EtcdTransport(
    endpoints.map(({ url }) => url),
    { ...NO_CREDENTIALS, ...login },
  );
  onTestFinished(() => transport.close());
  return transport;
}

const giveToken = ({ path }: { readonly path: string }) =>
  path === 'auth/authenticate' ? { token: 't' } : undefined;

describe('a login', () => {
  it('is repeated when the token has expired', async () => {
    let logins = 0;
    const member = await fakeEtcd({ member: 1 }, ({ path, token }) => {
      if (path === 'auth/authenticate') return { token: `token-${++logins}` };
      return path === 'kv/range' && token !== 'token-2'
        ? { code: 16, message: 'etcdserver: invalid auth token' }
        : undefined;
    });
    await transportTo([member], LOGIN).call(member, 'Range', {}, TIMING);
    expect(logins).toBe(2);
  });

  it('is not needed while authentication is off', async () => {
    const off = { code: 9, error: 'etcdserver: authentication is not enabled' };
    const member = await fakeEtcd({ member: 1 }, ({ path }) =>
      path === 'auth/authenticate' ? off : undefined,
    );
    await transportTo([member], LOGIN).call(member, 'Range', {}, TIMING);
    expect(member.requests.at(-1)).toEqual({ path: 'kv/range', token: undefined });
  });

  it('does not wait for a silent endpoint, and a write behind it was not sent', async () => {
    const silent = await fakeEtcd({ member: 1 }, ({ path }) =>
      path === 'auth/authenticate' ? null : undefined,
    );
    const member = await fakeEtcd({ member: 2 }, giveToken);
    const transport = transportTo([silent, member], LOGIN);
    await transport.connect(silent, TIMING);
    const write = transport.call(silent, 'Put', {}, { timeoutMs: 200 });
    await Promise.all([
      expect(write).rejects.toMatchObject({ problem: 'timeout', wasSent: false }),
      transport.call(member, 'Range', {}, TIMING),
    ]);
  });
});

describe('an address that the user did not give', () => {
  it('gets the token, but never the password', async () => {
    const [given, found] = await Promise.all([
      fakeEtcd({ member: 1 }, giveToken),
      fakeEtcd({ member: 2 }, giveToken),
    ]);
    const transport = transportTo([given], LOGIN);
    await transport.connect(given, TIMING);
    await transport.call({ url: found.url, memberId: '2' }, 'Defragment', {}, TIMING);
    expect(found.requests.map(({ path }) => path)).not.toContain('auth/authenticate');
    expect(found.requests.at(-1)).toEqual({ path: 'maintenance/defragment', token: 't' });
  });

  it.each([
    [{ cluster: 8, member: 2 }, false, /another cluster/],
    [{ member: 3 }, false, /another member/],
    [{ member: 2 }, true, /only after a login/],
  ])(
    'gets neither call nor token if it answers as %j (hidden: %s)',
    async (ids, isHidden, message) => {
      const given = await fakeEtcd({ member: 1 }, giveToken);
      const found = await fakeEtcd(ids, () =>
        isHidden ? { code: 3, message: 'etcdserver: user name is empty' } : undefined,
      );

      const transport = transportTo([given], LOGIN);
      await transport.call(given, 'Range', {}, TIMING);
      await expect(
        transport.call({ url: found.url, memberId: '2' }, 'Defragment', {}, TIMING),
      ).rejects.toThrow(message);

      expect(
        found.requests.filter(
          ({ path, token }) => token !== undefined || /defragment|auth/.test(path),
        ),
      ).toEqual([]);
    },
  );
});

describe('an address that tells its ids only with a token', () => {
  const raft = { term: 2, vote: '0', commit: 1, lead: '1', raftState: 'StateFollower', applied: 1 };
  const PAGES = {
    '/debug/vars': (id: string) => JSON.stringify({ 'raft.status': { ...raft, id } }),
    '/metrics': (id: string) =>
      `# TYPE etcd_server_id gauge\netcd_server_id{server_id="${id}"} 1\n`,
  };

  /** Defragments the member 0x1a at an address that shows `pageId` on `page`. */
  async function defragment(
    ids: { cluster?: number; member: number },
    page: keyof typeof PAGES,
    pageId: string,
  ) {
    const given = await fakeEtcd({ member: 1 }, giveToken);
    const found = await fakeEtcd(ids, ({ path, token }) => {
      if (path.startsWith('/')) return path === page ? PAGES[page](pageId) : undefined;
      return token === undefined
        ? { code: 3, message: 'etcdserver: user name is empty' }
        : undefined;
    });

    const transport = transportTo([given], LOGIN);
    await transport.call(given, 'Range', {}, TIMING);
    const outcome = await transport
      .call({ url: found.url, memberId: '1a' }, 'Defragment', {}, TIMING)
      .then(() => 'done', String);

    expect(found.requests.map(({ path }) => path)).not.toContain('auth/authenticate');
    return {
      outcome,
      withToken: found.requests.filter(({ token }) => token !== undefined).map(({ path }) => path),
    };
  }

  it.each(['/debug/vars', '/metrics'] as const)('is identified by %s', async (page) => {
    const withToken = ['maintenance/status', 'maintenance/defragment'];
    expect(await defragment({ member: 0x1a }, page, '1a')).toEqual({ outcome: 'done', withToken });
  });

  it.each([
    [{ member: 3 }, '3', 'another member', []],
    [{ member: 3 }, '1a', 'another member', ['maintenance/status']],
    [{ cluster: 8, member: 0x1a }, '1a', 'another cluster', ['maintenance/status']],
  ])('gets no call if it is %j, and its page says %s', async (ids, pageId, problem, withToken) => {
    expect(await defragment(ids, '/metrics', pageId)).toEqual({
      outcome: expect.stringContaining(problem),
      withToken,
    });
  });
});

it('understands refusals of both generations of the gateway', async () => {
  const refusals: Readonly<Record<string, object>> = {
    'kv/put': { error: 'old', code: 9 },
    'kv/txn': { code: 9, message: 'new' },
  };

  const member = await fakeEtcd({ member: 1 }, ({ path }) => refusals[path]);
  const transport = transportTo([member]);
  await expect(transport.call(member, 'Put', {}, TIMING)).rejects.toMatchObject({
    grpcCode: 9,
    message: 'old',
  });

  await expect(transport.call(member, 'Txn', {}, TIMING)).rejects.toMatchObject({
    grpcCode: 9,
    message: 'new',
  });
});

it('tells whether a request can have arrived', async () => {
  const member = await fakeEtcd({ member: 1 }, ({ path }) =>
    path === 'kv/put' ? null : undefined,
  );

  const transport = transportTo([member]);
  await transport.connect(member, TIMING);
  await expect(transport.call(member, 'Put', {}, { timeoutMs: 100 })).rejects.toMatchObject({
    wasSent: true,
    problem: 'timeout',
  });

  member.close();
  await expect(transport.call(member, 'Put', {}, TIMING)).rejects.toMatchObject({
    wasSent: false,
    message: expect.stringMatching(/nothing listens/),
  });
});
