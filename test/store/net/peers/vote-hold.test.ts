import { expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import type { RaftMessage } from '../../../../src/protocol/raft/messages.ts';
import { VoteHold } from '../../../../src/store/net/peers/vote-hold.ts';

it('holds the messages of an election, and no others, until every first call has ended', () => {
  const delivered: string[] = [];
  const hold = new VoteHold(['n1', 'n2'].map(asNodeId), ({ type }) => delivered.push(type));
  for (const type of ['vote-request', 'append-request', 'vote-reply']) {
    hold.receive({ type } as RaftMessage);
  }
  hold.dialEnded(asNodeId('n1'));
  expect(delivered).toEqual(['append-request']);
  hold.dialEnded(asNodeId('n2'));
  hold.receive({ type: 'vote-request' } as RaftMessage);
  expect(delivered).toEqual(['append-request', 'vote-request', 'vote-reply', 'vote-request']);
});
