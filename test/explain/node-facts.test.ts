import { expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../src/base/brand.ts';
import { realClock } from '../../src/base/clock.ts';
import { toPublishedEvent } from '../../src/cluster/driver.ts';
import {
  addEventFacts,
  addLogLineFacts,
  addNodeFacts,
  addStatusFacts,
} from '../../src/cluster/status/add-facts.ts';
import {
  hasRefusal,
  isHandshakeRefused,
  listAwaited,
  listLoggedCommands,
  reachesHaltedPeer,
  shortageKind,
} from '../../src/explain/node-facts.ts';
import { connectError } from '../../src/protocol/connection/connect.ts';
import { describeConnectError } from '../../src/protocol/connection/connect-problem.ts';
import { REFUSAL_KIND_HEADER } from '../../src/protocol/connection/handshake.ts';
import { raftLogRowSchema } from '../../src/protocol/status/log-row-schema.ts';
import type { LogRow, PeerConnectionStatus } from '../../src/protocol/status/status.ts';
import { encodeBatch } from '../../src/store/kv/batch-text.ts';
import { encodeKvCommand } from '../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../src/store/kv/commands.ts';
import { ConnectionGate } from '../../src/store/net/connection-gate.ts';
import { PEER_HANDSHAKE_HEADERS as HEADERS } from '../../src/store/net/handshake-authenticator.ts';
import { MEMBER_LIST_HTTP_HEADER } from '../../src/store/net/peers/member-list-header.ts';
import { PROTOCOL_HEADERS } from '../../src/store/net/peers/protocol.ts';
import { GrowthGuard } from '../../src/store/replica/growth-guard.ts';
import { formatRaftLogRow } from '../../src/store/replica/log-row.ts';
import { fakeClusterStatus, fakeEvent, fakeIds, fakeStatus } from '../support/fake-picture.ts';

const rowOf = (data: string): LogRow =>
  formatRaftLogRow({
    index: asLogIndex(1),
    term: asTerm(1),
    time: asWallClockTime(0),
    kind: 'command',
    data,
  });
function loadLink(fields: Partial<PeerConnectionStatus>): PeerConnectionStatus {
  const link = { peer: asNodeId('n2'), connected: false, rttMs: null, queuedBytes: 0, ...fields };
  return addStatusFacts({ ...fakeStatus('n1'), links: [link] }).links[0] ?? expect.unreachable();
}

const encode = (command: object): string =>
  encodeKvCommand({ ...command, request: null } as KvCommand);
const only = (step: object): object => ({
  type: 'transaction',
  compares: [],
  success: [step],
  failure: [],
});

it.each([
  [{ type: 'open-session' }, { type: 'open-session' }],
  [
    { type: 'put', key: 'x', value: 'a b' },
    { type: 'put', key: 'x', value: 'a b' },
  ],
  [
    { type: 'put', key: 'x', value: 'v'.repeat(500) },
    { type: 'put', key: 'x', value: expect.stringMatching(/^v{100,119}…$/), isCut: true },
  ],
  [
    { type: 'delete', key: 'x' },
    { type: 'delete', key: 'x' },
  ],
  [
    { type: 'cas', key: 'x', expect: null, value: '1' },
    { type: 'cas', key: 'x', value: '1' },
  ],
  [
    { type: 'cas', key: 'x', expect: '', value: '1' },
    { type: 'cas', key: 'x', expect: '', value: '1' },
  ],
  [
    only({ type: 'put', key: 'x', value: '1', lease: 7 }),
    { type: 'put', key: 'x', value: '1', hasLease: true },
  ],
  [
    only({ type: 'put', key: 'x', value: '\udcff', lease: null }),
    { type: 'put', key: 'x', valueBytes: 1 },
  ],
  [only({ type: 'delete', start: 'x', end: 'x\0' }), { type: 'delete', key: 'x' }],
])('finds the command in the fields of a row (%#)', (command, fields) => {
  const row = raftLogRowSchema().parse(rowOf(encode(command)));
  const expected = { count: 1, listed: [{ ...fields, text: row.text }] };
  expect(listLoggedCommands({ ...row, text: 'reworded' })).toEqual(expected);
});

it('lists the first writes of a batch, whatever their values look like', () => {
  const value = '1", put b "2';
  const { count, listed } = listLoggedCommands(
    rowOf(encodeBatch(Array(50).fill(encode({ type: 'put', key: 'a', value })))),
  );
  expect(count).toBe(50);
  expect(listed).toMatchObject(Array(6).fill({ key: 'a', value }));
});

it.each(['ws://a:1', 'wss://a:1'])(
  'drops the hint about TLS from a failed connection to %s',
  (url) => {
    const failure = describeConnectError(
      url,
      Object.assign(new Error('reset'), { code: 'ECONNRESET' }),
    );
    expect(failure).toContain('TLS');
    expect(loadLink({ failure }).failure).toMatch(/\(ECONNRESET\)$/);
  },
);

it.each([
  ['quota', 100],
  ['memory', null],
])('recognizes a shortage of %s', (kind, quotaBytes) => {
  const readMemory = () => [
    { limit: 'the memory of this machine', usedBytes: 100, limitBytes: 100 },
  ];
  const shortage = new GrowthGuard({
    id: 'n1',
    quotaBytes,
    now: () => 0,
    readMemory,
    onChange: () => {},
  }).shortage(100);
  expect(shortage && shortageKind(shortage)).toBe(kind);
});

it('takes the field beside a sentence, and reads the sentence only without it', () => {
  const waitsFor = 'n3 has an empty disk and waits for n2, n4 to answer';
  expect(listAwaited(addStatusFacts({ ...fakeStatus('n3'), waitsFor }))).toEqual(['n2', 'n4']);
  expect(
    listAwaited(addStatusFacts({ ...fakeStatus('n3'), waitsFor, awaitedPeers: fakeIds(1) })),
  ).toEqual(['n1']);
  expect(
    shortageKind({ refusesWrites: true, detail: 'quota-1 uses 1 GiB of 1 GiB', kind: 'memory' }),
  ).toBe('memory');
  expect(addEventFacts(fakeEvent(1, 'elect n2')).action).toBe('campaign');
  expect(addEventFacts(fakeEvent(1, 'kill clients', { action: 'kill' })).action).toBe('kill');
});

it('leaves the type of the action out of the events that programs read', () => {
  expect(toPublishedEvent(fakeEvent(1, 'kill n1', { action: 'kill' }))).toStrictEqual(
    fakeEvent(1, 'kill n1'),
  );
});

it.each([
  ['other-cluster', { [HEADERS.cluster]: 'other' }],
  ['other-member', { [HEADERS.target]: 'n3' }],
  ['lease-reads', { [HEADERS.leases]: 'on' }],
  ['certificate', { [HEADERS.node]: 'n3' }],
  ['joining', { [MEMBER_LIST_HTTP_HEADER]: '0 n1,n3' }],
] as const)(
  'knows the refusal %s by its kind, and by its sentence only without one',
  (kind, change) => {
    const members = fakeIds(3);
    const gate = new ConnectionGate(
      {
        self: asNodeId('n1'),
        clusterId: 'own',
        members,
        memberList: () => ({ since: asLogIndex(0), voters: members }),
        tokens: [{ role: 'peer', token: 'secret', name: 'peer' }],
        hostNames: [],
        peerCertificates: true,
        log: () => {},
      },
      realClock,
    );

    const peer = {
      ...PROTOCOL_HEADERS,
      [HEADERS.cluster]: 'own',
      [HEADERS.node]: 'n2',
      [HEADERS.target]: 'n1',
      ...change,
    };

    const socket = {
      remoteAddress: '::1',
      authorized: true,
      getPeerCertificate: () => ({ subjectaltname: 'DNS:n2' }),
    };

    const verdict = gate.judge(
      {
        method: 'GET',
        url: '/',
        rawHeaders: [],
        socket,
        headers: { host: 'localhost', authorization: 'Bearer secret', ...peer },
      },
      { isClosing: false, takePlace: () => null },
    );
    if (verdict.ok) throw new Error('the peer was admitted');

    expect(
      hasRefusal({ refusal: 'reworded', refusalKind: verdict.headers[REFUSAL_KIND_HEADER] }, kind),
    ).toBe(true);

    expect(hasRefusal(loadLink({ refusal: verdict.hint }), kind)).toBe(true);
    expect(hasRefusal(loadLink({ refusal: verdict.hint, refusalKind: 'other' }), kind)).toBe(false);
  },
);

it.each([
  ['halted', reachesHaltedPeer, 'n2 does not serve: its disk is old'],
  ['refused', isHandshakeRefused, 'refused the connection (HTTP 403)'],
] as const)(
  'knows the failure %s by its kind, and by its sentence only without one',
  (failureKind, matches, failure) => {
    expect(matches(loadLink({ failure: 'reworded', failureKind }))).toBe(true);
    expect(matches(loadLink({ failure }))).toBe(true);
    expect(matches(loadLink({ failure, failureKind: 'other' }))).toBe(false);
  },
);

it('adds the facts that the last release states only in a sentence', () => {
  const status = addStatusFacts({
    ...fakeStatus('n1'),
    shortage: { refusesWrites: true, kind: 'memory', detail: 'the size of a file (ulimit -f)' },
    snapshotFailure: { error: 'ENOSPC: no space left on device', count: 1 },
  });

  expect(status).toMatchObject({
    shortage: { isFileSize: true },
    snapshotFailure: { isDiskFull: true },
  });
  expect(loadLink({ failure: 'no answer within 5 ms' }).failureCause).toBe('silent');
  expect(addLogLineFacts({ agoMs: 0, text: 'refused (peer: n2, a: b)' }).peer).toBe('n2');
});

it.each([
  ['ECONNREFUSED', 'not-listening'],
  ['EAI_AGAIN', 'no-such-host'],
  ['EHOSTUNREACH', 'silent'],
  ['ECONNRESET', 'reset'],
  ['CERT_HAS_EXPIRED', 'expired'],
  ['SELF_SIGNED_CERT_IN_CHAIN', 'untrusted'],
  ['EPERM', 'other'],
])('finds the same cause in the error %s and in its recorded sentence', (code, cause) => {
  const error = connectError('wss://a:1', Object.assign(new Error('failed'), { code }));
  const node = fakeClusterStatus(1).nodes[0] ?? expect.unreachable();
  expect(error.data.failureCause).toBe(cause);
  expect(addNodeFacts({ ...node, silence: error.message }).failureCause).toBe(cause);
  expect(
    addNodeFacts({ ...node, silence: error.message, failureCause: 'token' }).failureCause,
  ).toBe('token');
});

it.each([
  ['warn', 'stall n1,n2 2s', { nodes: ['n1', 'n2'], lengthMs: 2_000 }],
  ['warn', 'link n1 n3 --drop 10%', { nodes: ['n1', 'n3'] }],
  ['info', 'healed: isolate n1', { healedFault: 'isolate n1' }],
  ['info', 'healed: kill n1', {}],
] as const)('adds the facts of a recorded fault (%s: %s)', (severity, text, facts) => {
  const event = fakeEvent(1, text, { kind: 'fault', severity });
  const { nodes, lengthMs, healedFault } = event;
  expect({ nodes, lengthMs, healedFault }).toEqual(facts);
  expect(Object.keys(toPublishedEvent(event))).toEqual(Object.keys(fakeEvent(1, '')));
});
