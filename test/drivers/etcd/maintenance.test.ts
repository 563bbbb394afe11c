import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import type { ActionOptions } from '../../../src/cluster/actions.ts';
import { createWriteProtection, withWriteGate } from '../../../src/cluster/write-gate.ts';
import { openEtcdCluster } from '../../../src/drivers/etcd/open-etcd.ts';
import { NO_CREDENTIALS } from '../../../src/drivers/etcd/transport/transport.ts';
import { type FakeRequest, fakeEtcd } from '../../support/fake-etcd.ts';

const STATUS = { version: '3.4.23', leader: '1', raftIndex: '8', raftTerm: '2', dbSize: '4096' };
const DEFRAGMENT = 'maintenance/defragment';

/** Two members, of which n1 leads. A request gets no answer if `hangs` says so. */
async function openPair(hangs: (member: number, request: FakeRequest) => boolean) {
  const listed: object[] = [];
  const members = await Promise.all(
    [1, 2].map((member) =>
      fakeEtcd({ member }, (request) =>
        hangs(member, request)
          ? null
          : {
              'cluster/member/list': { members: listed },
              'cluster/member/add': { member: { ID: 4 } },
              'maintenance/status': STATUS,
            }[request.path],
      ),
    ),
  );

  listed.push(
    ...members.map(({ url }, at) => ({ ID: at + 1, name: `n${at + 1}`, clientURLs: [url] })),
  );

  const urls = members.map(({ url }) => url);
  const etcd = await openEtcdCluster(urls, { watch: false, credentials: NO_CREDENTIALS });
  onTestFinished(() => etcd.close());
  await etcd.refresh(20_000);
  const driver = withWriteGate(etcd, createWriteProtection({ isOpen: true, pinned: null }));
  const defragment = (options: ActionOptions = {}) =>
    driver.act({ type: 'defragment', nodes: ['n1', 'n2'].map(asNodeId) }, options);
  return { defragment, driver, members };
}

describe('defragment', () => {
  it('reports each member, and skips one that falls silent before its turn', async () => {
    let hasBegun = false;
    const { defragment, members } = await openPair((member, { path }) => {
      hasBegun ||= path === DEFRAGMENT;
      return hasBegun && member === 1;
    });

    const lines: string[] = [];
    await expect(defragment({ onProgress: (line) => lines.push(line) })).rejects.toThrow(
      /only 1 of 2 members: n2 .*Skipped n1: /,
    );

    expect(lines).toEqual(
      expect.arrayContaining([
        'defragmenting n2 (1 of 2)',
        expect.stringMatching(/^skipping n1: /),
      ]),
    );

    expect(members[0]?.requests.map(({ path }) => path)).not.toContain(DEFRAGMENT);
  });

  it('says that it waits, and after an interrupt what is done and what is unknown', async () => {
    const interrupt = new AbortController();
    const { defragment } = await openPair((member, { path }) => {
      const hangs = member === 1 && path === DEFRAGMENT;
      if (hangs) vi.advanceTimersByTime(5_000);
      return hangs;
    });

    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const onProgress = (line: string): void => {
      if (line.startsWith('still waiting for n1')) interrupt.abort();
    };

    await expect(defragment({ signal: interrupt.signal, onProgress })).rejects.toThrow(
      /only 1 of 2 members: n2 .*n1 received the request, and may still run it/,
    );
  });

  it('asks no further member after an interrupt', async () => {
    const { defragment, members } = await openPair(() => false);
    await expect(defragment({ signal: AbortSignal.abort() })).rejects.toThrow(
      /No member was defragmented/,
    );
    expect(members.flatMap(({ requests }) => requests).map(({ path }) => path)).not.toContain(
      DEFRAGMENT,
    );
  });
});

it('stops waiting for a compaction at an interrupt', async () => {
  const interrupt = new AbortController();
  const { driver } = await openPair((_, { path }) => {
    if (path === 'kv/compaction') interrupt.abort();
    return interrupt.signal.aborted;
  });
  await expect(
    driver.act({ type: 'compact', revision: 5 }, { signal: interrupt.signal }),
  ).rejects.toMatchObject({
    outcome: 'unknown',
  });
});

it('says why faults and elect do not work on an attached etcd', async () => {
  const { driver } = await openPair(() => false);
  await expect(driver.act({ type: 'undo' })).rejects.toThrow(
    'it needs nodes that raftkv-tui start has launched',
  );
  await expect(driver.act({ type: 'campaign', node: asNodeId('n1') })).rejects.toThrow(
    /^elect does not work .* use transfer/,
  );
});

it.each([
  ['10.0.0.4', 'http://10.0.0.4:2380'],
  ['host4', 'http://0.0.0.0:2380'],
])('tells a new member at %s where to listen for its peers', async (host, url) => {
  const { driver } = await openPair(() => false);
  const address = { host, port: 2_380 };
  const added = await driver.act({
    type: 'add-member',
    node: null,
    address,
    out: null,
    staysLearner: false,
    force: false,
  });
  expect(added.text).toContain(` --listen-peer-urls ${url} `);
});

// The bug: a member stops when it is removed, so it left the outcome of its own removal unknown.
it.each([1, 2])('asks another member to remove n%i', async (member) => {
  const { driver, members } = await openPair(() => false);
  await driver.act({ type: 'remove-member', node: asNodeId(`n${member}`), force: false });
  const wasAsked = members.map(({ requests }) =>
    requests.some(({ path }) => path === 'cluster/member/remove'),
  );
  expect(wasAsked).toEqual([member !== 1, member !== 2]);
});

it('marks a member change without an answer, so that the advice is about members and not keys', async () => {
  const arrived = Promise.withResolvers<number>();
  const { driver, members } = await openPair((member, { path }) => {
    if (path === 'cluster/member/remove') arrived.resolve(member);
    return path === 'cluster/member/remove';
  });
  const removal = driver
    .act({ type: 'remove-member', node: asNodeId('n2'), force: false })
    .catch((error) => error);
  members[(await arrived.promise) - 1]?.close();
  expect(await removal).toMatchObject({ outcome: 'unknown', data: { reason: 'member-change' } });
});
