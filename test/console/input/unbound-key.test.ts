import { describe, expect, it } from 'vitest';
import { ConsoleSession } from '../../support/console-session.ts';
import { consoleState, press, send } from '../../support/console-state.ts';

describe('a key without a function', () => {
  it.each([
    [
      'ж',
      'ж is a Cyrillic letter, but shortcuts use Latin letters: switch the keyboard layout. Press ? for all keys.',
    ],
    [
      'Ａ',
      'Ａ is a full-width character, but shortcuts use Latin letters: switch the keyboard layout. Press ? for all keys.',
    ],
    [
      'あ',
      'あ is text of an input method, but shortcuts use Latin letters: switch the keyboard layout. Press ? for all keys.',
    ],
    ['#', '# does nothing here. Press ? for all keys.'],
    ['ctrl-k', 'Ctrl-K does nothing here. Press ? for all keys.'],
  ])('%s is explained in one line', (key, text) => {
    const { state, effects } = press(consoleState(), [key]);
    expect(state.flash).toMatchObject({ text, severity: 'info' });
    expect(effects).toEqual([]);
  });

  it.each([...'。《》、“【—￥'])('%s is named as a full-width character', (key) => {
    expect(press(consoleState(), [key]).state.flash?.text).toContain(
      `${key} is a full-width character`,
    );
  });

  it('takes pasted text for what it is', () => {
    const pasted = {
      type: 'key',
      key: { type: 'paste', text: 'kill n1' },
      now: 1,
      wall: 1,
    } as const;
    expect(send(consoleState(), pasted).state.flash?.text).toMatch(/^Pasted text is ignored here/);
  });
});

it('takes the full-width : and ? of an input method for : and ?', () => {
  expect(press(consoleState(), ['：']).state.overlay?.type).toBe('command');
  expect(press(consoleState(), ['？']).state.overlay?.type).toBe('help');
  expect(press(consoleState(), ['：', 'put a ？']).state.overlay).toMatchObject({
    prompt: { line: { text: 'put a ？' } },
  });
});

it('names the full-width character in a command at the prompt', async () => {
  expect(await new ConsoleSession().press(':', 'kill n1，n2', 'enter')).toContain(
    '， is full-width: type n1,n2 instead',
  );
});
