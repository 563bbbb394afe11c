import { describe, expect, it } from 'vitest';
import { ConsoleScenarioPlayer } from '../../../src/console/launch/scenario-player.ts';
import { adoptClusterForScenario } from '../../../src/lab/scenario/live-cluster.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeClusterStatus, fakeFault, withNode } from '../../support/fake-picture.ts';

const playerOn = (status: ReturnType<typeof fakeClusterStatus>): ConsoleScenarioPlayer =>
  new ConsoleScenarioPlayer(new FakeDriver(status));

describe(':scenario', () => {
  it('lists the scenarios for a cluster of this size', async () => {
    expect(await playerOn(fakeClusterStatus(5)).play('ls')).toMatch(/^leader-killed {2}/m);
    expect(await playerOn(fakeClusterStatus(5)).play('ls')).not.toMatch(/^single-node /m);
    expect(await playerOn(fakeClusterStatus(9)).play('ls')).toBe('');
  });

  it.each([
    [
      'a cluster on other machines',
      { ...fakeClusterStatus(5), dir: null },
      'needs a cluster on this machine',
    ],
    ['another size', fakeClusterStatus(3), 'the scenario needs 5 voting nodes, this cluster has 3'],
    [
      'an active fault',
      { ...fakeClusterStatus(5), faults: [fakeFault(1, 'cut n1 n2')] },
      'a fault is active',
    ],
    [
      'a node that is down',
      withNode(fakeClusterStatus(5), 'n2', { state: 'down' }),
      'some nodes are not running',
    ],
  ])('refuses %s, and says what to do', async (_, status, problem) => {
    await expect(playerOn(status).play('leader-killed')).rejects.toMatchObject({
      message: expect.stringContaining(problem),
      next: expect.stringMatching(/\w/),
    });
  });

  // The bug: on etcd, a scenario moved the leader and then failed with HTTP 404.
  it('refuses a cluster that does not show its log, before it changes anything', async () => {
    const { logRows: _, ...driver } = new FakeDriver(fakeClusterStatus(5));
    await expect(new ConsoleScenarioPlayer(driver).play('leader-killed')).rejects.toThrow(
      'which this cluster does not show',
    );

    await expect(new ConsoleScenarioPlayer(driver).preview('leader-killed')).rejects.toThrow(
      'does not show',
    );

    const adopted = adoptClusterForScenario(
      driver,
      { nodes: 5, snapshotEntries: null },
      new AbortController().signal,
    );

    await expect(adopted).rejects.toThrow('does not show');
    expect(driver.acted).toEqual([]);
  });

  it('names the nearest scenario for a wrong name', async () => {
    await expect(playerOn(fakeClusterStatus(5)).play('leader-kiled')).rejects.toMatchObject({
      next: 'did you mean leader-killed?',
    });
  });
});
