import { expect, it } from 'vitest';
import { ConsoleLessonController } from '../../../src/console/launch/lesson-controller.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

it('refuses a lesson on a cluster that does not show its log, and offers one that does', async () => {
  const { logRows: _, ...driver } = new FakeDriver({ ...fakeClusterStatus(5), dir: null });
  await expect(new ConsoleLessonController({} as never, driver).preview('lesson', '1')).rejects.toMatchObject({
    message: 'a lesson reads the Raft log, which this cluster does not show',
    next: expect.stringContaining('raftkv-tui learn'),
  });
});
