/** The `edit` command. The shell opens the user's editor, and the console opens its own. */

import { quoteWordIfNeeded } from '../../base/text/quote.ts';
import { UsageError } from '../../base/usage-error.ts';
import { clusterFlagsOf } from '../advised-command.ts';
import { type CommandContext, type CommandResult, defineCommand, writtenKey } from '../command.ts';
import { getRequiredArgument } from '../common-args.ts';
import { flag } from '../flag.ts';
import { describeVersion } from './key-preview.ts';
import { describeConflict, saveValue } from './save-value.ts';
import {
  beginDraft,
  type Draft,
  findEditProblem,
  findJsonWarning,
  type ValueEditor,
  valueOfDraft,
} from './value-edit.ts';

export const EDIT_COMMAND = defineCommand({
  name: 'edit',
  group: 'shell',
  summary: 'Edit a value; it is saved only if no other client has changed the key meanwhile.',
  params: [{ name: 'key', kind: 'key', summary: 'the key, which may be new', required: true }],
  flags: { discard: flag.switch('discard the draft of this key, and begin from its stored value') },
  examples: ['edit user:42'],
  surfaces: ['shell'],
  effect: 'changes',
  run: async (context, args) => {
    const { driver, editor, signal } = context;
    const key = getRequiredArgument(args, 'key');
    if (editor === undefined && context.console === undefined) {
      throw new UsageError('edit needs a terminal', { next: 'in a script, use put or cas' });
    }

    const { kv } = await driver.kv.get(key, { signal });
    const problem = findEditProblem(kv?.value ?? '', clusterFlagsOf(context));
    if (problem !== null) throw new UsageError(problem);
    if (editor === undefined) {
      return {
        lines: [],
        json: null,
        exit: 0,
        toEdit: { key, kv, discardsDraft: args.flags.discard },
      };
    }

    if (args.flags.discard) editor.drafts.delete(key);
    const opened = editor.drafts.get(key) ?? beginDraft(kv);
    const edited = await editor.open(opened.text, key);
    if ('problem' in edited) {
      const problem = `${edited.problem} Nothing was saved.`;
      if (edited.draft === undefined) throw new UsageError(problem);
      return keepDraft(editor, key, { ...opened, text: edited.draft }, resultOf(2, problem));
    }

    const draft = { ...opened, text: edited.text };
    const result =
      valueOfDraft(draft) === (kv?.value ?? '')
        ? resultOf(0, 'The value is unchanged.')
        : await save(context, key, draft);

    editor.drafts.delete(key);
    return result.exit === 0 ? result : keepDraft(editor, key, draft, result);
  },
});

function keepDraft(
  { drafts }: ValueEditor,
  key: string,
  draft: Draft,
  failure: CommandResult,
): CommandResult {
  drafts.set(key, draft);
  const advice = `This shell keeps your draft. edit ${quoteWordIfNeeded(key)} opens it, unless you add --discard.`;
  return { ...failure, lines: [...failure.lines, advice] };
}

const resultOf = (exit: CommandResult['exit'], line: string): CommandResult => ({
  lines: [line],
  json: { saved: false },
  exit,
});

const ask = async (
  { confirm }: CommandContext,
  text: string,
  ...lines: readonly string[]
): Promise<boolean> => (await confirm?.(lines, { level: 1, text })) === true;

async function save(context: CommandContext, key: string, draft: Draft): Promise<CommandResult> {
  const { driver } = context;
  const question =
    findJsonWarning(draft) ??
    (driver.confirmsChanges ? `This writes the value to ${driver.status().name}` : null);
  if (question !== null && !(await ask(context, question))) {
    return resultOf(1, 'Nothing was saved.');
  }

  for (let { base } = draft; ;) {
    const outcome = await saveValue(driver.kv, key, base, valueOfDraft(draft));
    if (outcome.type === 'failed') return resultOf(1, outcome.problem);
    if (outcome.type === 'saved') {
      const { revision } = outcome;
      return {
        lines: ['OK'],
        json: { saved: true, revision },
        exit: 0,
        trailer: `rev ${revision}`,
        written: writtenKey(key, revision, true),
      };
    }
    base = outcome.current;
    const effect =
      base === null ? 'Saving creates it again' : `Saving replaces ${describeVersion(base)}`;
    if (!(await ask(context, effect, describeConflict(base)))) {
      return resultOf(3, 'Nothing was saved.');
    }
  }
}
