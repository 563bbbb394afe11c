import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { realClock } from '../../../src/base/clock.ts';
import { waitForMembers } from '../../../src/hosting/recovery/wait-for-members.ts';
import type { RecoveryState } from '../../../src/protocol/calls/recovery-methods.ts';
import { fakePeer } from '../../support/fake-picture.ts';

const TOTAL_BYTES = 96 * 2 ** 20;
const TRANSFER_MS = 150_000;
const ADDRESSES = ['n1', 'n2'].map((id) => ({ id: asNodeId(id), url: '' }));

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

/** n1 leads and takes writes, and n2 joins once it has the whole snapshot. */
async function wait(shareAt: (elapsedMs: number) => number): Promise<readonly string[]> {
  const startedAt = Date.now();
  const share = (): number => shareAt(Date.now() - startedAt);
  const stateOf = async (id: string): Promise<RecoveryState> =>
    ({
      id,
      successor: { clusterId: 'new', origin: 5, keys: 1 },
      leader: 'n1',
      disk: 'whole',
      revision: 5,
      last: { index: Date.now() - startedAt },
      configuration: {
        voters: ['n1'],
        outgoing: [],
        learners: ['n2'],
        joining: share() < 1 ? ['n2'] : [],
      },
    }) as unknown as RecoveryState;

  const peersOf = async () => [
    {
      ...fakePeer('n2', 0),
      snapshot: { receivedBytes: share() * TOTAL_BYTES, totalBytes: TOTAL_BYTES },
    },
  ];

  const shown: string[] = [];
  const onProgress = (text: string): void => void shown.push(text);
  const clusterFlags = { cluster: './prod' };
  const waiting = waitForMembers(
    { calls: { stateOf, peersOf }, clock: realClock, clusterFlags, onProgress },
    'new',
    ADDRESSES,
  );

  await Promise.all([waiting, vi.advanceTimersByTimeAsync(2 * TRANSFER_MS)]);
  return shown;
}

it('waits for as long as bytes arrive, and shows them in steps', async () => {
  const shown = await wait((elapsedMs) => elapsedMs / TRANSFER_MS);
  expect([shown.length, shown.at(-1)]).toEqual([
    10,
    'waiting for n2 to join the new cluster (90 % of the data sent)',
  ]);
});

it.each([
  ['has stalled', () => 0.5],
  ['keeps starting again', (elapsedMs: number) => (elapsedMs % 5_000) / TRANSFER_MS],
])('gives up on a transfer that %s', async (_, shareAt) => {
  await expect(wait(shareAt)).rejects.toThrow(
    /^Stopped waiting for n2.* raftkv-tui doctor --cluster \.\/prod$/,
  );
});
