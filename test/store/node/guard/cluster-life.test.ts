import { expect, it } from 'vitest';
import type { RaftStatus } from '../../../../src/protocol/raft/status.ts';
import { ClusterLife } from '../../../../src/store/node/guard/cluster-life.ts';

const FOLLOWER = {
  id: 'n2',
  leader: 'n1',
  term: 3,
  configuration: { voters: ['n1', 'n2', 'n3'], outgoing: [], learners: [] },
};

function refilledNode() {
  const node = { status: null as RaftStatus | null, waitsFor: null as string | null };
  const life = new ClusterLife({
    stored: undefined,
    beganEmpty: true,
    servingStatus: () => node.status,
    waitsFor: () => node.waitsFor,
    reportOf: (peer) =>
      peer === 'n1' ? { term: 3, index: 9, state: 'whole', room: 'free', life: 'first' } : null,
    createId: () => 'drawn',
    save: () => {},
  });

  const read = (expected: string) =>
    life.guard(new Map([['kv.get', () => 'value' as never]]), expected).get('kv.get')?.(
      {},
      {} as never,
    );

  return { life, node, read };
}

// The bug: a refilled node that became the only voter at once drew a new life, and refused all
// earlier clients for good.
it('continues the life of the member that has filled it and left', () => {
  const { life, node } = refilledNode();
  life.onReport('n1' as never, 'first');
  node.status = {
    ...FOLLOWER,
    leader: 'n2',
    configuration: { voters: ['n2'], outgoing: [], learners: [] },
  } as never;
  life.update();
  expect(life.id).toBe('first');
});

// The bug: for a moment after `refill` had succeeded, the node refused the clients that had used
// the cluster before.
it("serves the clients of its leader's life as soon as it has been filled", () => {
  const { node, read } = refilledNode();
  expect(() => read('first')).toThrow('has started with an empty disk');
  node.status = FOLLOWER as never;
  expect(read('first')).toBe('value');
  expect(() => read('other')).toThrow('has started again from empty disks');
});

it('tells the clients of an earlier life why it cannot join the cluster', () => {
  const { node, read } = refilledNode();
  node.waitsFor = '2 of 3 disks are empty (n2, n3)';
  expect(() => read('first')).toThrow(node.waitsFor);
});

// The bug: the only holder was removed, and the remaining voter crashed before it had stored the
// life. It then drew a new one.
it.each([
  ['a follower alone has stored it', 'n2', { n1: 'first', n2: undefined, n3: undefined }, ['n1']],
  ['the leader alone has stored it', 'n2', { n1: undefined, n2: 'first' }, ['n2']],
  ['two members have stored it', 'n2', { n1: 'first', n2: undefined, n3: 'first' }, []],
  ['no connected member has stored it', 'n2', { n2: undefined, n3: undefined }, []],
  ['the others run a release without lives', 'n2', { n2: 'first' }, []],
  ['another node leads', 'n1', { n1: 'first', n2: undefined, n3: undefined }, []],
])(
  'knows which removal would lose the life if %s',
  (_, leader, lives: Record<string, string | undefined>, expected) => {
    const life = new ClusterLife({
      stored: lives[FOLLOWER.id],
      beganEmpty: true,
      servingStatus: () => ({ ...FOLLOWER, leader }) as never,
      waitsFor: () => null,
      reportOf: (peer) =>
        peer in lives
          ? { term: 3, index: 9, state: 'whole', room: 'free', life: lives[peer] }
          : null,
      createId: () => 'drawn',
      save: () => {},
    });

    // A life that the node has chosen does not count until it is saved.
    life.update();
    expect(FOLLOWER.configuration.voters.filter((id) => life.isOnlyHolder(id as never))).toEqual(
      expected,
    );
  },
);
