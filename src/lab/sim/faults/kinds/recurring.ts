/**
 * Faults that come and go many times a second. Each has its own seed, so it keeps its rhythm when a
 * schedule is shrunk.
 */
import { createSeededRandom } from '../../../../base/random.ts';
import { drawMs, type MillisecondRange } from '../../machine/disk.ts';
import { defineSimNodeFault, type SimFaultContext } from './descriptor.ts';
import type { SimFaultTarget } from './fault-randomizer.ts';

export interface RecurringFaultOptions {
  readonly node: SimFaultTarget;
  readonly onMs: MillisecondRange;
  readonly offMs: MillisecondRange;
  readonly forMs: number;
  readonly seed: number;
}

function alternate(
  options: RecurringFaultOptions,
  { cluster, later }: SimFaultContext,
  set: (isOn: boolean) => void,
): void {
  const random = createSeededRandom(options.seed);
  const endMs = cluster.queue.now + options.forMs;
  const switchTo = (isOn: boolean): void => {
    if (isOn && cluster.queue.now >= endMs) return;
    set(isOn);
    later(drawMs(random, isOn ? options.onMs : options.offMs), () => switchTo(!isOn));
  };
  switchTo(true);
}

export const SIM_RECURRING_FAULTS = {
  /**
   * Simulated code takes no time, so inputs seldom share a turn. All that arrive during one of
   * these pauses do.
   */
  'short-pauses': defineSimNodeFault<RecurringFaultOptions>({
    inject: (node, options, context) => alternate(options, context, (isOn) => node.setBusy(isOn)),
  }),

  /**
   * The disk fills up and gets room in turn. It is slow while it is full, so that more entries
   * arrive before it refuses any.
   */
  'nearly-full-disk': defineSimNodeFault<
    RecurringFaultOptions & { readonly delayMs: MillisecondRange }
  >({
    inject: ({ disk }, options, context) =>
      alternate(options, context, (isOn) => {
        disk.fill(isOn, 'copy-on-write');
        disk.slow(isOn ? options.delayMs : null);
      }),
  }),
};
