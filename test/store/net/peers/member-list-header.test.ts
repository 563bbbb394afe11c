import { afterEach, describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, type NodeId } from '../../../../src/base/brand.ts';
import { createSeededRandom } from '../../../../src/base/random.ts';
import { REAL_DIAL_HOST } from '../../../../src/protocol/connection/connect.ts';
import { onClientWork } from '../../../../src/protocol/connection/long-turn.ts';
import {
  decodeMemberListHttpHeader,
  encodeMemberListHttpHeader,
} from '../../../../src/store/net/peers/member-list-header.ts';
import { PeerTransport } from '../../../../src/store/net/peers/peer-transport.ts';
import type { VoterList } from '../../../../src/store/raft/member-list.ts';
import { CLUSTER, FakeNode, TOKENS } from '../../../support/fake-node.ts';

const list = (voters: string, since = 0): VoterList => ({
  since: asLogIndex(since),
  voters: voters.split(' ').map(asNodeId),
});
const n1 = asNodeId('n1');
const n2 = asNodeId('n2');
const stops: (() => unknown)[] = [];

afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop();
});

/**
 * A link from `id`, which goes by `own`, to n1, which goes by `others`: whatever is told first
 * about it.
 */
async function meet(id: NodeId, own: VoterList | null, others: VoterList | null) {
  const told: [NodeId, VoterList | null][] = [];
  const logged: unknown[] = [];
  const node = await FakeNode.start({
    log: (_level, _message, detail) => logged.push(detail),
    onPeer: () => {},
    ...(others === null ? {} : { memberList: () => others }),
    onPeerMembers: (peer, voters) => told.push([peer, voters]),
  });

  stops.push(() => node.stop());
  const heard: [NodeId, VoterList][] = [];
  const warnings: unknown[] = [];
  const outcome = await new Promise<string>((resolve) => {
    const transport = new PeerTransport({
      self: id,
      clusterId: CLUSTER,
      token: TOKENS.peer,
      peers: [{ id: n1, url: node.url }],
      tls: null,
      random: createSeededRandom(1),
      log: (level, message, detail) => {
        if (level === 'warn') warnings.push(detail?.['reason'] ?? message);
        if (message === 'cannot reach a peer') resolve('refused');
      },
      ...(own === null ? {} : { memberList: () => own }),
      onPeerMembers: (peer, voters) => heard.push([peer, voters]),
      onMessage: () => {},
      onPeerOpen: () => resolve('open'),
      host: { ...REAL_DIAL_HOST, onClientWork },
    });

    stops.push(() => transport.close());
    transport.start();
    stops.push(() => transport.links());
    links = () => transport.links();
  });

  return { outcome, told, heard, warnings, logged, link: links()[0] };
}
let links: () => readonly { readonly refusal?: string | undefined }[] = () => [];

describe('the member list in a handshake', () => {
  it('comes back as it was told, and anything else is no list', () => {
    for (const each of [list('n1'), list('n1 n2 n3', 17), list('a,b ü %')]) {
      expect(decodeMemberListHttpHeader(encodeMemberListHttpHeader(each))).toEqual(each);
    }

    for (const other of [
      undefined,
      '',
      '0',
      '0 ',
      'n1,n2',
      '-1 n1',
      '0 n1,',
      '0 n1,,n2',
      '0 n1 n2',
      '0 %',
      `0 ${'n,'.repeat(20)}n`,
    ]) {
      expect(decodeMemberListHttpHeader(other), String(other)).toBeNull();
    }
  });

  it('lets a peer in that has the same, a newer or an older one, or tells none', async () => {
    const same = await meet(n2, list('n3 n2 n1'), list('n1 n2 n3'));
    expect(same).toMatchObject({ outcome: 'open', told: [[n2, list('n3 n2 n1')]], warnings: [] });
    expect(same.link).not.toHaveProperty('refusal');
    expect(await meet(n2, list('n1 n2', 9), list('n1 n2 n3'))).toMatchObject({ outcome: 'open' });
    expect(await meet(n2, list('n1 n2'), list('n1 n2 n3', 9))).toMatchObject({ outcome: 'open' });
    expect(await meet(n2, null, list('n1 n2 n3'))).toMatchObject({
      outcome: 'open',
      told: [[n2, null]],
    });
    expect(await meet(n2, list('n1 n2'), null)).toMatchObject({ outcome: 'open' });
  });

  it('keeps out a peer whose list contradicts, and both sides say so by name', async () => {
    const own = list('n1 n2 n3 n4');
    const others = list('n1 n2 n3');
    const { outcome, told, heard, warnings, logged, link } = await meet(n2, own, others);
    expect(logged).toMatchObject([{ peer: n2 }]);
    const reason =
      'n2 counts n1, n2, n3, n4 as voters, n1 counts n1, n2, n3: correct `members` in the node.json that is wrong, and restart that node';
    expect({ outcome, told, heard, warnings }).toEqual({
      outcome: 'refused',
      told: [[n2, own]],
      heard: [[n1, others]],
      warnings: [reason],
    });

    expect(link).toMatchObject({
      connected: false,
      refusal: reason,
      refusalKind: 'members',
      failureKind: 'refused',
    });
  });

  it('is named to a node that is not in it', async () => {
    const { outcome, heard, warnings } = await meet(
      asNodeId('n4'),
      list('n1 n4'),
      list('n1 n2 n3'),
    );
    expect({ outcome, heard }).toEqual({ outcome: 'refused', heard: [[n1, list('n1 n2 n3')]] });
    expect(warnings).toEqual([
      'n4 is not a member: n1 has n1, n2, n3 as members; raftkv-tui member add adds a node',
    ]);
  });
});
