/** The page with all problems of the cluster. Enter opens the prompt with a remedy. */

import { formatRemedy, promptLineOf } from '../../../ops/commands/remedy.ts';
import { openCommandLine } from '../../actions/commands.ts';
import { bind } from '../../actions/keys.ts';
import { moveHint, pageKey } from '../../actions/list.ts';
import { clampIndex } from '../../drawing/layout.ts';
import { keyName } from '../../input/key-input.ts';
import { problemsOf, remedyTarget } from '../../state/diagnosis.ts';
import type { List, Overlay } from '../../state/pane.ts';
import { notify, type State, withOverlay } from '../../state/state.ts';
import { renderFindingsPage } from '../../widgets/findings.ts';

interface Problems {
  readonly type: 'findings';
  readonly cursor: number;
}

const openAt = (state: State, cursor = 0): State =>
  withOverlay<Problems>(state, { type: 'findings', cursor });

function list(state: State, { cursor }: Problems): List {
  const count = problemsOf(state).length;
  return { cursor: clampIndex(cursor, count), count, page: 1, select: (to) => openAt(state, to) };
}

function offerRemedy(state: State, cursor: number): State {
  const target = remedyTarget(state);
  const steps = problemsOf(state)[cursor]?.remedy.filter(({ when }) => when === undefined) ?? [];
  const [line] = steps.flatMap((step) => promptLineOf(step, target) ?? []);
  if (line !== undefined) return openCommandLine(state, line);
  return notify(
    state,
    steps.length === 0
      ? 'There is nothing to do.'
      : `Do this outside the console: ${formatRemedy(steps, target)}`,
  );
}

export const problemsPage: Overlay<Problems> = {
  type: 'findings',
  kind: 'page',
  isFull: true,
  globalKeys: [
    {
      ...bind(
        'findings',
        '!',
        'list problems',
        'List the problems; Enter opens the prompt with a fix.',
        openAt,
      ),
      group: 'basics',
      leavesPage: true,
    },
  ],
  render: (state, { cursor }, area, glyphs) => renderFindingsPage(state, cursor, area, glyphs),
  list,
  onKey: (state, own, key) =>
    keyName(key) === 'enter'
      ? offerRemedy(state, list(state, own).cursor)
      : pageKey(state, list(state, own), key),
  hints: (state) =>
    problemsOf(state).length === 0
      ? [['Esc', 'close']]
      : [['Enter', 'use this fix'], moveHint(state), ['Esc', 'close']],
};
