import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { ConsoleSession } from '../../support/console-session.ts';

beforeEach(
  () => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] }),
);
afterEach(() => void vi.useRealTimers());

const names = ({ store }: ConsoleSession): string[] => [...store.rows.keys()];

async function running(): Promise<ConsoleSession> {
  const session = new ConsoleSession({ size: { columns: 120, rows: 40 } });
  session.store.put({ key: 'traffic/mine', value: 'kept' });
  await session.press('t', 'y');
  await vi.advanceTimersByTimeAsync(1_000);
  return session;
}

function failPuts(session: ConsoleSession, error: RpcError): void {
  session.onCall = (method) => {
    if (method === 'put') throw error;
  };
}

describe('traffic', () => {
  it('writes at its rate, which keys change, and deletes its own keys only', async () => {
    const session = await running();
    expect(session.state.traffic.totals.acknowledged).toBe(47);
    expect(names(session).slice(1).join(' ')).toMatch(/^(traffic\/[0-9a-f]{4}\/k\d ?)+$/);
    await session.press(')');
    await vi.advanceTimersByTimeAsync(1_000);
    expect(session.state.traffic.samples.at(-1)).toMatchObject({ rate: 100, acknowledged: 50 });
    expect(await session.press('t')).toContain('Its keys are deleted');
    expect(names(session)).toEqual(['traffic/mine']);
    expect(vi.getTimerCount()).toBe(0);
  });

  it('tells refused writes from unknown ones, without colour', async () => {
    const session = await running();
    for (const kind of ['UNKNOWN_OUTCOME', 'NO_QUORUM'] as const) {
      failPuts(session, new RpcError(kind));
      await vi.advanceTimersByTimeAsync(1_000);
    }

    expect(session.text).toMatch(/━ \d\d refused +╌ 50 unknown/);
    // The samples have the time of the real clock.
    const { traffic, wall } = session.state;
    const samples = traffic.samples.map((sample, i) => ({
      ...sample,
      wall: wall - 500 * (traffic.samples.length - i),
    }));

    expect(await session.send({ type: 'traffic', report: { ...traffic, samples } })).toMatch(
      /writes .*╌╌━━/,
    );

    await session.press('t');
  });

  it('gets another lease when its own has expired', async () => {
    const session = await running();
    await session.driver.kv.revokeLease(100);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(session.state.traffic.samples.at(-1)).toMatchObject({ refused: 0, acknowledged: 25 });
    await session.press('t');
  });

  it('ends and cleans up when the console becomes read-only, and does not start in one', async () => {
    const session = await running();
    await session.press('W');
    expect([session.state.traffic.isRunning, session.driver.gate?.isOpen, names(session)]).toEqual([
      false,
      false,
      ['traffic/mine'],
    ]);
    expect(await session.press('t')).toContain('Read-only');
    expect(await session.press(':', 'traffic 10', 'enter')).toContain('Read-only');
    expect(vi.getTimerCount()).toBe(0);
  });

  it('asks first where changes are confirmed', async () => {
    const session = new ConsoleSession({ capabilities: new Set(['confirmed-changes']) });
    expect(await session.press('t')).toContain('writes keys below traffic/ to demo');
    expect(vi.getTimerCount()).toBe(0);
  });

  it('ends before a scenario begins', async () => {
    const session = await running();
    await session.press(':', 'scenario leader-killed', 'enter', 'y');
    expect(names(session)).toEqual(['traffic/mine']);
  });
});
