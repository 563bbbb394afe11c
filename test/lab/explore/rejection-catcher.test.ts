import { expect, it, onTestFinished, vi } from 'vitest';
import { RejectionCatcher } from '../../../src/lab/explore/rejection-catcher.ts';

it('takes no event after its run, even if other code has kept its process.emit', () => {
  const original = vi.spyOn(process, 'emit').mockReturnValue(true as never);
  onTestFinished(() => original.mockRestore());
  const catcher = new RejectionCatcher();
  const kept = process.emit;
  catcher.stop();
  expect(process.emit).toBe(original);
  const event = ['warning', { name: 'UnhandledPromiseRejectionWarning' }];
  Reflect.apply(kept, process, event);
  expect(original).toHaveBeenCalledWith(...event);
});
