import { expect, it } from 'vitest';
import { consoleState, screenText } from '../../support/console-state.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

it('gives the medium layout to a terminal of 120x30 on Windows, which loses one row', () => {
  expect(
    screenText({
      ...consoleState({ columns: 120, rows: 29 }, fakeClusterStatus(1)),
      view: 'faults',
    }),
  ).toContain('TIMELINE');
});
