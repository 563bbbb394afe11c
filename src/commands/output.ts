/** The three output formats of a command's result: sentences as in redis-cli, tables, and JSON. */
import { UsageError } from '../base/usage-error.ts';
import {
  type CommandContext,
  type CommandResult,
  defineCommand,
  OUTPUT_FORMATS,
  type OutputFormat,
  type OutputFormatSetting,
  type PartialCommandResult,
} from './command.ts';
import { isFailedCommandResult } from './failure.ts';
import { stringifyTerminalSafeJson } from './render-result.ts';

export function isOutputFormat(format: string | undefined): format is OutputFormat {
  return OUTPUT_FORMATS.some((known) => known === format);
}

export function createOutputFormatSetting({
  json,
  table = false,
}: {
  readonly json: boolean;
  readonly table?: boolean;
}): OutputFormatSetting {
  const textFormat = table ? 'table' : 'simple';
  let format: OutputFormat = json ? 'json' : textFormat;
  return {
    format: () => format,
    set: (wanted) => {
      format = wanted;
    },
  };
}

/**
 * Converts a command's result to the output format. In `table` format, results without columns stay
 * unchanged.
 */
export async function applyOutputFormat(
  result: CommandResult,
  format: OutputFormat,
): Promise<CommandResult> {
  if (format === 'json') return asJsonLine(result);
  if (format !== 'table' || result.table === undefined || isFailedCommandResult(result)) {
    return result;
  }
  const { formatResultTable } = await import('./table.ts');
  return asText(result, formatResultTable(result.table));
}

export function asJsonLine(result: CommandResult): CommandResult {
  return result.json === null ? result : asText(result, [stringifyTerminalSafeJson(result.json)]);
}

/** Keeps the trailer only below a table, since programs parse a single line of JSON as it is. */
function asText(
  { trailer, storedValue, showsChanges, ...result }: CommandResult,
  lines: readonly string[],
): CommandResult {
  const shown = { ...result, prose: false, lines, raw: lines.map((line) => `${line}\n`).join('') };
  return result.table === undefined || lines.length < 2 || trailer === undefined
    ? shown
    : { ...shown, trailer };
}

/** With `--json`, the printer takes the JSON of each result, whatever the format of its line. */
export const printsOnlyJson = ({ printedForms }: CommandContext): boolean =>
  printedForms?.at(-1) === 'json';

/** The context for a command whose result then passes through `applyOutputFormat`. */
export function withOutputFormat(context: CommandContext, format: OutputFormat): CommandContext {
  if (format === 'simple') return context;
  const { emit, printedForms } = context;
  return {
    ...context,
    ...(printedForms !== undefined && { printedForms: [format, ...printedForms] }),
    ...(emit !== undefined && format === 'json' && { emit: (part) => emit(asJsonPart(part)) }),
  };
}

function asJsonPart(part: PartialCommandResult): PartialCommandResult {
  const lines = part.json === null ? [] : [stringifyTerminalSafeJson(part.json)];
  return { ...part, lines, raw: lines.map((line) => `${line}\n`).join('') };
}

export const OUTPUT_FORMAT_COMMAND = defineCommand({
  name: 'output',
  group: 'shell',
  summary:
    'Set the output format: simple text, tables or JSON; -w FORM after a command applies to it alone.',
  params: [
    {
      name: 'form',
      kind: 'choice',
      summary: OUTPUT_FORMATS.join(', '),
      required: false,
      choices: [...OUTPUT_FORMATS],
    },
  ],
  examples: ['output table', 'output json', 'output simple'],
  surfaces: ['shell'],
  effect: 'reads',
  run: async ({ output }, args) => {
    const format = args.values.get('form');
    if (output === undefined) {
      throw new UsageError('the output format cannot be set here', {
        next: 'write -w FORM after the command',
      });
    }
    if (isOutputFormat(format)) output.set(format);
    return { lines: [output.format()], json: { output: output.format() }, exit: 0 };
  },
});
