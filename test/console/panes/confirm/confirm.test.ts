import { expect, it } from 'vitest';
import { consoleState, press, screenText } from '../../../support/console-state.ts';

it.each([78, 79, 80, 81, 82])('asks the question of d once in %d columns', (columns) => {
  const { state } = press(consoleState({ columns, rows: 24 }), ['d']);
  expect(screenText(state).match(/the nodes keep running/g)).toHaveLength(1);
});
