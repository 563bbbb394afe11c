import { expect, it } from 'vitest';
import {
  measureReturn,
  type ReturnFigures,
  type ReturnOptions,
  SCALE,
} from '../../../support/returning-node.ts';
import { searchCases } from '../../../support/search-size.ts';

async function compare(options: ReturnOptions): Promise<Record<'fixed' | 'sized', ReturnFigures>> {
  return {
    fixed: await measureReturn({ ...options, isFixed: true }),
    sized: await measureReturn(options),
  };
}

it.each([
  ['snapshot', 6],
  ['log', 2],
] as const)(
  'sends the %s over a long, wide link %d times as fast as with the basic window',
  async (from, factor) => {
    const { fixed, sized } = await compare({ from, megabytes: 20, roundTripMs: 80 });
    expect(fixed.ms / sized.ms).toBeGreaterThan(factor);
  },
);

it('needs one snapshot under writes that would overtake the basic window', async () => {
  const load = { writers: 2, valueBytes: 60_000 };
  const limits = { heldBytes: 7e6 / SCALE };
  expect(
    await measureReturn({ from: 'snapshot', megabytes: 14, roundTripMs: 80, load, limits }),
  ).toMatchObject({ snapshots: 1 });
});

const SMALL = { writers: 1, valueBytes: 256 };
const LARGE = { writers: 2, valueBytes: 150_000 };
const SHARED: readonly ReturnOptions[] = [
  { from: 'snapshot', megabytes: 8, roundTripMs: 80, uplinkMbits: 100, load: SMALL },
  { from: 'snapshot', megabytes: 8, roundTripMs: 80, uplinkMbits: 100, load: LARGE },
  {
    from: 'snapshot',
    megabytes: 8,
    roundTripMs: 80,
    otherRoundTripMs: 2,
    uplinkMbits: 100,
    load: SMALL,
  },
  { from: 'snapshot', megabytes: 3, roundTripMs: 80, uplinkMbits: 8, load: SMALL },
  { from: 'snapshot', megabytes: 3, roundTripMs: 300, uplinkMbits: 8, load: SMALL },
  { from: 'log', megabytes: 30, roundTripMs: 80, uplinkMbits: 100, load: SMALL },
];

it.each(searchCases(SHARED, SHARED.slice(0, 1)))(
  'slows writes on a shared uplink by less than a fifth: %j',
  async (options) => {
    const { fixed, sized } = await compare(options);
    expect(sized.meanWriteMs / fixed.meanWriteMs).toBeLessThan(1.2);
    expect(sized.ms / fixed.ms).toBeLessThan(1.05);
    expect(sized.elections).toBe(0);
  },
);
