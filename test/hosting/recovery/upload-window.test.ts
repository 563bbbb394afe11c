import { expect, it } from 'vitest';
import { sleep } from '../../../src/base/clock.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { UploadWindow } from '../../../src/hosting/recovery/upload-window.ts';
import { clientMachine, runTest, simCluster } from '../../support/sim-cluster.ts';

const PART = Buffer.alloc(256 * 1_024);
const ROUND_TRIP_MS = 80;

/** Uploads in virtual time. The node refuses the part `failsAt` and all later ones. */
async function upload(
  parts: number,
  mbits: number,
  failsAt = parts,
): Promise<Record<'ms' | 'stored' | 'mostInFlight', number>> {
  const cluster = simCluster({ nodes: 1 });
  const { clock } = clientMachine(cluster).runtime;
  const figures = { ms: 0, stored: 0, mostInFlight: 0 };
  let freeAt = 0;
  const window = new UploadWindow(clock, async (offset, { length }) => {
    const part = offset / PART.length;
    figures.mostInFlight = Math.max(figures.mostInFlight, part + 1 - figures.stored);
    freeAt = Math.max(freeAt, clock.now()) + length / (125 * mbits);
    await sleep(clock, freeAt + ROUND_TRIP_MS - clock.now());
    if (part >= failsAt) throw new Error(`part ${part} is refused`);
    figures.stored += 1;
  });

  await runTest(cluster, async () => {
    const startedAt = clock.now();
    for (let part = 0; part < parts; part += 1) await window.send(PART);
    await window.finish();
    figures.ms = clock.now() - startedAt;
  });

  return figures;
}

it('sends over six parts in each round trip of a wide link, and no more than a node accepts', async () => {
  const { mostInFlight, ms, stored } = await upload(200, 10_000);
  expect(stored).toBe(200);
  expect(ms).toBeLessThan((200 * ROUND_TRIP_MS) / 6);
  expect(mostInFlight * PART.toString('base64').length).toBeLessThan(
    LIMITS.inflightPerConnectionBytes,
  );
});

it('sends one part at a time at 1 Mbit/s', async () => {
  expect(await upload(10, 1)).toMatchObject({ stored: 10, mostInFlight: 1 });
});

it.each([0, 20, 49])('reports the first failure, which is that of part %d', async (part) => {
  await expect(upload(50, 10_000, part)).rejects.toThrow(`part ${part} is refused`);
});
