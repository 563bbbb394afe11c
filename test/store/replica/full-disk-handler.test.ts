import { expect, it } from 'vitest';
import { asMillis, asNodeId } from '../../../src/base/brand.ts';
import type { RaftStatus } from '../../../src/protocol/raft/status.ts';
import { FullDiskHandler } from '../../../src/store/replica/full-disk-handler.ts';

/** n1 leads, at first with room. Its last entry waits for a commit. */
function leader(size: number, full: readonly string[], down: readonly string[] = []) {
  const voters = Array.from({ length: size }, (_, at) => asNodeId(`n${at + 1}`));
  const peers = voters
    .slice(1)
    .map((id) => ({ id, matchIndex: 5, heardAgoMs: asMillis(down.includes(id) ? 9_000 : 10) }));

  const configuration = { voters, outgoing: [], learners: [] };
  const status = {
    id: voters[0],
    role: 'leader',
    configuration,
    peers,
    commitIndex: 5,
    lastIndex: 6,
  };

  const inputs: string[] = [];
  const logStore = { isFull: false, takesDeletes: true };
  const replaying = new Set<string>();
  let poll = (): void => {};
  const handler = new FullDiskHandler({
    hasCaughtUp: (id) => !replaying.has(id),
    clock: {
      after: (delayMs, run) => {
        if (delayMs === 1_000) poll = run;
        return () => {};
      },
    },
    electionMs: 500,
    logStore,
    status: () => status as unknown as RaftStatus,
    accept: (input) =>
      inputs.push(input.type === 'transfer-leadership' ? `to ${input.to}` : input.type),
  });

  for (const id of full) handler.setPeer(asNodeId(id), 'deletes-only');
  handler.watchLeadership();
  return { handler, inputs, logStore, replaying, status, poll: () => poll() };
}

it.each([
  [3, ['n2'], [], false, false],
  [3, [], ['n2', 'n3'], false, false],
  [3, ['n2', 'n3'], [], true, true],
  [3, ['n2'], ['n3'], true, false],
  [4, ['n2', 'n3'], [], true, false],
  [5, ['n2', 'n3'], [], false, false],
  [5, ['n2', 'n3', 'n4'], [], true, true],
])('leads %i voters, with %j full and %j down', (size, full, down, refusesPuts, stepsAside) => {
  const { handler, inputs, poll } = leader(size, full, down);
  expect([handler.refuses(true), handler.refuses(false)]).toEqual([refusesPuts, false]);
  poll();
  expect(inputs).toEqual([]);
  poll();
  expect(inputs).toEqual(stepsAside ? ['step-aside'] : []);
});

it('keeps the leadership while deletes are committed, and takes puts again when a disk has room', () => {
  const { handler, inputs, poll, status } = leader(3, ['n2', 'n3']);
  poll();
  Object.assign(status, { commitIndex: 6, lastIndex: 7 });
  poll();
  handler.setPeer(asNodeId('n2'), 'free');
  expect([inputs, handler.refuses(true)]).toEqual([[], false]);
});

// A full leader offered the leadership to each node once, and so never again when a node got room.
it('stays while all disks are full, and hands over to the voters in turn once they have room', () => {
  const { handler, inputs, logStore, poll } = leader(3, []);
  logStore.isFull = true;
  for (const id of ['n2', 'n3']) handler.setPeer(asNodeId(id), 'full');
  for (let polls = 0; polls < 3; polls += 1) poll();
  expect(inputs).toEqual([]);
  for (const id of ['n2', 'n3']) handler.setPeer(asNodeId(id), 'free');
  for (let polls = 0; polls < 3; polls += 1) poll();
  expect(inputs).toEqual(['to n2', 'to n3', 'to n2']);
});

it('offers the leadership of a full leader last to a voter that replays its log', () => {
  const { inputs, logStore, poll, replaying } = leader(3, []);
  logStore.isFull = true;
  replaying.add('n2');
  poll();
  poll();
  expect(inputs).toEqual(['to n3', 'to n2']);
});

it.each([
  ['alone, steps aside to drop it', 1, 5, ['step-aside']],
  ['hands over to a full voter that has stored it', 3, 6, ['to n2', 'to n3']],
  ['stays if no voter would do better', 3, 5, []],
])('without room for its own last entry, %s', (_, size, matchIndex, expected) => {
  const { handler, inputs, logStore, poll, status } = leader(size, []);
  logStore.isFull = true;
  for (const peer of status.peers) {
    handler.setPeer(peer.id, 'full');
    peer.matchIndex = matchIndex;
  }
  handler.onNoRoom(1);
  poll();
  poll();
  expect(inputs.filter((input) => input !== 'no-room')).toEqual(expected);
});
