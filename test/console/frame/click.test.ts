import { describe, expect, it } from 'vitest';
import { ConsoleBench, has } from '../../support/console-bench.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import { FakeDriver } from '../../support/fake-driver.ts';

describe('a click', () => {
  it.each([80, 120, 200])(
    'selects tabs, nodes, entries and keys at %i columns',
    async (columns) => {
      const session = new ConsoleSession({ size: { columns, rows: columns * 0.3 } });
      for (const key of ['ann', 'bob']) session.store.put({ key, value: 'v' });
      await session.click('─ n3');
      expect(session.state.nodeCursor).toBe('n3');
      await session.click('2 Log');
      expect(await session.click('T1')).toContain('ENTRY 1 ');
      await session.click('4 Keys');
      expect(await session.click('bob')).toContain('KEYS 2 of 2');
    },
  );

  it('selects an item of the fault menu without running it, and answers no question', async () => {
    const session = new ConsoleSession();
    await session.press('f');
    await session.click('isolate');
    expect([session.state.overlay, session.cluster.acted]).toMatchObject([{ selected: 'i' }, []]);
    await session.press('escape', 'R');
    await session.click('2 Log');
    expect([session.state.overlay?.type, session.state.view]).toEqual(['confirm', 'overview']);
  });

  it.each([true, false])(
    'is asked of the terminal only with the setting: mouse %s',
    async (mouse) => {
      const bench = new ConsoleBench(new FakeDriver(), 80, 24, { mouse });
      await bench.output.until(has('LEADER'));
      expect(bench.output.written.includes('\x1b[?1000h')).toBe(mouse);
      await bench.type('\x1b[<0;14;2M\x1b[<0;14;2m', has('ENTRY 3'));
      await bench.detach();
    },
  );
});
