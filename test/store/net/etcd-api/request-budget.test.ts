import { expect, it, vi } from 'vitest';
import {
  BUDGET_BYTES,
  RequestBudget,
  type Reservation,
} from '../../../../src/store/net/etcd-api/request-budget.ts';

const MIB = 2 ** 20;
const newSender = () => ({ socket: { bytesRead: 0, destroy: vi.fn() } });

/**
 * Five connections want 20 MiB each, which is more than one of them, and than all together, may
 * hold.
 */
async function flood(budget: RequestBudget) {
  const senders = Array.from({ length: 5 }, newSender);
  const reservations = senders.map((sender) =>
    Array.from({ length: 20 }, () => budget.reserve(sender, MIB, () => {})),
  );
  await Promise.resolve();
  return { senders, reservations: reservations.flat() };
}

const granted = (reservations: readonly Reservation[]) =>
  reservations.filter(({ isGranted, bytes }) => isGranted && bytes > 0);

it('grants every request in the end, and never more than the budget at once', async () => {
  const budget = new RequestBudget(() => {});
  const { reservations } = await flood(budget);
  expect(budget.usedBytes).toBe(BUDGET_BYTES);
  for (const _ of reservations) {
    expect(budget.usedBytes).toBeLessThanOrEqual(BUDGET_BYTES);
    granted(reservations)[0]?.release();
  }
  expect([budget.usedBytes, reservations.every(({ isGranted }) => isGranted)]).toEqual([0, true]);
});

it('serves a small request at once beside a flood, and a large one in its turn', async () => {
  const budget = new RequestBudget(() => {});
  const { reservations } = await flood(budget);
  expect(budget.reserve(newSender(), 100, () => {}).isGranted).toBe(true);
  const onGranted = vi.fn();
  expect(budget.reserve(newSender(), MIB, onGranted).isGranted).toBe(false);
  for (const reservation of granted(reservations).slice(0, 7)) reservation.release();
  expect(onGranted).toHaveBeenCalledOnce();
});

it('closes a connection that stalls within a request, but only while others wait', async () => {
  const budget = new RequestBudget(() => {});
  const stalled = newSender();
  budget.reserve(stalled, MIB, () => {});
  for (const now of [0, 6_000]) budget.closeStalled(now);
  expect(stalled.socket.destroy).not.toHaveBeenCalled();
  const { senders } = await flood(budget);
  for (const now of [7_000, 13_000]) {
    for (const { socket } of senders) socket.bytesRead += 1;
    budget.closeStalled(now);
  }

  expect(
    [stalled, ...senders].filter(({ socket }) => socket.destroy.mock.calls.length > 0),
  ).toEqual([stalled]);
});
