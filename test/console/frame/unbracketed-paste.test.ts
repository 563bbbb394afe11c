import { describe, expect, it, vi } from 'vitest';
import { ConsoleSession } from '../../support/console-session.ts';

const toKeys = (lines: readonly string[]): readonly string[] =>
  lines.flatMap((line) => [...line, 'enter']);

const listRun = ({ effects }: ConsoleSession): readonly string[] =>
  effects.flatMap((effect) => (effect.type === 'run-line' ? effect.line : []));

const read = async ({ driver }: ConsoleSession, key: string): Promise<string | undefined> =>
  (await driver.kv.get(key)).kv?.value;

describe.each([
  ['the Shell view', ['8'], ''],
  ['the prompt', [], ':'],
])('an unbracketed paste in %s', (_, opening, colon) => {
  async function paste(lines: readonly string[], gapMs: number | null): Promise<ConsoleSession> {
    const session = new ConsoleSession();
    await session.press(...opening);
    await session.type(toKeys(lines), gapMs === null ? null : () => gapMs);
    return session;
  }

  it.each([
    [["put rb 'Steps", "Don't panic"], null],
    [["put rb 'Steps", "Don't panic"], 40],
    [["put rb 'If it's full"], null],
    [["put rb 'If it's full"], 40],
  ])('drops and counts the lines after %j (gap %s)', async ([first, ...others], gapMs) => {
    const rest = ['del canary', "end'", 'put z 1'];
    const session = await paste(
      [`${colon}put canary alive`, colon + first, ...others, ...rest],
      gapMs,
    );
    expect(listRun(session)).toHaveLength(2);
    expect(await read(session, 'canary')).toBe('alive');
    expect(session.text).toContain('3 more lines did not run');
    expect(session.text).toMatch(/follows the closing|inside a word/);

    await session.pressApart(600, toKeys([`${colon}put z 2`]));
    expect(await read(session, 'z')).toBe('2');
  });

  it('continues after a valid command whose quotes look open', async () => {
    const session = await paste([`${colon}put a 'C:\\'`, `${colon}put b 1`], null);
    expect([await read(session, 'a'), await read(session, 'b')]).toEqual(['C:\\', '1']);
  });

  it('keeps the tabs inside a value', async () => {
    const session = await paste([`${colon}put mk "all:`], null);
    await session.type(['tab', ...toKeys(['gcc', '"'])], null);
    expect(await read(session, 'mk')).toBe('all:\n\tgcc\n');
  });

  it('does not wait for a watch', async () => {
    const lines = ['put k 1', 'watch k', 'put k 2'];
    const session = await paste(
      lines.map((line) => colon + line),
      null,
    );
    expect(listRun(session)).toEqual(lines);
    await session.press('ctrl-c');
  });

  it('runs the lines in their order, also after one has failed', async () => {
    const lines = ['put k 1', 'del k', 'bogus', 'put k 2'];
    const session = await paste(
      lines.map((line) => colon + line),
      null,
    );
    expect(listRun(session)).toEqual(lines);
    expect(await read(session, 'k')).toBe('2');
  });
});

describe('a command that runs until Ctrl-C', () => {
  it.each(['lease keep-alive ID', 'lease keepalive ID', 'lock job', 'elect job me'])(
    'lets a write that is typed after "%s" run',
    async (line) => {
      const session = new ConsoleSession();
      const lease = await session.driver.kv.grantLease(60_000);
      await session.press('8', line.replace('ID', String(lease.id)), 'enter');
      await session.pressApart(1_000, ['put k 1', 'enter']);

      expect(session.state.transcript[0]?.result).toBeNull();
      expect(await read(session, 'k')).toBe('1');
      await session.press('ctrl-c');
    },
  );
});

describe('commands that wait for a slow write', () => {
  async function enterThreeWrites(): Promise<ConsoleSession> {
    const session = new ConsoleSession();
    vi.spyOn(session.driver.kv, 'put').mockReturnValue(new Promise(() => {}));
    await session.press('8', 'put a 1', 'enter', 'put b 2', 'enter', 'put c 3', 'enter');
    return session;
  }

  it('are counted on the screen', async () => {
    expect((await enterThreeWrites()).text).toContain('2 more commands will follow');
  });

  it.each([[['quit', 'enter']], [['escape', 'q']], [['escape', 'd']]])(
    'are named in a question before %j discards them',
    async (keys) => {
      const session = await enterThreeWrites();
      expect(await session.pressApart(1_100, keys)).toContain('discards the commands that');
      expect(session.effects.map(({ type }) => type)).not.toContain('quit');
    },
  );
});
