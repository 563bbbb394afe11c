/**
 * Completes a command line for the scripts of completion.ts. It reads local files only, and never
 * connects to a cluster.
 */

import { escapeForTerminal } from '../base/safe.ts';
import { argvName, type CommandSpec } from '../commands/command.ts';
import type { NamedFlag } from '../commands/flag.ts';
import { paramAt } from '../commands/parse-arguments.ts';
import { type CliCommandInvocation, writeWithBackpressure } from '../commands/terminal/io.ts';
import { isPath } from '../hosting/local/folder/home.ts';
import { splitUnfinished } from '../shell/completion.ts';
import type { CompletionCandidate } from '../shell/key-completion.ts';
import {
  FAULT_SPECS,
  findFlag,
  flagsOf,
  readArgvPosition,
  TOP_LEVEL_SPECS,
} from './argv-position.ts';
import { type CompletionContext, listValues, type ValueSlot } from './completion-values.ts';
import { FAULT_SUMMARY, HELP_SUMMARY, HELP_TOPICS, listManualPages } from './help.ts';

const FILES = ':files';
type Completion = readonly CompletionCandidate[] | typeof FILES;

export async function runCompleteLineCommand({ io, args }: CliCommandInvocation): Promise<number> {
  const completion = await completeLine(args[0] ?? '', io.env);
  const lines =
    completion === FILES
      ? [FILES]
      : completion.map(({ text, summary }) =>
          `${escapeForTerminal(text)}\t${escapeForTerminal(summary)}`.trimEnd(),
        );
  await writeWithBackpressure(io.out, lines.map((line) => `${line}\n`).join(''));
  return 0;
}

/** `line` begins with the name of the program, and ends at the cursor. */
async function completeLine(line: string, env: CompletionContext['env']): Promise<Completion> {
  const words = splitUnfinished(line)?.slice(1);
  if (words === undefined) return FILES;
  const argv = words.map(({ text }) => text);
  const typed = words.at(-1)?.end === line.length ? (argv.pop() ?? '') : '';
  const context = { ...readArgvPosition(argv), env };
  const { spec, openFlag, flagsEnded, positional } = context;
  if (openFlag !== null) return completeValue(flagSlot(openFlag), typed, context);
  if (typed.startsWith('-') && !flagsEnded) return completeFlag(typed, context);
  if (spec === null) return startingWith(typed, listNames(context.words));
  const param = paramAt(spec, positional.length);
  return param === undefined ? [] : completeValue(param, typed, context);
}

const flagSlot = (flag: NamedFlag): ValueSlot => ({ ...flag, name: `--${flag.name}` });

async function completeFlag(typed: string, context: CompletionContext): Promise<Completion> {
  const [name = '', value] = typed.split(/=(.*)/s);
  if (value === undefined) {
    const flags = flagsOf(context.spec).map((flag) => ({
      text: `--${flag.name}`,
      summary: flag.summary,
    }));
    return startingWith(typed, [
      ...flags,
      { text: '--help', summary: 'show the options and examples' },
    ]);
  }

  const flag = findFlag(context.spec, name);
  const values = flag === null ? [] : await completeValue(flagSlot(flag), value, context);
  return values === FILES ? FILES : withHead(`${name}=`, values);
}

async function completeValue(
  slot: ValueSlot,
  typed: string,
  context: CompletionContext,
): Promise<Completion> {
  const { values, isList = false, acceptsPath = false } = await listValues(slot, context);
  if (acceptsPath && isPath(typed)) return FILES;
  // Only the last name of a list such as `n1,n2` is completed, also after a `!`.
  const head = isList ? (/^(?:.*,)?!?/.exec(typed)?.[0] ?? '') : '';
  const matches = withHead(head, startingWith(typed.slice(head.length), values));
  return acceptsPath && matches.length === 0 ? FILES : matches;
}

/** The words that can follow `words`, which do not name a command yet. */
function listNames(words: readonly string[]): readonly CompletionCandidate[] {
  const named = (spec: CommandSpec): CompletionCandidate => ({
    text: argvName(spec).replace('fault ', ''),
    summary: spec.summary,
  });

  const commands = [...TOP_LEVEL_SPECS.map(named), { text: 'fault', summary: FAULT_SUMMARY }];
  switch (words.join(' ')) {
    case '':
      return [...commands, { text: 'help', summary: HELP_SUMMARY }];
    case 'fault':
    case 'help fault':
      return FAULT_SPECS.map(named);
    case 'help': {
      const topics = [...HELP_TOPICS].map(([text, { title }]) => ({ text, summary: title }));
      const pages = [...listManualPages().keys()].map((text) => ({
        text,
        summary: 'A page of the manual',
      }));
      return [...commands, ...topics, ...pages].filter(
        ({ text }, at, all) => all.findIndex((each) => each.text === text) === at,
      );
    }
    default:
      return [];
  }
}

function startingWith(
  typed: string,
  candidates: readonly CompletionCandidate[],
): readonly CompletionCandidate[] {
  return candidates.filter(({ text }) => text.startsWith(typed));
}

function withHead(
  head: string,
  candidates: readonly CompletionCandidate[],
): readonly CompletionCandidate[] {
  return candidates.map(({ text, summary }) => ({ text: head + text, summary }));
}
