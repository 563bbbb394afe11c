/** Deletes, copies, renames or exports the selected keys, and undoes changes. Nothing is written before the user has seen it. */

import { clamp } from '../../../base/numbers.ts';
import { quoteWordIfNeeded } from '../../../base/text/quote.ts';
import { formatCountWithNoun } from '../../../base/text/wording.ts';
import { UsageError } from '../../../base/usage-error.ts';
import type { KvClient } from '../../../client/kv-client.ts';
import { atRevision } from '../../../ops/cluster/recording/past-keys.ts';
import {
  applyBatch,
  checkBatches,
  describeProgress,
  planCopy,
  planDelete,
  readSelection,
  splitIntoBatches,
} from '../../../ops/commands/keys/change-plan.ts';
import { planUndo, type UndoPlan } from '../../../ops/commands/keys/undo-plan.ts';
import { applyLineEditorInput, EMPTY_LINE_EDITOR_STATE, replaceEditorText } from '../../../ops/shell/line-editor.ts';
import { recordChange } from '../../actions/commands.ts';
import { moveByKey } from '../../actions/list.ts';
import { keyName, QUESTION_DEAD_MS } from '../../input/key-input.ts';
import { keyFor } from '../../input/keymap.ts';
import { addToJournal, dropFromJournal, keyJournal, markAsUndone } from '../../state/key-journal.ts';
import { describeReadError } from '../../state/load.ts';
import { startTask } from '../../state/messages.ts';
import { type List, type Overlay, ownState } from '../../state/pane.ts';
import { closed, notify, refuseChange, type State, withOverlay } from '../../state/state.ts';
import { countDone, type KeyAction, needsOverride, PAST_VERBS, soleSourceOf } from './action-state.ts';
import { listActionHints, planRowCount, renderActionLine, renderActionPanel } from './action-view.ts';
import { keyList } from './pages.ts';
import { dropResults } from './results.ts';
import { type ListSelection, marks, selectedKeys } from './tree.ts';

export const keyAction: Overlay<KeyAction> = {
  type: 'key-action',
  kind: 'prompt',
  isModal: true,
  render: (state, action, area, glyphs) => renderActionPanel(state, action, area, glyphs),
  statusLine: (_, action, width, glyphs) => renderActionLine(action, width, glyphs),
  hints: (_, action) => listActionHints(action),
  cancel,
  onKey: (state, action, key) => {
    const name = keyName(key) ?? '';
    if (name === 'escape') return cancel(state, action);
    if (action.stage === 'naming') {
      const typed = key.type === 'paste' ? ({ type: 'text', text: key.text } as const) : key;
      const { state: line, effect } = applyLineEditorInput(action.line, typed, []);
      if (effect !== 'submit') return withOverlay(state, { ...action, line });
      return action.verb === 'export' ? runExport(state, action) : readPlan(state, action);
    }
    if (action.stage === 'failed') return name === 'enter' ? closed(state) : state;
    if (action.stage !== 'review') return state;
    if (name === 'n') return cancel(state, action);
    const accepts = needsOverride(action) ? name === 'O' : name === 'enter' || name === 'y';
    if (!accepts) return moveByKey(state, planList(state, action), name) ?? state;
    if (state.now - action.since < QUESTION_DEAD_MS) return state;
    return refuseChange(closed(state)) ?? applyPlan(state, action);
  },
};

const atStage = (state: State, action: KeyAction, stage: KeyAction['stage'], problem = ''): State =>
  withOverlay<KeyAction>({ ...state, flash: null }, { ...action, stage, problem, since: state.now });

function planList(state: State, action: KeyAction): List {
  const page = planRowCount(state);
  const last = Math.max(0, action.plan.length - page);
  return {
    cursor: action.top,
    count: last + 1,
    page,
    select: (top) => withOverlay(state, { ...action, top: clamp(top, 0, last) }),
  };
}

/** A transaction that was sent cannot be taken back, so a running action stops after it. */
function cancel(state: State, action: KeyAction): State {
  if (action.stage === 'running' || action.stage === 'stopping') return atStage(state, action, 'stopping');
  return action.stage === 'failed' ? closed(state) : notify(closed(state), 'Nothing was changed.');
}

export function beginAction(before: State, verb: KeyAction['verb']): State {
  const refused = verb === 'export' ? null : refuseChange(before);
  if (refused !== null) return refused;
  const [selections, entry] = [selectedKeys(before), keyJournal.get(before).entries.at(-1)];
  if (verb === 'undo' && entry === undefined) return notify(before, 'This console has no change to a key that it could undo.');
  if (verb !== 'undo' && selections.length === 0) return notify(before, 'No key under the cursor.');
  const state = { ...before, nextId: before.nextId + 1 };
  const name = soleSourceOf(selections) ?? '';
  const action: KeyAction = {
    type: 'key-action',
    id: before.nextId,
    verb,
    stage: 'naming',
    since: state.now,
    selections,
    line: replaceEditorText(EMPTY_LINE_EDITOR_STATE, verb === 'export' ? 'keys.ndjson' : name),
    undo: verb === 'undo' && entry !== undefined ? { entry, restored: new Map(), writes: [], skipped: [] } : null,
    isPartial: verb !== 'undo' && selections.some(({ isPartial }) => isPartial),
    plan: [],
    batches: [],
    written: [],
    problem: '',
    top: 0,
  };
  return verb === 'delete' || verb === 'undo' ? readPlan(state, action) : atStage(state, action, 'naming');
}

/** One key or folder gets the typed name. Several move into the typed folder, as with `mv`, and so does a key if it ends in `/`. */
function newNameOf(text: string, isSole: boolean, { name, isPrefix, folder: found }: ListSelection): string {
  const folder = text === '' || text.endsWith('/') ? text : `${text}/`;
  const source = found ?? name;
  if (isSole && (isPrefix || found !== undefined)) return folder + name.slice(source.length);
  if (isSole && !text.endsWith('/')) return text;
  return folder + name.slice(source.lastIndexOf('/', source.length - 2) + 1);
}

async function createPlan(kv: KvClient, action: KeyAction, signal: AbortSignal): Promise<UndoPlan> {
  const { verb, selections, undo } = action;
  if (undo !== null) return planUndo(kv, undo.entry, { signal });
  const isSole = soleSourceOf(selections) !== null;
  const plan = await (verb === 'copy' || verb === 'rename'
    ? planCopy(kv, verb, selections, (selection) => newNameOf(action.line.text, isSole, selection), { signal })
    : planDelete(kv, selections, { signal }));
  return { plan, restored: new Map(), writes: [], skipped: [] };
}

const explain = (error: unknown): string =>
  error instanceof UsageError ? [error.message, error.next].filter(Boolean).join('; ') : describeReadError(error);

const isOpen = (state: State, { id }: KeyAction): boolean => ownState(state, keyAction)?.id === id;

function readPlan(state: State, action: KeyAction): State {
  return startTask(atStage(state, action, 'reading'), {
    name: 'key-action',
    run: ({ driver, signal }) => createPlan(driver.kv, action, signal).catch((error: unknown) => ({ error })),
    done: (later, read) => {
      if (!isOpen(later, action)) return later;
      if ('error' in read) return refusePlan(later, action, read.error);
      if (read.plan.length === 0) return notify(closed(marks.reset(later)), 'These keys do not exist.', 'warn');
      const undo = action.undo && { ...action.undo, restored: read.restored, writes: read.writes, skipped: read.skipped };
      return atStage(later, { ...action, undo, plan: read.plan, batches: splitIntoBatches(read.plan) }, 'review');
    },
  });
}

function refusePlan(state: State, action: KeyAction, error: unknown): State {
  const problem = explain(error);
  if (action.verb === 'copy' || action.verb === 'rename') return atStage(state, action, 'naming', problem);
  if (action.undo === null || !(error instanceof UsageError)) return atStage(state, action, 'failed', problem);
  // This change can never be undone, and must not block those before it.
  const next = dropFromJournal(state, action.undo.entry);
  const hint =
    keyJournal.get(next).entries.length === 0 ? '' : ` ${keyFor(state.keymap, 'undo-key-change')} offers the change before it.`;
  const subject = action.undo.entry.isPartlyUndone ? 'The rest' : 'This';
  return atStage(next, action, 'failed', `${subject} cannot be undone: ${problem}. Nothing was changed.${hint}`);
}

/** An undo of several transactions compares all keys first, so that a change during the preview does not stop it halfway. */
function applyPlan(state: State, action: KeyAction): State {
  if (action.undo === null || action.batches.length === 1) return applyNextBatch(state, action);
  return startTask(atStage(state, action, 'reading'), {
    name: 'key-action',
    run: ({ driver }) => checkBatches(driver.kv, action.batches),
    done: (later, problem) => {
      if (!isOpen(later, action)) return later;
      return problem === null ? applyNextBatch(later, action) : finish(later, action, problem);
    },
  });
}

function applyNextBatch(state: State, action: KeyAction): State {
  const batch = action.batches[action.written.length];
  if (batch === undefined) return finish(state, action, null);
  return startTask(atStage(state, action, 'running'), {
    name: 'key-action-batch',
    run: ({ driver }) => applyBatch(driver.kv, batch),
    done: (later, outcome) => {
      if (outcome.type !== 'applied')
        return finish(later, action, outcome.problem, outcome.type === 'unknown' ? batch.length : 0);
      const next = { ...action, written: [...action.written, outcome.written] };
      const stops = ownState(later, keyAction)?.stage !== 'running' && next.written.length < next.batches.length;
      return stops ? finish(later, next, 'you stopped it') : applyNextBatch(later, next);
    },
  });
}

function finish(before: State, action: KeyAction, problem: string | null, unknown = 0): State {
  const { verb, undo, plan, written } = action;
  const done = countDone(action);
  const label = `${verb} ${undo?.entry.label ?? (plan.length === 1 ? quoteWordIfNeeded(plan[0]?.key ?? '') : formatCountWithNoun(done, 'key'))}`;
  const noted = undo === null ? addToJournal(before, label, written) : markAsUndone(before, undo.entry, undo, written);
  const deleted = new Set(written.flatMap(({ keys }) => keys.flatMap(({ key, exists }) => (exists ? [] : key))));
  const state = keyList.set(done === 0 ? noted : dropResults(recordChange(noted, label), deleted), { isOutdated: true });
  if (undo !== null) return reportUndo(state, action, undo, problem, unknown);
  const progress = describeProgress(PAST_VERBS[verb], plan, done, unknown);
  const hint = done > 0 ? ` ${keyFor(state.keymap, 'undo-key-change')} undoes it.` : '';
  const rest = done + unknown === 0 ? '' : ` To finish, ${verb} the remaining keys in the same way.`;
  if (problem !== null) return atStage(state, action, 'failed', `${progress} Reason: ${problem}.${hint}${rest}`);
  return notify(closed(marks.reset(state)), progress + hint);
}

function reportUndo(
  state: State,
  action: KeyAction,
  { entry, restored, skipped }: NonNullable<KeyAction['undo']>,
  problem: string | null,
  unknown: number,
): State {
  const except = skipped.length === 0 ? '' : `, except for ${formatCountWithNoun(skipped.length, 'key')}`;
  if (problem === null) return notify(closed(marks.reset(state)), `Undone: ${entry.label}${except}.`);
  const done = countDone(action);
  if (done === 0)
    return atStage(state, action, 'failed', `${describeProgress(PAST_VERBS.undo, action.plan, 0, unknown)} Reason: ${problem}.`);
  const rest = action.plan.slice(done);
  const deletions = rest.filter(({ key }) => restored.get(key) === 0).length;
  const left = Object.entries({ restore: rest.length - deletions, delete: deletions })
    .flatMap(([verb, count]) => (count === 0 ? [] : `${formatCountWithNoun(count, 'key')} to ${verb}`))
    .join(' and ');
  const doubt = unknown === 0 ? '' : ` The outcome is unknown for ${unknown} of them.`;
  const next = `${keyFor(state.keymap, 'undo-key-change')} continues, and skips the keys that were changed.`;
  return atStage(
    state,
    action,
    'failed',
    `Undone in part: ${entry.label}. That leaves ${left}.${doubt} Reason: ${problem}. ${next}`,
  );
}

function runExport(state: State, action: KeyAction): State {
  const { at } = keyList.get(state);
  if (action.line.text.trim() === '') return atStage(state, action, 'naming', 'Type the name of a file.');
  return startTask(atStage(state, action, 'running'), {
    name: 'key-action',
    run: async ({ driver, signal }) => {
      try {
        const { exportToNewFile } = await import('../../../ops/transfer/export.ts');
        const { keys } = await readSelection(at === null ? driver.kv : atRevision(driver.kv, at), action.selections, { signal });
        const path = await exportToNewFile(
          action.line.text,
          keys.map(({ kv }) => kv),
          signal,
        );
        return { text: `Exported ${formatCountWithNoun(keys.length, 'key')} to ${path}` };
      } catch (error) {
        return { problem: explain(error) };
      }
    },
    done: (later, { text, problem }) =>
      text === undefined ? atStage(later, action, 'naming', problem) : notify(closed(later), text),
  });
}
