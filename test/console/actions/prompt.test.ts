import { describe, expect, it } from 'vitest';
import { consoleState, press } from '../../support/console-state.ts';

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
