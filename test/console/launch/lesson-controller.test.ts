import { expect, it, onTestFinished } from 'vitest';
import { ConsoleLessonController } from '../../../src/console/launch/lesson-controller.ts';
import { openLocalCluster } from '../../../src/drivers/native/open-driver.ts';
import { embeddedCluster } from '../../process/embedded-cluster.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

it('refuses a lesson on a cluster that does not show its log, and offers one that does', async () => {
  const { logRows: _, ...driver } = new FakeDriver({ ...fakeClusterStatus(5), dir: null });
  await expect(
    new ConsoleLessonController({} as never, driver).preview('lesson', '1'),
  ).rejects.toMatchObject({
    message: 'a lesson reads the Raft log, which this cluster does not show',
    next: expect.stringContaining('raftkv-tui learn'),
  });
});

it('refuses a cluster of another size before it asks, also while another lesson runs', async () => {
  const { home } = await embeddedCluster({ nodes: 1 });
  const driver = await openLocalCluster('default', { home });
  onTestFinished(() => driver.close());
  await driver.refresh(5_000);
  const controller = new ConsoleLessonController(
    { io: { env: { XDG_STATE_HOME: home } }, flags: { lang: 'en' } } as never,
    driver,
  );

  await controller.open('skip-list');
  onTestFinished(() => controller.leave());
  await expect(controller.preview('lesson', 'fencing-token')).rejects.toThrow(
    'needs 3 voting nodes, this cluster has 1',
  );
});
