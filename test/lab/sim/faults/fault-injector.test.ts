import { expect, it } from 'vitest';
import { generateSimOptions } from '../../../../src/lab/sim/options.ts';
import { simulateCluster } from '../../../../src/lab/sim/run.ts';
import type { SimTraceLine } from '../../../../src/lab/sim/trace.ts';

it('holds an aimed fault back until its window, hits the node in it once, and counts both', async () => {
  const lines: SimTraceLine[] = [];
  const { failure, figures } = await simulateCluster({
    options: { ...generateSimOptions(1, { nodes: 3, seconds: 4 }), quotaBytes: null },
    schedule: [
      { kind: 'crash', node: 'trigger', downMs: 50, atMs: 0, when: 'joint-configuration' },
      { kind: 'pause', node: 'trigger', forMs: 50, atMs: 0, when: 'full-quota' },
      { kind: 'remove-member', node: 'leader', atMs: 2_000 },
    ],
    onTrace: (line) => lines.push(line),
  });

  expect(failure).toBeNull();
  const { atMs, who } =
    lines.find(({ what }) => what === 'enters the window joint-configuration') ??
    expect.unreachable();

  expect(atMs).toBeGreaterThan(2_000);
  expect(lines.filter(({ what }) => what === 'down: killed')).toMatchObject([{ atMs, who }]);
  expect(figures.faults).toEqual({ crash: 1, 'remove-member': 1 });
  expect(figures.windows).toMatchObject({
    'joint-configuration': { hit: 1 },
    'full-quota': { reached: 0, hit: 0 },
  });
});
