/** Draws the faults that come with the client of clients/bursts. */
import type { RandomSource } from '../../../base/random.ts';
import { createSimNodeIds } from '../machine/node-settings.ts';
import type { SimOptions } from '../options.ts';
import type { ScheduledSimFault } from './faults.ts';
import { FaultRandomizer } from './kinds/fault-randomizer.ts';

const KILL_MS = 2_000;

export function drawBurstFaults(
  { nodes, quotaBytes }: SimOptions,
  endMs: number,
  random: RandomSource,
): readonly ScheduledSimFault[] {
  const draw = new FaultRandomizer(
    { nodes: createSimNodeIds(nodes), clocksRunAlike: false },
    random,
  );

  const drawEarly = (): number => Math.floor(random.next() * random.next() * endMs);
  const drawStop = (): ScheduledSimFault => {
    const atMs = random.integer(0, endMs);
    return {
      kind: 'stop',
      node: draw.target(),
      killMs: Math.min(KILL_MS, endMs - atMs),
      downMs: draw.ms(20, 300),
      atMs,
    };
  };

  const when = 'large-revision';
  const faults: ScheduledSimFault[] = [
    drawStop(),
    drawStop(),
    { kind: 'snapshot', node: 'trigger', when, atMs: 0 },
  ];

  if (random.next() < 0.3) {
    faults.push({
      kind: 'crash',
      node: 'trigger',
      downMs: draw.ms(20, 500),
      when,
      atMs: drawEarly(),
    });
  }

  // A large revision shows that the client's writes arrive, so the next ones will meet the quota.
  if (quotaBytes === null) {
    faults.push({
      kind: 'tight-quota',
      node: 'trigger',
      forMs: draw.ms(800, 2_000),
      when,
      atMs: 0,
    });
  }

  return faults;
}
