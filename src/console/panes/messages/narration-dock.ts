/**
 * Below every view: the step of an election, the goal of an exercise, or the narration of a
 * scenario.
 */

import type { GoalStatus } from '../../../cluster/trace/debugger.ts';
import { drawOffer } from '../../actions/offers.ts';
import { paragraph } from '../../drawing/panel.ts';
import { fitRows, type Row, type Style, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyFor } from '../../input/keymap.ts';
import type { Dock } from '../../state/pane.ts';
import { slot } from '../../state/slot.ts';
import { notify, type State } from '../../state/state.ts';
import { drawBox } from '../../widgets/box.ts';
import { drawElectionDock } from './election-dock.ts';

/** The number of goals that were reached when the hint was opened. It closes with the next goal. */
const hint = slot<{ readonly at: number | null }>({ at: null });

export function toggleHint(state: State): State {
  const goal = state.debug?.goal;
  if (!goal?.hint) {
    return notify(state, 'There is no hint here. For exercises with hints: raftkv-tui learn');
  }
  return hint.set(state, { at: hint.get(state).at === goal.reached ? null : goal.reached });
}

type Text = readonly [text: string, style: Style];

function describeGoal(
  state: State,
  { reached, count, text, conclusion, problem, ...goal }: GoalStatus,
  glyphs: Glyphs,
): Text[] {
  if (problem !== null) {
    const advice = `${problem} Press ${keyFor(state.keymap, 'take-back')} to go back.`;
    return [goal.wasSolved ? [advice, 'bold'] : [`${glyphs.broken} ${advice}`, 'bad']];
  }

  const done: Text[] =
    conclusion === null ? [] : [[`${glyphs.holds} ${conclusion || 'Goal reached.'}`, 'good']];
  if (reached === count) return done;

  return hint.get(state).at === reached
    ? [
        [text, 'bold'],
        [`Hint: ${goal.hint}`, 'plain'],
      ]
    : [...done, [text, 'bold']];
}

export const narrationDock: Dock = {
  render: (state, glyphs) => {
    const { debug, moment, narration, size } = state;
    if (moment?.election !== undefined) return drawElectionDock(state, moment.election, glyphs);

    const box = (title: string, texts: readonly Text[], remark: Row = []): readonly Row[] => {
      const all = texts.flatMap(([text, style]) =>
        paragraph(text, size.columns - 2, style, glyphs),
      );

      const height = Math.min(
        Math.max(size.columns < 120 ? 2 : 1, all.length),
        Math.floor(size.rows / 4),
      );

      return drawBox(
        { width: size.columns, height: height + 2, title: textRow(title, 'title'), remark },
        fitRows(all, height),
        glyphs,
      );
    };
    if (debug?.violation != null) return box('INVARIANT VIOLATED', [[debug.violation, 'bad']]);
    if (debug?.goal == null) {
      const text = narration ?? (debug?.title || null);
      return text === null ? [] : box(debug === null ? 'NARRATION' : 'SCENARIO', [[text, 'bold']]);
    }

    const { reached, count, hint: help, problem, wasSolved } = debug.goal;
    if (wasSolved && problem !== null) {
      return box('DIFFERENT OUTCOME', describeGoal(state, debug.goal, glyphs));
    }

    const [action, offer] =
      reached === count ? ['quit', 'quit; raftkv-tui learn has more'] : ['hint', 'hint'];
    const remark = reached < count && help === '' ? [] : drawOffer(state, action, offer);
    return box(
      reached === count ? 'SOLVED' : `GOAL ${reached + 1} OF ${count}`,
      describeGoal(state, debug.goal, glyphs),
      remark,
    );
  },
  hints: () => [],
  onKey: () => null,
};
