import { describe, expect, it } from 'vitest';
import { shell } from '../../../src/console/panes/shell/shell.ts';
import type { State } from '../../../src/console/state/state.ts';
import { consoleState, press, screenText, send } from '../../support/console-state.ts';
import { FAKE_NOW, fakeClusterStatus, fakeEvent } from '../../support/fake-picture.ts';

const healthy = (): State => ({
  ...consoleState({ columns: 80, rows: 24 }, fakeClusterStatus(5)),
  history: ['put a 1', 'kill n1'],
});

function wheel(state: State, direction: 'up' | 'down', notches = 1): State {
  const key = {
    type: 'key',
    key: { type: 'key', name: `wheel-${direction}` },
    now: 1_000,
    wall: FAKE_NOW,
  } as const;
  return send(state, ...Array.from({ length: notches }, () => key)).state;
}

describe('the mouse wheel', () => {
  it('never fills a prompt with an old command', () => {
    const command = press(healthy(), [':', 'get b']).state;
    expect(wheel(command, 'up')).toMatchObject({
      overlay: { prompt: { line: { text: 'get b' } } },
    });
    expect(shell.get(wheel(press(healthy(), ['8', 'get b']).state, 'up')).prompt.line.text).toBe(
      'get b',
    );
    expect(press(command, ['up']).state).toMatchObject({
      overlay: { prompt: { line: { text: 'kill n1' } } },
    });
  });

  it('scrolls the answers in the shell', () => {
    const lines = Array.from({ length: 100 }, (_, i) => `line ${i}`);
    const entry = { id: 1, prompt: '> ', line: 'range', result: { lines, trailer: '', exit: 0 } };
    const filled = { ...press(healthy(), ['8']).state, transcript: [entry] };
    expect(shell.get(wheel(filled, 'up', 2)).back).toBe(6);
    expect(shell.get(wheel(wheel(filled, 'up', 2), 'down', 3)).back).toBe(0);
  });

  it('moves through lists and help, and answers no question', () => {
    const events = Array.from({ length: 50 }, (_, i) => fakeEvent(i + 1, `event ${i}`));
    const filled = send(healthy(), {
      type: 'data',
      status: fakeClusterStatus(5),
      ownsNodes: true,
      events,
      dropped: 0,
      now: 1,
      wall: FAKE_NOW,
    }).state;

    expect(screenText(wheel(press(filled, ['5']).state, 'up', 2))).toMatch(/▸.* event 43 /);
    expect(wheel(healthy(), 'down').nodeCursor).toBe('n2');
    expect(wheel(press(healthy(), ['?']).state, 'down', 2)).toMatchObject({
      overlay: { cursor: 6 },
    });

    const question = press(healthy(), ['q']).state;
    expect(wheel(question, 'down').overlay).toEqual(question.overlay);
  });
});
