/** A client that reaches the cluster only through one follower, in virtual time. */
import { expect, it } from 'vitest';
import { SIM_TOKENS } from '../../../../src/lab/sim/machine/host.ts';
import { simUrlOf } from '../../../../src/lab/sim/machine/node-settings.ts';
import { BYTES_PER_MS, onLinks, valueFor } from '../../../support/narrow-links.ts';

it.each([0, 1])('follower %i stops waiting for a silent leader that has been replaced', (at) =>
  onLinks(null, async ({ kv, cluster, followers, leader, machine, pause }) => {
    const to = {
      url: simUrlOf(followers[at]?.id ?? ''),
      token: SIM_TOKENS.client,
      ca: null,
      timeoutMs: 1_000,
    };

    const connection = await machine.dial({ ...to, onNotification: () => {}, onClose: () => {} });
    const put = (key: string) =>
      connection.request('kv.put', { key, value: valueFor(4_000), deadlineMs: 30_000 }, 30_000);
    await connection.request('kv.put', { key: 'first', value: '' }, 1_000);
    const cuts = followers.flatMap(({ id }) => [
      cluster.network.sever(leader.id, id),
      cluster.network.sever(id, leader.id),
    ]);

    const outcomes = Promise.allSettled([put('sent'), put('waiting')]);
    expect(await Promise.race([outcomes, pause(2_500)])).toMatchObject([
      { reason: { kind: 'UNKNOWN_OUTCOME' } },
      { status: 'fulfilled' },
    ]);

    // The write that waited must not be sent a second time when the former leader returns.
    for (const heal of cuts) heal();
    await pause(2_000);
    expect((await kv.get('waiting')).kv?.version).toBe(1);
  }),
);

it('names the follower that holds a call when its time runs out', () =>
  onLinks(BYTES_PER_MS, async ({ connect, leader, machine }) => {
    machine.blockedNode = leader.id;
    const kv = connect();
    await kv.put('k', '');
    await expect(kv.put('k', valueFor(4_000), { deadlineMs: 2_000 })).rejects.toThrow(
      /n\d, which forwards/,
    );
  }));
