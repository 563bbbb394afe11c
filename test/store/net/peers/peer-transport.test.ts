import { afterEach, describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, type NodeId } from '../../../../src/base/brand.ts';
import { realClock } from '../../../../src/base/clock.ts';
import { createSeededRandom, type RandomSource } from '../../../../src/base/random.ts';
import { dialWebSocket, REAL_DIAL_HOST } from '../../../../src/protocol/connection/connect.ts';
import { onClientWork } from '../../../../src/protocol/connection/long-turn.ts';
import { RpcSocket } from '../../../../src/protocol/connection/rpc/rpc-socket.ts';
import type { RaftMessage } from '../../../../src/protocol/raft/messages.ts';
import { PEER_HANDSHAKE_HEADERS } from '../../../../src/store/net/handshake-authenticator.ts';
import { type DiskGate, PeerTransport } from '../../../../src/store/net/peers/peer-transport.ts';
import { PROTOCOL_HEADERS } from '../../../../src/store/net/peers/protocol.ts';
import { closedDoor } from '../../../support/closed-door.ts';
import { CLUSTER, FakeNode, TOKENS } from '../../../support/fake-node.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');

/** Waits for things that are told by callbacks, in whatever order they come. */
class Happenings {
  readonly seen: string[] = [];
  #waiting: { readonly wanted: string; readonly resolve: () => void }[] = [];

  add(what: string): void {
    this.seen.push(what);
    for (const { resolve } of this.#waiting.filter(({ wanted }) => wanted === what)) resolve();
    this.#waiting = this.#waiting.filter(({ wanted }) => wanted !== what);
  }

  /** The next time from now on. */
  next(wanted: string): Promise<void> {
    return new Promise((resolve) => this.#waiting.push({ wanted, resolve }));
  }
}

interface Member {
  readonly node: FakeNode;
  readonly transport: PeerTransport;
  readonly told: Happenings;
  readonly messages: RaftMessage[];
}

const stops: (() => Promise<void>)[] = [];

afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop();
});

async function nowhere(): Promise<string> {
  const door = await closedDoor();
  stops.push(() => door.close());
  return door.url;
}

/**
 * The listening half of a member; what comes back makes the other half, which needs to know where
 * the peers listen.
 */
async function member(
  id: NodeId,
  peers: () => readonly { id: NodeId; url: string }[],
  urls = new Map<NodeId, string>(),
  random: RandomSource = createSeededRandom(1),
): Promise<(disks?: DiskGate) => Member> {
  const told = new Happenings();
  const messages: RaftMessage[] = [];
  let transport: PeerTransport | null = null;
  const node = await FakeNode.start({
    id,
    onPeer: (from, socket) => transport?.accept(from, socket),
  });

  urls.set(id, node.url);
  stops.push(() => node.stop());
  return (disks) => {
    transport = new PeerTransport({
      ...(disks && { disks }),
      self: id,
      clusterId: CLUSTER,
      token: TOKENS.peer,
      peers: peers(),
      tls: null,
      random,
      log: (_level, message, detail) => {
        told.add(message === 'cannot reach a peer' ? `not reached ${detail?.['peer']}` : message);
      },
      onMessage: (message) => {
        messages.push(message);
        told.add('message');
      },
      onPeerOpen: (peer) => told.add(`open ${peer}`),
      onReached: (peers) => told.add(`reached ${peers}`),
      onPeerClosed: (peer) => told.add(`closed ${peer}`),
      farewellMs: 50,
      host: { ...REAL_DIAL_HOST, onClientWork },
    });

    const made = transport;
    stops.push(async () => made.close());
    return { node, transport, told, messages };
  };
}

/** Two members that have found each other; `restart` makes the second anew, as after a crash. */
async function pair(): Promise<{ a: Member; b: Member; restart: () => Member }> {
  const urls = new Map<NodeId, string>();
  const address = (id: NodeId): { id: NodeId; url: string }[] => [{ id, url: urls.get(id) ?? '' }];
  const makeA = await member(n1, () => address(n2), urls);
  const makeB = await member(n2, () => address(n1), urls);
  const a = makeA();
  const b = makeB();
  const opened = [a.told.next('open n2'), b.told.next('open n1')];
  a.transport.start();
  b.transport.start();
  await Promise.all(opened);
  return { a, b, restart: makeB };
}

const timeoutNow = (from: NodeId, to: NodeId): RaftMessage => ({
  type: 'timeout-now',
  from,
  to,
  term: asTerm(3),
});

describe('two members', () => {
  it('exchange messages both ways, each over its own connection', async () => {
    const { a, b } = await pair();
    const arrivals = [a.told.next('message'), b.told.next('message')];
    a.transport.send(timeoutNow(n1, n2));
    b.transport.send(timeoutNow(n2, n1));
    await Promise.all(arrivals);
    expect(b.messages).toEqual([timeoutNow(n1, n2)]);
    expect(a.messages).toEqual([timeoutNow(n2, n1)]);
    expect(a.transport.links()).toMatchObject([
      { peer: n2, connected: true, queuedBytes: expect.any(Number) },
    ]);
  });

  it('hold votes back until the first handshake with each peer has ended', async () => {
    const urls = new Map<NodeId, string>();
    const address = (id: NodeId) => ({ id, url: urls.get(id) ?? '' });
    const absent = { id: asNodeId('n3'), url: await nowhere() };
    const makeA = await member(n1, () => [address(n2)], urls);
    const makeB = await member(n2, () => [address(n1), absent], urls);
    const disks = { isHalted: false, headers: () => ({}), report: () => {} } as unknown as DiskGate;
    const a = makeA();
    const b = makeB(disks);
    a.transport.start();
    await a.told.next('open n2');

    const last = { index: asLogIndex(1), term: asTerm(1) };
    a.transport.send({
      type: 'vote-request',
      from: n1,
      to: n2,
      term: asTerm(3),
      last,
      preVote: false,
      transfer: false,
    });
    a.transport.send(timeoutNow(n1, n2));
    await b.told.next('message');
    expect(b.messages.map(({ type }) => type)).toEqual(['timeout-now']);

    b.transport.dialAll();
    await b.told.next('message');
    expect(b.messages.map(({ type }) => type)).toEqual(['timeout-now', 'vote-request']);
  });

  it('know that they are heard once both connections are open', async () => {
    const urls = new Map<NodeId, string>();
    const address = (id: NodeId): { id: NodeId; url: string }[] => [
      { id, url: urls.get(id) ?? '' },
    ];

    const makeA = await member(n1, () => address(n2), urls);
    const makeB = await member(n2, () => address(n1), urls);
    const a = makeA();
    const b = makeB();
    const reached = [a.told.next('reached 1'), b.told.next('reached 1')];
    a.transport.start();
    await Promise.all(reached);
    expect(a.told.seen.indexOf('open n2')).toBeLessThan(a.told.seen.indexOf('reached 1'));
  });

  it('keep the order', async () => {
    const { a, b } = await pair();
    const sent = Array.from(
      { length: 50 },
      (_, i): RaftMessage => ({
        type: 'read-index-request',
        from: n1,
        to: n2,
        term: asTerm(1),
        read: i,
      }),
    );

    for (const message of sent) a.transport.send(message);
    while (b.messages.length < sent.length) await b.told.next('message');
    expect(b.messages).toEqual(sent);
  });

  it('acknowledge the newest of several appends alone, as long as it says all that the others said', async () => {
    const { a, b } = await pair();
    const reply = (matched: number | null, readRound: number, term = 1): RaftMessage => ({
      type: 'append-reply',
      from: n1,
      to: n2,
      term: asTerm(term),
      readRound,
      hint: { index: asLogIndex(9), term: asTerm(1) },
      matched: matched === null ? null : asLogIndex(matched),
    });

    const last = timeoutNow(n1, n2);
    const kept = [
      reply(3, 2),
      reply(2, 2),
      reply(4, 1),
      reply(null, 2),
      reply(5, 2),
      reply(5, 2, 2),
      last,
    ];

    for (const message of [reply(1, 1), reply(2, 1), ...kept]) a.transport.send(message);
    while (!b.messages.some(({ type }) => type === 'timeout-now')) await b.told.next('message');
    expect(b.messages).toEqual(kept);
    a.transport.send(reply(6, 2));
    a.transport.flush();
    a.transport.send(reply(7, 2));
    while (b.messages.length < kept.length + 2) await b.told.next('message');
    expect(b.messages.slice(kept.length)).toEqual([reply(6, 2), reply(7, 2)]);
  });

  it('tell a loss once, and find each other again when one comes back', async () => {
    const { a, b, restart } = await pair();
    const lost = a.told.next('closed n2');
    b.transport.close();
    await lost;
    const revived = restart();
    const found = a.told.next('open n2');
    const arrived = revived.told.next('message');
    revived.transport.start();
    await found;
    a.transport.send(timeoutNow(n1, n2));
    await arrived;
    expect(a.told.seen.filter((what) => what === 'closed n2')).toHaveLength(1);
  });

  it('replace a connection by a newer one of the same peer, which is no loss', async () => {
    const { a, restart } = await pair();
    const second = restart();
    const opened = second.told.next('open n1');
    second.transport.start();
    await opened;
    const arrived = a.told.next('message');
    second.transport.send(timeoutNow(n2, n1));
    await arrived;
    expect(a.told.seen).not.toContain('closed n2');
    second.transport.close();
  });

  it('dial a peer at once that has dialled them, however long they meant to wait', async () => {
    const urls = new Map<NodeId, string>();
    // Draws that make every wait between attempts longer than any test.
    const patient: RandomSource = {
      ...createSeededRandom(1),
      next: () => 1e6,
      fork: () => patient,
    };

    const peers = [{ id: n2, url: await nowhere() }];
    const makeA = await member(n1, () => peers, urls, patient);
    const makeB = await member(n2, () => [{ id: n1, url: urls.get(n1) ?? '' }], urls);
    const a = makeA();
    const failed = a.told.next('not reached n2');
    a.transport.start();
    await failed;
    (peers[0] as { url: string }).url = urls.get(n2) ?? '';
    const opened = a.told.next('open n2');
    makeB().transport.start();
    await opened;
  });

  it('drop what cannot be sent, without a word', async () => {
    const url = await nowhere();
    const make = await member(n1, () => [{ id: n2, url }]);
    const alone = make();
    alone.transport.start();
    alone.transport.send(timeoutNow(n1, n2));
    expect(alone.transport.links()).toMatchObject([
      { peer: n2, connected: false, rttMs: null, queuedBytes: 0 },
    ]);
  });

  it('go on without a member that their log names and their node.json does not', async () => {
    const { a } = await pair();
    a.transport.send(timeoutNow(n1, asNodeId('n3')));
    a.transport.send(timeoutNow(n1, asNodeId('n3')));
    expect(a.told.seen.filter((what) => what.includes('n3'))).toEqual([
      'n3 is a member, but node.json has no address for it: add it to `members`',
    ]);
  });

  it('give no warning for a hello to a node without an address, which may be a former member', async () => {
    const { a } = await pair();
    a.transport.send({ ...timeoutNow(n1, asNodeId('n3')), type: 'hello' } as never);
    expect(a.told.seen.filter((what) => what.includes('n3'))).toEqual([]);
  });

  it('never send to themselves', async () => {
    const { a } = await pair();
    expect(() => a.transport.send(timeoutNow(n1, n1))).toThrow('no message to itself');
  });
});

describe('members that change', () => {
  const membersAt = (...urls: readonly [NodeId, string][]): ReadonlyMap<NodeId, string> =>
    new Map(urls);

  it('connect a node when it joins', async () => {
    const makeA = await member(n1, () => []);
    const makeB = await member(n2, () => []);
    const a = makeA();
    const b = makeB();
    a.transport.start();
    b.transport.start();
    const members = membersAt([n1, a.node.url], [n2, b.node.url]);
    const opened = [a.told.next('reached 1'), b.told.next('reached 1')];
    a.transport.replaceMembers(members);
    b.transport.replaceMembers(members);
    await Promise.all(opened);
    const arrived = b.told.next('message');
    a.transport.send(timeoutNow(n1, n2));
    await arrived;
  });

  it('dial a node at its new address at once, and keep an open connection', async () => {
    const { a, b } = await pair();
    a.transport.replaceMembers(membersAt([n1, a.node.url], [n2, await nowhere()]));
    const arrived = b.told.next('message');
    a.transport.send(timeoutNow(n1, n2));
    await arrived;
    const makeC = await member(n2, () => [{ id: n1, url: a.node.url }]);
    const lost = a.told.next('closed n2');
    b.transport.close();
    await b.node.stop();
    await lost;
    const c = makeC();
    const opened = a.told.next('open n2');
    a.transport.replaceMembers(membersAt([n1, a.node.url], [n2, c.node.url]));
    await opened;
  });

  it('dial a node where it was at the start as well', async () => {
    const urls = new Map<NodeId, string>();
    const makeA = await member(n1, () => [{ id: n2, url: urls.get(n2) ?? '' }]);
    const makeB = await member(n2, () => [], urls);
    const a = makeA();
    const b = makeB();
    const opened = a.told.next('open n2');
    a.transport.replaceMembers(membersAt([n2, await nowhere()]));
    a.transport.start();
    await opened;
    expect(b.told.seen).toEqual([]);
  });

  it('let a removed node hear of it before its connections end', async () => {
    const { a, b } = await pair();
    a.transport.replaceMembers(membersAt([n1, a.node.url]));
    const arrived = b.told.next('message');
    const lost = b.told.next('closed n1');
    a.transport.send(timeoutNow(n1, n2));
    await arrived;
    await lost;
    expect(a.transport.links()).toEqual([]);
    expect(a.told.seen).not.toContain('closed n2');
  });
});

describe('a bad peer', () => {
  async function intruder(): Promise<{ a: Member; socket: RpcSocket; closed: Promise<number> }> {
    const { a } = await pair();
    const closed = Promise.withResolvers<number>();
    const headers = {
      [PEER_HANDSHAKE_HEADERS.cluster]: CLUSTER,
      ...PROTOCOL_HEADERS,
      [PEER_HANDSHAKE_HEADERS.node]: 'n2',
      [PEER_HANDSHAKE_HEADERS.target]: 'n1',
    };

    const socket = await dialWebSocket(
      { url: a.node.url, token: TOKENS.peer, headers },
      (open) =>
        new RpcSocket(open, {
          role: 'peer',
          handlers: new Map(),
          log: () => {},
          onClose: (code) => closed.resolve(code),
          clock: realClock,
        }),
    );

    stops.push(async () => socket.terminate());
    return { a, socket, closed: closed.promise };
  }

  const vote = {
    from: 'n2',
    to: 'n1',
    term: 2,
    lastLogIndex: 1,
    lastLogTerm: 1,
    preVote: false,
    transfer: false,
  };
  const append = {
    from: 'n2',
    to: 'n1',
    term: 2,
    prevLogIndex: 1,
    prevLogTerm: 1,
    entries: [[2, 5, 'x']],
    leaderCommit: 1,
    readRound: 0,
  };

  const piece = {
    from: 'n2',
    to: 'n1',
    term: 2,
    lastIncludedIndex: 9,
    lastIncludedTerm: 2,
    sizeBytes: 100,
    hash: 'ab'.repeat(32),
    offset: 0,
    data: 'QUJD',
  };

  it.each([
    ['a term of 2^53', 'raft.requestVote', { ...vote, term: 2 ** 53 }],
    ['a negative term', 'raft.requestVote', { ...vote, term: -1 }],
    ['a term that is text', 'raft.requestVote', { ...vote, term: '2' }],
    ['a message of another node', 'raft.requestVote', { ...vote, from: 'n3' }],
    ['a message for another node', 'raft.requestVote', { ...vote, to: 'n3' }],
    ['an extra member', 'raft.requestVote', { ...vote, x: 1 }],
    [
      'entries that go back in term',
      'raft.appendEntries',
      {
        ...append,
        entries: [
          [2, 5, 'x'],
          [1, 5, 'y'],
        ],
      },
    ],
    ['an entry ahead of the term', 'raft.appendEntries', { ...append, entries: [[3, 5, 'x']] }],
    [
      'an entry that is no tuple',
      'raft.appendEntries',
      { ...append, entries: [{ index: 9, term: 2 }] },
    ],
    [
      'too many entries',
      'raft.appendEntries',
      { ...append, entries: Array.from({ length: 1_025 }, () => [2, 5]) },
    ],
    [
      'an entry that is no Unicode',
      'raft.appendEntries',
      { ...append, entries: [[2, 5, '\ud800']] },
    ],
    [
      'an index at the end of numbers',
      'raft.appendEntries',
      { ...append, prevLogIndex: Number.MAX_SAFE_INTEGER },
    ],
    ['a snapshot of a terabyte', 'raft.installSnapshot', { ...piece, sizeBytes: 2 ** 40 }],
    ['a piece beyond its snapshot', 'raft.installSnapshot', { ...piece, offset: 100 }],
    [
      'a piece over its size',
      'raft.installSnapshot',
      { ...piece, sizeBytes: 1e6, data: 'A'.repeat(90_000) },
    ],
    ['a piece that is no base64', 'raft.installSnapshot', { ...piece, data: 'no base64!' }],
  ])('loses its connection over %s', async (_, method, params) => {
    const { a, socket, closed } = await intruder();
    socket.notify(method, params);
    expect(await closed).toBe(1008);
    expect(a.messages).toEqual([]);
  });

  it('has no other methods', async () => {
    const { a, socket } = await intruder();
    socket.notify('raft.addServer', { from: 'n2', to: 'n1', term: 2 });
    socket.notify('kv.put', { key: 'k', value: 'v' });
    const arrived = a.told.next('message');
    socket.notify('raft.requestVote', vote);
    await arrived;
    expect(a.messages).toHaveLength(1);
    expect(a.node.service.proposed).toEqual([]);
  });
});
