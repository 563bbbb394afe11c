/**
 * A node refuses calls whose queue stands still for 5 s, so these tests need the machine to
 * themselves.
 */

import { describe, expect, it, onTestFinished } from 'vitest';
import { EtcdNodes } from '../store/net/etcd-api/nodes.ts';
import { startEtcdMembers } from '../support/etcd-members.ts';
import { putInBurst } from '../support/etcd-writers.ts';
import { needs } from '../support/programs.ts';
import { openSlowRelay } from '../support/slow-relay.ts';

const OK = new Set(['ok']);

async function sendBursts(direct: readonly string[], roundTripMs: number): Promise<object> {
  const endpoints =
    roundTripMs === 0
      ? direct
      : await Promise.all(direct.map((each) => openSlowRelay(each, roundTripMs)));
  return {
    small: await putInBurst(endpoints[0] ?? '', 1_500, 10),
    large: await Promise.all(endpoints.map((endpoint) => putInBurst(endpoint, 10, 500_000))),
  };
}

describe('this store and etcd', needs('etcd'), () => {
  it.each([0, 100])(
    'answer every call of a burst with %i ms more for a round trip',
    async (roundTripMs) => {
      const etcd = await startEtcdMembers();
      onTestFinished(etcd.close);
      await using nodes = await new EtcdNodes().start(3, { noLogin: true }, { electionMs: 5_000 });
      // One member of etcd takes all three connections.
      const toEtcd = nodes.endpoints.flatMap(() => etcd.endpoints);
      const [real, ours] = await Promise.all([
        sendBursts(toEtcd, roundTripMs),
        sendBursts(nodes.endpoints, roundTripMs),
      ]);
      expect(real).toEqual({ small: OK, large: [OK, OK, OK] });
      expect(ours).toEqual(real);
    },
  );
});
