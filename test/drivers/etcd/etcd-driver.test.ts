import { createHash } from 'node:crypto';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import type { ClusterDriver } from '../../../src/cluster/driver.ts';
import { EtcdCaller } from '../../../src/drivers/etcd/caller.ts';
import {
  EtcdDriver,
  type LocalEtcdMemberController,
} from '../../../src/drivers/etcd/etcd-driver.ts';
import { openEtcdCluster } from '../../../src/drivers/etcd/open-etcd.ts';
import { EtcdTransport, NO_CREDENTIALS } from '../../../src/drivers/etcd/transport/transport.ts';
import { runCommand } from '../../process/run-command.ts';
import { type FakeAnswer, fakeEtcd } from '../../support/fake-etcd.ts';

const REFRESH_MS = 20_000;
const STATUS = { version: '3.4.23', leader: '1', raftIndex: '8', raftTerm: '2', dbSize: '4096' };

/** Opens n1 by its URL. It advertises n2 at `second`, on the same machine. */
async function openWith(
  second: string,
  answer: FakeAnswer = () => undefined,
  refreshMs = REFRESH_MS,
) {
  const first = await fakeEtcd({ member: 1 }, (request): ReturnType<FakeAnswer> => {
    const members = [first.url, second].map((url, at) => ({
      ID: at + 1,
      name: `n${at + 1}`,
      clientURLs: [url],
      peerURLs: [url],
    }));
    return (
      answer(request) ??
      { 'cluster/member/list': { members }, 'maintenance/status': STATUS }[request.path]
    );
  });

  const driver = await openEtcdCluster([first.url], { watch: false, credentials: NO_CREDENTIALS });
  onTestFinished(() => driver.close());
  await driver.refresh(refreshMs);
  return { driver, first };
}

async function closedPort(): Promise<string> {
  const { url, close } = await fakeEtcd({ member: 2 });
  close();
  return url;
}

const secondOf = (driver: ClusterDriver) => driver.status().nodes[1];

it('takes the state of its own processes from the system, and of a member that was started elsewhere from its answers', async () => {
  const stopped = await closedPort();
  const running = await fakeEtcd({ member: 4 }, ({ path }) => {
    if (path === 'cluster/member/list') return { members: listed };
    return path === 'maintenance/status' ? { ...STATUS, leader: '4' } : undefined;
  });

  const listed: object[] = [
    { ID: 1, name: 'n1', clientURLs: [stopped] },
    { ID: 4, name: 'n4', clientURLs: [running.url] },
  ];

  const local: LocalEtcdMemberController = {
    handlers: {},
    ownsNodes: false,
    retire: async () => [],
    reviveProxy: async () => false,
    poll: async () => ({ faults: [] }),
    detach: () => {},
    close: async () => {},
  };

  const driver = new EtcdDriver({
    name: 'lab',
    dir: '/lab',
    local,
    watch: false,
    caller: new EtcdCaller(new EtcdTransport([stopped, running.url], NO_CREDENTIALS), []),
    findProcess: async (id) => (id === 'n1' ? { state: 'paused', pid: 4_211 } : null),
  });

  onTestFinished(() => driver.close());
  await driver.refresh(REFRESH_MS);
  expect(driver.status().nodes.map(({ id, pid, state }) => [id, state, pid])).toEqual([
    ['n1', 'paused', 4_211],
    ['n4', 'up', null],
  ]);

  // Without /debug/vars and /metrics, as behind a proxy, the status is enough to know the leader.
  expect(driver.status()).toMatchObject({ leader: 'n4', term: 2 });
});

it('sends no call for keys to a member that it discovered, even when the endpoint is gone', async () => {
  const second = await fakeEtcd({ member: 2 }, ({ path }) =>
    path === 'maintenance/status' ? STATUS : undefined,
  );
  const { driver, first } = await openWith(second.url);
  expect(secondOf(driver)).toMatchObject({ state: 'up', status: { role: 'follower' } });
  first.close();
  await expect(driver.kv.get('k', { deadlineMs: 300 })).rejects.toThrow(/add them to --endpoints/);
  await expect(driver.kv.delete('k', { deadlineMs: 300 })).rejects.toThrow(first.url);
  expect(second.requests.filter(({ path }) => path.startsWith('kv/'))).toEqual([]);
});

it('reports a cancelled read as such, without advice on the endpoints', async () => {
  const second = await fakeEtcd({ member: 2 }, ({ path }) =>
    path === 'maintenance/status' ? STATUS : undefined,
  );

  const { driver } = await openWith(second.url);
  const stop = new AbortController();
  const calls = [
    driver.kv.get('k', { signal: stop.signal }),
    driver.kv.get('k', { signal: AbortSignal.abort() }),
  ];

  stop.abort();
  const reason = {
    name: 'AbortError',
    outcome: 'definite',
    message: 'the call was cancelled, and has changed nothing',
  };

  expect(await Promise.allSettled(calls)).toMatchObject([{ reason }, { reason }]);
});

it('reports a write that is cancelled in flight as aborted, with an unknown outcome', async () => {
  const stop = new AbortController();
  const { driver } = await openWith(await closedPort(), ({ path }) => {
    if (path === 'kv/put' || path === 'kv/txn') stop.abort();
    return undefined;
  });

  await expect(driver.kv.put('k', 'v', { signal: stop.signal })).rejects.toMatchObject({
    name: 'AbortError',
    outcome: 'unknown',
  });
});

it('refuses endpoints of different clusters, also if they tell their ids only after a login', async () => {
  const answer: FakeAnswer = ({ path, token }) => {
    if (path === 'auth/authenticate') return { token: 't' };
    return token === undefined ? { code: 3, message: 'etcdserver: user name is empty' } : undefined;
  };

  const members = await Promise.all(
    [7, 8].map((cluster) => fakeEtcd({ cluster, member: 1 }, answer)),
  );

  const credentials = { ...NO_CREDENTIALS, user: 'root', password: 'secret' };
  await expect(
    openEtcdCluster(
      members.map(({ url }) => url),
      { watch: false, credentials },
    ),
  ).rejects.toThrow(/different clusters/);
});

describe('a member that has never answered', () => {
  it.each([
    [1, { unknown: expect.stringMatching(/nothing listens/) }],
    [null, { unknown: expect.stringMatching(/nothing listens/) }],
    [0, { state: 'down', unknown: undefined, silence: 'it is not connected to n1' }],
  ])('is down only if its peers say so (connected: %s)', async (active, expected) => {
    const page =
      active === null ? undefined : `etcd_network_active_peers{Local="1",Remote="2"} ${active}\n`;
    const { driver } = await openWith(await closedPort(), ({ path }) =>
      path === '/metrics' ? page : undefined,
    );
    expect(secondOf(driver)).toMatchObject(expected);
  });

  it('is paused, not down, if it accepts connections and its peers have lost it', async () => {
    const silent = await fakeEtcd({ member: 2 }, () => null);
    const page = 'etcd_network_active_peers{Local="1",Remote="2"} 0\n';
    const { driver } = await openWith(
      silent.url,
      ({ path }) => (path === '/metrics' ? page : undefined),
      500,
    );
    expect(secondOf(driver)).toMatchObject({ state: 'paused', unknown: undefined });
  });

  it('can be the leader', async () => {
    const follower = { ...STATUS, leader: '2' };
    const { driver } = await openWith(await closedPort(), ({ path }) =>
      path === 'maintenance/status' ? follower : undefined,
    );
    expect(driver.status().leader).toBe('n2');
    await expect(driver.act({ type: 'transfer', to: asNodeId('n1') })).rejects.toThrow(
      /--endpoints/,
    );
  });
});

it.each([
  [
    'the status',
    {
      'maintenance/status': {
        ...STATUS,
        errors: ['memberID:2 alarm:NOSPACE ', 'memberID:255 alarm:CORRUPT '],
      },
    },
  ],
  [
    'the list of alarms if the status is denied',
    {
      'maintenance/status': { code: 7, message: 'etcdserver: permission denied' },
      'maintenance/alarm': {
        alarms: [
          { memberID: 2, alarm: 'NOSPACE' },
          { memberID: 255, alarm: 'CORRUPT' },
        ],
      },
    },
  ],
])(
  'finds alarms of silent and of former members in %s',
  async (_, answers: Readonly<Record<string, object>>) => {
    const { driver, first } = await openWith(await closedPort(), ({ path }) => answers[path]);
    expect(secondOf(driver)?.alarms).toEqual(['no-space']);
    expect(driver.status().databases?.formerAlarms).toEqual([{ memberId: 'ff', alarm: 'corrupt' }]);
    expect(first.requests.filter(({ path }) => /hash/.test(path))).toEqual([]);
  },
);

it('says in text and exit code that a result is partial', async () => {
  const { first } = await openWith(await closedPort());
  const run = (...args: string[]) =>
    runCommand([...args, '--endpoints', first.url], { XDG_CONFIG_HOME: '/nonexistent' });
  expect(await run('status')).toMatchObject({ exit: 1, out: expect.stringContaining('1 unknown') });
  expect(await run('doctor')).toMatchObject({
    exit: 1,
    out: expect.stringMatching(
      /n2 were not compared: [^\n]*nothing listens.*n1 were not compared/s,
    ),
  });

  expect(await run('defragment', 'all')).toMatchObject({
    exit: 1,
    err: expect.stringMatching(/defragmenting n1.*only 1 of 2.*Skipped n2: .*nothing listens/s),
  });

  expect(first.requests.filter(({ path }) => path === 'maintenance/defragment')).toHaveLength(1);
});

it.each([
  ['9000', 7_000, 9_000],
  ['0', 7_000, 7_000],
  ['0', 0, null],
  ['-1', -1, null],
])(
  'prefers the quota of the status (%s) to that of the metrics (%d)',
  async (dbSizeQuota, metric, quotaBytes) => {
    const answers: Readonly<Record<string, object | string>> = {
      'maintenance/status': { ...STATUS, dbSizeQuota },
      '/metrics': `etcd_server_quota_backend_bytes ${metric}\n`,
    };
    const { driver } = await openWith(await closedPort(), ({ path }) => answers[path]);
    expect(driver.status().nodes[0]?.database).toMatchObject({ quotaBytes });
  },
);

it('refuses a snapshot whose checksum is wrong or missing', async () => {
  const database = Buffer.alloc(100, 'x');
  const checksum = createHash('sha256').update(database).digest();
  let parts = [database, checksum];
  const lines = (): string =>
    parts
      .map((blob) => `${JSON.stringify({ result: { blob: blob.toString('base64') } })}\n`)
      .join('');

  const { driver } = await openWith(await closedPort(), ({ path }) =>
    path === 'maintenance/snapshot' ? lines() : undefined,
  );

  const save = async (): Promise<readonly Buffer[]> => {
    const saved: Buffer[] = [];
    for await (const { bytes } of driver.snapshots.stream(new AbortController().signal)) {
      saved.push(bytes);
    }
    return saved;
  };

  expect(await save()).toEqual(parts);
  for (parts of [[database], [database.subarray(1), checksum]]) {
    await expect(save()).rejects.toThrow(/checksum/);
  }
});

it.each([2 ** 33, Number.POSITIVE_INFINITY])(
  'overflows no timer with a deadline of %d ms',
  async (deadlineMs) => {
    const { driver } = await openWith(await closedPort(), ({ path }) =>
      path === 'kv/range' ? {} : undefined,
    );
    const warn = vi.spyOn(process, 'emitWarning');
    onTestFinished(() => warn.mockRestore());
    expect(await driver.kv.get('color', { deadlineMs })).toMatchObject({ kv: null });
    expect(warn).not.toHaveBeenCalled();
  },
);
