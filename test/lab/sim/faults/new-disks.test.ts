import { expect, it } from 'vitest';
import { generateSimOptions } from '../../../../src/lab/sim/options.ts';
import { simulateCluster } from '../../../../src/lab/sim/run.ts';

it('a simulated cluster that loses most disks at once halts, and what its clients saw is one history', async () => {
  for (const seed of [3, 5, 6]) {
    const notes: string[] = [];
    const options = {
      ...generateSimOptions(seed, { nodes: 3, seconds: 4, folders: false }),
      lostDisks: 'majority' as const,
      memberChanges: 0,
      aimsFaults: false,
    };
    const { failure, figures } = await simulateCluster({
      options,
      onTrace: (line) => notes.push(JSON.stringify(line)),
    });
    expect(failure, `seed ${seed}`).toBeNull();
    expect(figures.historyChecked).toBe(true);
    expect(notes.some((note) => note.includes('halted: the only copies may be lost'))).toBe(true);
  }
}, 30_000);
