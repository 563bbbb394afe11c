import { describe, expect, it } from 'vitest';
import { ConsoleScenarioPlayer } from '../../../src/cli/interactive/scenario-player.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeFault, fakePicture, withNode } from '../../support/fake-picture.ts';

const playerOn = (picture: ReturnType<typeof fakePicture>): ConsoleScenarioPlayer =>
  new ConsoleScenarioPlayer(new FakeDriver(picture), () => 80);

describe(':scenario', () => {
  it('lists the scenarios for a cluster of this size', async () => {
    expect(await playerOn(fakePicture(5)).play('ls')).toMatch(/^leader-killed {2}/m);
    expect(await playerOn(fakePicture(5)).play('ls')).not.toMatch(/^single-node /m);
    expect(await playerOn(fakePicture(9)).play('ls')).toBe('');
  });

  it.each([
    ['a cluster on other machines', { ...fakePicture(5), dir: null }, 'needs a cluster on this machine'],
    ['another size', fakePicture(3), 'the scenario has 5 nodes, this cluster has 3'],
    ['an active fault', { ...fakePicture(5), faults: [fakeFault(1, 'cut n1 n2')] }, 'a fault is active'],
    ['a node that is down', withNode(fakePicture(5), 'n2', { state: 'down' }), 'some nodes are not running'],
  ])('refuses %s, and says what to do', async (_, picture, problem) => {
    await expect(playerOn(picture).play('leader-killed')).rejects.toMatchObject({
      message: expect.stringContaining(problem),
      next: expect.stringMatching(/\w/),
    });
  });

  it('names the nearest scenario for a wrong name', async () => {
    await expect(playerOn(fakePicture(5)).play('leader-kiled')).rejects.toMatchObject({ next: 'did you mean leader-killed?' });
  });
});
