import { expect, it } from 'vitest';
import { AGED_SESSION_LIMITS } from '../../../src/lab/sim/clients/aged-limits.ts';
import { simDeadlineFromNow } from '../../../src/lab/sim/machine/node.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { simCluster } from '../../support/sim-cluster.ts';

it('lets a session of an aged cluster expire only once it has had a large reply', async () => {
  const cluster = simCluster({ nodes: 1, replicaSettings: { sessionLimits: AGED_SESSION_LIMITS } });
  cluster.start();
  await cluster.pass(1_500);
  const { clock, replica } = cluster.leader() ?? expect.fail();
  const commit = (command: KvCommand) => {
    replica?.propose(encodeKvCommand(command), simDeadlineFromNow(clock, 1_000), () => {});
    return cluster.pass(100);
  };

  await commit({ type: 'open-session' });
  const request = { session: cluster.referee.commitIndex, sequence: 1, acknowledged: 0 };
  await commit({ type: 'cas', key: 'a', expect: null, value: 'small', request });
  expect(() => cluster.referee.sessionExpired(request)).toThrow('a session in use does not expire');
  await commit({
    type: 'cas',
    key: 'b',
    expect: null,
    value: 'x'.repeat(100),
    request: { ...request, sequence: 2 },
  });

  expect(() => cluster.referee.sessionExpired(request)).not.toThrow();
});
