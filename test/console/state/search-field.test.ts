import { describe, expect, it } from 'vitest';
import { VIEWS } from '../../../src/console/panes/all.ts';
import { isInField } from '../../../src/console/state/pane.ts';
import { consoleState, press, screenText } from '../../support/console-state.ts';

const PLACES: readonly (readonly string[])[] = [
  ...VIEWS.map(({ key }) => [key]),
  ['enter'],
  ['!'],
  ['?'],
  ['f'],
  ['q'],
  ['d'],
  ['V'],
];

describe.each([false, true])(
  'the letters after a slash, with a colon required: %s',
  (isColonRequired) => {
    it.each(PLACES)('are text after %s', (...keys) => {
      const before = press({ ...consoleState(), isColonRequired }, keys).state;
      const { state, effects } = press(before, ['/', 'yfiqy'], 700);

      expect(isInField(state)).toBe(true);
      expect(screenText(state)).toContain('yfiqy');
      expect(effects.filter(({ type }) => type !== 'task' && type !== 'preview')).toEqual([]);
    });
  },
);

it.each(['escape', 'enter', 'ctrl-c'])(
  'leaves a question unanswered after a slash and %s',
  (end) => {
    const asked = press(consoleState(), ['d']).state;
    const { state, effects } = press(asked, ['/', 'y', end], 700);
    expect(effects).toEqual([]);
    expect(screenText(state)).toBe(screenText({ ...asked, now: state.now, wall: state.wall }));
  },
);
