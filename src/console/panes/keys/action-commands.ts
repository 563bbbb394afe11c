/** Adds the commands that do the same as an action on keys to the Shell view. */

import { LIMITS } from '../../../base/limits.ts';
import { formatLine, type TypedFlags } from '../../../base/text/advised-line.ts';
import { formatCountWithNoun } from '../../../base/text/wording.ts';
import { EXIT_CODES } from '../../../commands/keys/change/advice.ts';
import { lastRevisionOf, type Outcome } from '../../../commands/keys/change/executor.ts';
import { type Batch, splitIntoBatches } from '../../../commands/keys/change/plan.ts';
import type { KeySelection } from '../../../commands/keys/change/selection.ts';
import { describeProgress } from '../../../commands/keys/change/wording.ts';
import { isFolderName } from '../../../commands/keys/exclusions.ts';
import { addEntry, changeEntry } from '../../actions/commands.ts';
import { emit } from '../../state/messages.ts';
import type { State, TranscriptEntry } from '../../state/state.ts';
import { type KeyAction, newNameOf } from './action-state.ts';

/** The Shell view keeps 300 entries, and one action must not push all others out. */
const MAX_COMMANDS = 100;
const NO_OUTPUT = { lines: [], trailer: '', exit: 0 };

/** The last command gets the result. That of a typed copy takes the place of the typed line. */
export function recordCommands(before: State, action: KeyAction, outcome: Outcome): State {
  const { isTyped, typedCopy } = action;
  if (isTyped && typedCopy === null) return before;

  const lines = listCommands(action);
  const line = lines.at(-1) ?? '';
  const state = lines
    .slice(0, -1)
    .reduce((next, each) => addFinished(next, each, NO_OUTPUT), before);
  const result = {
    lines: [describeProgress(outcome)],
    trailer: outcome.applied.length === 0 ? '' : `rev ${lastRevisionOf(outcome)}`,
    exit: outcome.stop === null ? 0 : EXIT_CODES[outcome.stop.type],
  };

  const typed = state.transcript.find(({ id }) => id === typedCopy?.entryId);
  if (typed?.result !== null) return addFinished(state, line, result);

  const finished = changeEntry(state, typed.id, { line, result });
  // A line that begins with a space stays out of the history.
  return typed.line.startsWith(' ') ? finished : emit(finished, { type: 'remember', line });
}

const addFinished = (state: State, line: string, result: TranscriptEntry['result']): State =>
  changeEntry(addEntry(state, line), state.nextId, { result });

/** One command for each key or folder that the user has chosen, or else one for each key. */
function listCommands(action: KeyAction): readonly string[] {
  const { verb, selections, dropsLeases, run } = action;
  if (verb === 'undo') return [formatLine('prompt', 'revert', [], { 'no-lease': dropsLeases })];

  const { changes } = run.plan;
  if (selections.length <= MAX_COMMANDS && selections.every((each) => canName(action, each))) {
    return selections.flatMap((selection) => {
      const own = changes.filter(({ key }) => isSelected(key, selection));
      return own.length === 0 ? [] : formatSelection(action, selection, own);
    });
  }

  const lines = changes.slice(0, MAX_COMMANDS).map((change) => formatKey(action, change));
  const more = changes.length - lines.length;
  return more === 0 ? lines : [...lines, `# and ${formatCountWithNoun(more, 'more key')}`];
}

const isSelected = (key: string, { name, isPrefix }: KeySelection): boolean =>
  isPrefix ? key.startsWith(name) : key === name;

/** The new names of the keys that the user has unmarked in a folder, or left out of its plan. */
function listExceptions(action: KeyAction, selection: KeySelection): readonly string[] {
  const newName = newNameOf(action, selection);
  const unmarked = (selection.except ?? []).map(
    (key) => newName + key.slice(selection.name.length),
  );
  const leftOut = (action.wholePlan?.changes ?? []).flatMap(({ key, target = '' }) =>
    action.leftOut.has(target) && isSelected(key, selection) ? target : [],
  );
  return [...unmarked, ...leftOut];
}

/** No command takes a search, and only `copy` takes exceptions. */
function canName(action: KeyAction, selection: KeySelection): boolean {
  if (!selection.isPrefix) return true;
  if (selection.search || (selection.name === '' && action.verb !== 'delete')) return false;

  const exceptions = listExceptions(action, selection);
  // `--except` would take such a key for its whole folder.
  return action.verb === 'copy' ? !exceptions.some(isFolderName) : exceptions.length === 0;
}

function formatKey(action: KeyAction, change: Batch[number]): string {
  const { key, target = '', overwrites = false } = change;
  if (action.verb === 'delete') return formatLine('prompt', 'del', [key]);
  return formatCopy(action, [key, target], {
    prefix: false,
    overwrite: overwrites,
    'in-batches': false,
    except: [],
  });
}

function formatSelection(action: KeyAction, selection: KeySelection, changes: Batch): string {
  const { name, isPrefix } = selection;
  if (action.verb === 'delete') {
    const range = name === '' ? { all: true } : { prefix: name };
    const flags = { ...range, 'in-batches': changes.length > LIMITS.changesPerRevision };
    return isPrefix ? formatLine('prompt', 'del', [], flags) : formatLine('prompt', 'del', [name]);
  }

  const { flags = {}, request } = action.typedCopy ?? {};
  // Without --overwrite, a copy refuses even the keys that are equal.
  const overwrites =
    changes.some((change) => change.overwrites) || Boolean(action.run.plan.unchanged);
  return formatCopy(action, [name, newNameOf(action, selection)], {
    prefix: isPrefix,
    overwrite: flags['overwrite'] === true || overwrites,
    'in-batches': flags['in-batches'] === true || splitIntoBatches(changes).length > 1,
    except: [...(request?.except ?? []), ...listExceptions(action, selection)],
  });
}

const formatCopy = (
  { verb, typedCopy, dropsLeases }: KeyAction,
  names: readonly string[],
  flags: TypedFlags,
): string =>
  formatLine('prompt', verb, names, { ...typedCopy?.flags, ...flags, 'no-lease': dropsLeases });
