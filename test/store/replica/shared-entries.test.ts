import { describe, expect, it } from 'vitest';
import { asLogIndex, asMillis } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { WriteCounter } from '../../../src/cluster/checks/write-counter.ts';
import type { SimNode } from '../../../src/lab/sim/machine/node.ts';
import { smallestKeyAfter } from '../../../src/protocol/keys/key-order.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { formatRaftLogRow } from '../../../src/store/replica/log-row.ts';
import type { ProposalOutcome } from '../../../src/store/replica/pending-replies.ts';
import { toProposal } from '../../../src/store/replica/proposal.ts';
import { inCluster } from '../../support/in-cluster.ts';

const put = (key: string): KvCommand => ({ type: 'put', key, value: 'v', request: null });
const puts = (count: number): KvCommand[] =>
  Array.from({ length: count }, (_, at) => put(`k${at}`));
const transaction = (...success: object[]): KvCommand =>
  ({ type: 'transaction', compares: [], success, failure: [], request: null }) as KvCommand;
const deleteStep = (start: string, end: string): object => ({ type: 'delete', start, end });

/** Each write comes from a connection of its own. */
function propose(leader: SimNode, command: KvCommand, timeoutMs = 1_000): Promise<ProposalOutcome> {
  const proposal = toProposal(command);
  const deadline = asMillis(leader.clock.now() + timeoutMs);
  return new Promise((resolve) =>
    leader.replica?.propose(proposal.data, deadline, resolve, proposal, { connection: {} }),
  );
}

/** Proposes the commands in one turn. Returns the entry of each, counted from 1, or its error. */
async function entriesOf(
  leader: SimNode,
  commands: readonly KvCommand[],
): Promise<(number | string)[]> {
  const before = leader.replica?.log.lastIndex ?? 0;
  const outcomes = await Promise.all(commands.map((command) => propose(leader, command)));
  return outcomes.map((outcome) => (outcome.ok ? outcome.at.index - before : outcome.error));
}

describe('plain writes without a session', () => {
  it('share an entry at level 7, and keep their own revisions', () =>
    inCluster(async ({ kv, leader }) => {
      const deleteA = transaction(deleteStep('a', smallestKeyAfter('a')));
      expect(await entriesOf(leader, [put('a'), put('b'), deleteA])).toEqual([1, 1, 1]);
      expect(await kv.get('a')).toMatchObject({ revision: 3 });
    }));

  it('have an entry each at level 6', () =>
    inCluster(
      async ({ cluster, pause }) => {
        // The member that stays down keeps the level from rising.
        const [down, ...upgraded] = cluster.nodes.values();
        down?.crash();
        for (const node of upgraded) {
          cluster.releases.install(node.id, 'newest');
          node.crash();
          node.start();
        }
        await pause(3_000);

        const leader = cluster.leader() ?? expect.fail('there is no leader');
        expect(leader.replica?.machine.level).toBe(6);
        expect(await entriesOf(leader, puts(3))).toEqual([1, 2, 3]);
      },
      { beginsOld: true },
    ));

  it('fill an entry only up to the size of a batch', () =>
    inCluster(async ({ leader }) => {
      const entries = await entriesOf(leader, puts(LIMITS.batchWrites + 1));
      expect(entries.slice(-2)).toEqual([1, 2]);
    }));

  it('each take a place in the queue', () =>
    inCluster(
      async ({ leader }) => {
        expect(await entriesOf(leader, puts(3))).toEqual([1, 1, 'OVERLOADED']);
      },
      { replicaSettings: { queueLimits: { proposalQueue: 2, readQueue: 2 } } },
    ));

  it('keep their own deadlines', () =>
    inCluster(async ({ cluster, leader }) => {
      const before = leader.replica?.log.lastIndex ?? 0;
      const heals = [...cluster.nodes.values()]
        .filter((node) => node !== leader)
        .map(({ id }) => cluster.network.sever(leader.id, id));
      const hasty = propose(leader, put('a'), 50);
      const patient = propose(leader, put('b'), 5_000);

      expect(await hasty).toMatchObject({ error: 'UNKNOWN_OUTCOME' });
      expect(leader.replica?.log.lastIndex).toBe(before + 1);
      for (const heal of heals) heal();
      expect(await patient).toMatchObject({ ok: true, at: { index: before + 1 } });
    }));

  it('are counted one by one by the console', () =>
    inCluster(async ({ leader }) => {
      const before = leader.replica?.log.lastIndex ?? 0;
      await entriesOf(leader, puts(10));

      const counts: number[] = [];
      const counter = new WriteCounter(({ writes }) => counts.push(writes));
      counter.rows(leader.replica?.entries(asLogIndex(1), 100).map(formatRaftLogRow) ?? []);
      counter.applied(before, 0);
      counter.applied(before + 1, 10);
      expect(counts).toEqual([10]);
    }));

  const putStep = (key: string): object => ({ type: 'put', key, value: 'v', lease: null });
  it.each<[string, KvCommand]>([
    ['a delete of a range', transaction(deleteStep('a', 'z'))],
    ['a transaction with two puts', transaction(putStep('x'), putStep('y'))],
    [
      'a write with a session',
      { type: 'put', key: 'x', value: 'v', request: { session: 3, sequence: 1, acknowledged: 0 } },
    ],
  ])('never share their entry with %s', (_, other) =>
    inCluster(async ({ leader }) => {
      const commands = [put('a'), put('b'), other, put('c'), put('d')];
      expect(await entriesOf(leader, commands)).toEqual([1, 1, 2, 3, 3]);
    }),
  );
});
