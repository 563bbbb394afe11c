import { expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { MessageLog } from '../../../../src/cluster/trace/message-log.ts';
import { consoleState, press, screenText, send } from '../../../support/console-state.ts';

/** Presses `w` on the second of three answers. The other two confirm entry 13. */
function askWhy(second: Readonly<Record<string, number>>): string {
  const log = new MessageLog();
  for (const [time, changes] of [{}, second, {}].entries()) {
    const fields = { term: 1, matchIndex: 13, hintIndex: 13, ...changes };
    log.add({
      type: 'sent',
      time,
      isElection: false,
      message: { kind: 'append-reply', from: asNodeId('n2'), to: asNodeId('n1'), fields },
    });
  }

  const { state } = send(
    { ...consoleState(), view: 'messages' },
    { type: 'trace', trace: log.trace },
  );

  return screenText(press(state, ['up', 'w']).state);
}

it('explains the answers 13, 12, 13, unless the follower may have lost the entry', () => {
  expect(askWhy({ matchIndex: 12 })).toContain(
    'n2 has already confirmed 13 and still has it, so this 12 is harmless',
  );
  expect(askWhy({ matchIndex: 12, hintIndex: 12 })).not.toContain('harmless');
  expect(askWhy({ matchIndex: 12, term: 2 })).not.toContain('harmless');
});
