import { expect, it } from 'vitest';
import { SimulatedConsole } from '../../../support/simulated-console.ts';

it('shows the time left of keys instead of their ids, and keeps the deadline in an edit', async () => {
  const simulated = await SimulatedConsole.open({ columns: 80, rows: 24 }, 3);
  const press = async (...keys: readonly string[]): Promise<string> => {
    await simulated.press(...keys);
    const screen = await simulated.pass(1_000);
    expect(screen).not.toMatch(/\d{16}/);
    return screen;
  };

  const { kv } = simulated.driver;
  void kv.put('a', 'v', { ttlMs: 30_000 });
  void kv.put('b', 'v', { ttlMs: 90_000 });
  await simulated.pass(1_000);

  expect(await press('4')).toMatch(/LEFT.*\ba .* 2\ds .*\bb .* 1m 2\ds /s);
  expect(await press('enter')).toMatch(/KEY a .* 2\ds left/);
  expect(await press('e')).toContain('keeps its deadline');
  expect(await press('X', 'enter')).toMatch(/ a +2\ds .* vX/);
  expect(await press('8')).toContain('edit a');
});
