/**
 * Raft's other work while writes fill the links, so that each message waits for longer than an
 * election timeout.
 */
import { describe, expect, it } from 'vitest';
import { LIMITS } from '../../../src/base/limits.ts';
import { SIM_TOKENS } from '../../../src/lab/sim/machine/host.ts';
import {
  BYTES_PER_MS,
  keepWriting,
  lastIndexOf,
  onLinks,
  valueFor,
} from '../../support/narrow-links.ts';

it('does not send a former leader the log that it has already, although its connection broke', () =>
  onLinks(BYTES_PER_MS, async ({ kv, cluster, followers, leader, pause }) => {
    const { network } = cluster;
    for (let count = 0; count < 20; count += 1) await kv.put('k', valueFor(1_000));
    const cuts = followers.flatMap(({ id }) => [
      network.sever(leader.id, id),
      network.sever(id, leader.id),
    ]);

    await kv.put('k', 'appended by both leaders');
    const heir = followers.find((node) => node === cluster.leader()) ?? expect.fail();
    network.reset(heir.id, leader.id);
    for (const heal of cuts) heal();
    await pause(3_000);
    expect(leader.replica?.coreStatus().commitIndex).toBe(lastIndexOf(heir));
  }));

describe.each([4_400, 4_800])('after %i ms of congestion', (congestedMs) => {
  it('transfers the leadership', () =>
    onLinks(
      BYTES_PER_MS,
      async ({ kv, cluster, followers: [heir = expect.fail()], leader, pause }) => {
        keepWriting(kv, 'bulk', 100);
        await pause(congestedMs);
        leader.replica?.transferLeadership(heir.id);
        await pause(2_500);
        expect(cluster.leader()?.id).toBe(heir.id);
      },
    ));

  it('removes a member', () =>
    onLinks(
      BYTES_PER_MS,
      async ({ kv, connect, followers: [{ id } = expect.fail()], leader, pause }) => {
        keepWriting(kv, 'bulk', 100);
        await pause(congestedMs);
        await connect({ token: SIM_TOKENS.admin }).admin(leader.id, 'cluster.removeMember', { id });
        expect(leader.replica?.coreStatus().configuration.voters).not.toContain(id);
      },
    ));
});

it('gives up a transfer to a node that is cut off within an election timeout', () =>
  onLinks(
    BYTES_PER_MS,
    async ({ kv, cluster, followers: [heir = expect.fail()], leader, pause }) => {
      kv.put('large', valueFor(4_000)).catch(() => {});
      await pause(100);
      leader.replica?.transferLeadership(heir.id);
      await pause(1_000);
      expect(leader.replica?.coreStatus().transferTo).toBe(heir.id);
      cluster.network.sever(heir.id, leader.id);
      await pause(LIMITS.electionMs + 50);
      expect(leader.replica?.coreStatus().transferTo).toBeNull();
    },
  ));

it('does not wait for a backlog without end, and names it as the cause', () =>
  onLinks(
    BYTES_PER_MS,
    async ({ kv, connect, followers: [{ id } = expect.fail()], leader, pause }) => {
      kv.put('large', valueFor(8_000), { deadlineMs: 20_000 }).catch(() => {});
      await pause(100);
      const removal = connect({ token: SIM_TOKENS.admin }).admin(
        leader.id,
        'cluster.removeMember',
        { id },
      );
      await expect(removal).rejects.toThrow(/earlier writes/);
      leader.replica?.transferLeadership(id);
      await pause(LIMITS.electionMs + LIMITS.backlogWaitMs + 50);
      expect(leader.replica?.coreStatus()).toMatchObject({ role: 'leader', transferTo: null });
    },
  ));

it('does not hold writes back for a target that lags alone, and names the transfer as the cause meanwhile', () =>
  onLinks(
    BYTES_PER_MS,
    async ({ kv, cluster, followers: [heir = expect.fail()], leader, pause }) => {
      heir.crash();
      for (let count = 0; count < 8; count += 1) await kv.put('k', valueFor(1_000));
      heir.start();
      await pause(1_500);
      leader.replica?.transferLeadership(heir.id);
      await pause(1);
      await expect(kv.put('k', '', { deadlineMs: 200 })).rejects.toMatchObject({
        message: expect.stringContaining('leadership'),
        data: { retryAfterMs: 50 },
      });

      await kv.put('k', '', { deadlineMs: 2 * LIMITS.electionMs });
      expect(cluster.leader()?.id).toBe(leader.id);
    },
  ));
