/** Parses the flag `-w FORM`, which selects the output format of a command. */

import type { CommandLineWord } from '../../base/text/command-line-words.ts';
import { UsageError } from '../../base/usage-error.ts';
import { type CommandContext, OUTPUT_FORMATS, type OutputFormat } from '../commands/command.ts';
import { isOutputFormat } from '../commands/output.ts';

/** Removes `-w FORM` (as in etcdctl), and returns the other words and the format. Throws a UsageError. */
export function extractOutputFormatFlag(
  words: readonly CommandLineWord[],
  { output }: Pick<CommandContext, 'output'>,
): { readonly words: readonly CommandLineWord[]; readonly form: OutputFormat } {
  const at = words.findIndex(({ text, quoted }) => !quoted && (text === '-w' || text === '--write-out'));
  const end = words.findIndex(({ text, quoted }) => !quoted && text === '--');
  const form = words[at + 1];
  if (at < 0 || (end >= 0 && end < at)) return { words, form: output?.form() ?? 'simple' };
  if (form === undefined || !isOutputFormat(form.text)) {
    const column = form?.start ?? words[at]?.end ?? null;
    throw new UsageError('-w needs a form', {
      column,
      next: `write -w ${OUTPUT_FORMATS.join(', -w ')}; quote "-w" to say just that`,
    });
  }
  return { words: [...words.slice(0, at), ...words.slice(at + 2)], form: form.text };
}
