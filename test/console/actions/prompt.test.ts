import { describe, expect, it } from 'vitest';
import type { State } from '../../../src/console/state/state.ts';
import { consoleState, type Played, press, screenText } from '../../support/console-state.ts';

describe.each(['q', 'quit', 'exit'])(':%s', (word) => {
  it('quits, and asks first where nodes would stop', () => {
    const { state } = press(consoleState(), [':', word, 'enter']);
    expect(state.overlay).toMatchObject({
      type: 'confirm',
      question: 'quit',
      yes: { type: 'quit', detach: false },
    });

    const attached = { ...consoleState(), ownsNodes: false };
    expect(press(attached, [':', word, 'enter']).effects).toContainEqual({
      type: 'quit',
      detach: false,
    });

    expect(press(attached, ['8', word, 'enter']).effects).toContainEqual({
      type: 'quit',
      detach: false,
    });
  });
});

describe.each([':', '8'])('the prompt of %s', (opener) => {
  const linesRun = ({ effects }: Played): readonly string[] =>
    effects.flatMap((effect) => (effect.type === 'run-line' ? effect.line : []));
  const open = (history: readonly string[] = []): State =>
    press({ ...consoleState(), history }, [opener]).state;

  it('continues an open value on a marked row', () => {
    const begun = press(open(), ['put k "one', 'enter', 'del k', 'enter']);
    expect(linesRun(begun)).toEqual([]);
    expect(screenText(begun.state)).toMatch(/> put k "one.*\n.*\.\.\.> del k.*\n.*\.\.\.> /);
    expect(linesRun(press(begun.state, ['"', 'enter']))).toEqual(['put k "one\ndel k\n"']);
  });

  it('abandons an open value on Ctrl-C', () => {
    const played = press(open(), ['put k "one', 'enter', 'two', 'ctrl-c']);
    expect(linesRun(played)).toEqual([]);
    expect(screenText(played.state)).not.toContain('put k');
  });

  it('begins no second command on Enter before an open value', () => {
    const played = press(open(), ['put k "one', 'home', 'right', 'enter', '"', 'enter']);
    expect(linesRun(played)).toEqual(['put k "one\n"']);
  });

  it('runs nothing after a search without a match', () => {
    const played = press(open(['del flag/checkout']), ['ctrl-r', 'del flag/search', 'enter']);
    expect(screenText(played.state)).toContain('(no match: search "del flag/search")');
    expect(linesRun(played)).toEqual([]);
    expect(linesRun(press(played.state, ['left', 'enter']))).toEqual([]);
  });

  it('wraps a long command, also in the transcript', () => {
    const { state } = press(open(), [`put config/db ${'漢'.repeat(60)}END`]);
    const entered = press(state, opener === ':' ? ['enter', '8'] : ['enter']).state;
    for (const text of [screenText(state), screenText(entered)]) {
      expect(text).toMatch(/> put config\/db 漢.*\n.*漢END/);
      expect(text.match(/漢/g)).toHaveLength(60);
      expect(text.split('\n')).toHaveLength(24);
    }
  });
});

it('wraps the advice below a long value in the Shell view', () => {
  const line = 'get config/web/package-lock.json';
  const { state } = press(consoleState(), ['8', line, 'enter']);
  const lines = Array.from({ length: 1_001 }, () => 'line');
  const result = { lines, trailer: '', exit: 0, wrapping: 'value' } as const;
  const transcript = state.transcript.map((entry) => ({ ...entry, result }));
  expect(screenText({ ...state, transcript })).toMatch(
    /press Esc and type.*\n.*:get config\/web\/package-lock\.json/,
  );
});
