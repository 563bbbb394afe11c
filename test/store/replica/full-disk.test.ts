import { expect, it } from 'vitest';
import { asMillis, asNodeId } from '../../../src/base/brand.ts';
import type { RaftCoreInput, RaftStatus } from '../../../src/store/raft/messages.ts';
import { FullDiskHandler } from '../../../src/store/replica/full-disk.ts';

/** n1 leads with room. Its last entry waits for a commit. */
function leader(size: number, full: readonly string[], down: readonly string[] = []) {
  const voters = Array.from({ length: size }, (_, at) => asNodeId(`n${at + 1}`));
  const peers = voters.slice(1).map((id) => ({ id, heardAgoMs: asMillis(down.includes(id) ? 9_000 : 10) }));
  const configuration = { voters, outgoing: [], learners: [] };
  const status = { id: voters[0], role: 'leader', configuration, peers, commitIndex: 5, lastIndex: 6 };
  const inputs: RaftCoreInput['type'][] = [];
  let poll = (): void => {};
  const handler = new FullDiskHandler({
    clock: {
      after: (_, run) => {
        poll = run;
        return () => {};
      },
    },
    electionMs: 500,
    logStore: { isFull: false },
    status: () => status as unknown as RaftStatus,
    accept: ({ type }) => inputs.push(type),
  });
  for (const id of full) handler.setPeer(asNodeId(id), 'deletes-only');
  handler.lead();
  return { handler, inputs, status, poll: () => poll() };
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
