/** The page with all problems of the cluster. Enter opens the prompt with a remedy. */

import { formatRemedy, promptLineOf } from '../../../commands/remedy.ts';
import { openCommandLine } from '../../actions/commands.ts';
import { bind } from '../../actions/keys.ts';
import { moveHint, pageKey } from '../../actions/list.ts';
import { keyName } from '../../input/key-input.ts';
import { problemsOf, remedyTarget } from '../../state/diagnosis.ts';
import { type List, type Overlay, ownState } from '../../state/pane.ts';
import { createSelection } from '../../state/selection.ts';
import { notify, type State, withOverlay } from '../../state/state.ts';
import { renderFindingsPage } from '../../widgets/findings.ts';

/** The text of a problem changes with its age, but its kind and nodes do not. */
const selection = createSelection(problemsOf, ({ kind, nodes }) => `${kind} ${nodes.join()}`);

const open = (state: State): State =>
  withOverlay(selection.list(state).select(0, false), { type: 'findings' });

const list = (state: State): List => ({ ...selection.list(state), page: 1 });

function offerRemedy(state: State): State {
  const target = remedyTarget(state);
  const steps = selection.item(state)?.remedy.filter(({ when }) => when === undefined) ?? [];
  const [line] = steps.flatMap((step) => promptLineOf(step, target) ?? []);
  if (line !== undefined) return openCommandLine(state, line);
  return notify(
    state,
    steps.length === 0
      ? 'There is nothing to do.'
      : `Do this outside the console: ${formatRemedy(steps, target)}`,
  );
}

export const problemsPage: Overlay = {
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
        open,
      ),
      group: 'basics',
      leavesPage: true,
    },
  ],
  update: (state) => (ownState(state, problemsPage) === null ? state : selection.hold(state)),
  render: (state, _, area, glyphs) =>
    renderFindingsPage(state, selection.cursor(state), area, glyphs),
  list,
  onKey: (state, _, key) =>
    keyName(key) === 'enter' ? offerRemedy(state) : pageKey(state, list(state), key),
  hints: (state) =>
    problemsOf(state).length === 0
      ? [['Esc', 'close']]
      : [['Enter', 'use this fix'], moveHint(state), ['Esc', 'close']],
};
