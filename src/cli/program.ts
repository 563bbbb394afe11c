/** Parses the command line with commander, which also prints the help. The commands come from the registry. */

import { fileURLToPath } from 'node:url';
import { Command, CommanderError, Help, Option } from 'commander';
import { packageFileUrl } from '../base/package-files.ts';
import { escapeForTerminal } from '../base/safe.ts';
import { readProgramVersion } from '../base/text/program-version.ts';
import { UsageError } from '../base/usage-error.ts';
import type { CommandParamSpec, CommandSpec } from '../ops/commands/command.ts';
import { argvName } from '../ops/commands/command.ts';
import { type Flags, type GivenFlag, listFlags, type NamedFlag } from '../ops/commands/flag.ts';
import { assertNotElsewhere, findCommand, listAvailableCommands } from '../ops/commands/registry.ts';
import type { CliIo } from '../ops/terminal/io.ts';
import { printCommandError } from '../ops/terminal/print.ts';
import type { ParsedArgv } from './dispatch.ts';
import { GLOBAL_FLAGS } from './global-flags.ts';

const SPECS = listAvailableCommands('argv', null);
const GLOBALS = listFlags(GLOBAL_FLAGS);
const EXAMPLES = ['start 5', 'put user:42 ann', 'get user:42', 'fault kill leader', 'status --json'];

/** Resolves with the exit code, and never rejects. `isTranslated`: it was typed as for redis-cli or etcdctl. */
export async function runCli(argv: readonly string[], io: CliIo, isTranslated = false): Promise<number> {
  try {
    refuseRedisConnection(argv);
    const parsed = parseArgv(argv, io);
    const own = isTranslated || !hasBarePrefix(parsed) ? null : await translate(argv);
    if (own !== null) return await runCli(own, io, true);
    if (parsed !== null) warnOfTakenFlags(parsed, argv, io);
    return parsed === null ? 0 : await (await import('./dispatch.ts')).dispatch(io, parsed);
  } catch (error) {
    if (error instanceof CommanderError && error.exitCode === 0) return 0;
    const json = argv.includes('--json') || /^(.* )?(-w|--write-out)[ =]?json( .*)?$/.test(argv.join(' '));
    if (!(error instanceof CommanderError)) return printCommandError(io, { json, color: false }, error);
    try {
      const own = isTranslated ? null : await translate(argv);
      if (own !== null) return await runCli(own, io, true);
      const unknown = /unknown command '(.*?)'/.exec(error.message)?.[1];
      if (unknown !== undefined && findCommand(unknown, SPECS) === null) assertNotElsewhere(unknown, unknown);
    } catch (refusal) {
      return printCommandError(io, { json, color: false }, refusal);
    }
    return printCommandError(io, { json, color: false }, usageError(error, argv));
  }
}

async function translate(argv: readonly string[]): Promise<readonly string[] | null> {
  return (await import('./foreign-argv.ts')).translateRedisEtcdArgv(argv);
}

/** In etcdctl's `watch KEY --prefix --rev=7`, the word after `--prefix` is not its value. */
function hasBarePrefix(parsed: ParsedArgv | null): boolean {
  return (
    parsed !== null && parsed.positional.length > 0 && parsed.given.some(({ key, text }) => key === 'prefix' && /^--./.test(text))
  );
}

/** `-h HOST get KEY` would print the help and succeed. */
function refuseRedisConnection([first = '', ...rest]: readonly string[]): void {
  if (!/^-[hpanu]$/.test(first) || rest.length < 2 || findCommand(rest[0] ?? '', SPECS) !== null || rest[0] === 'fault') return;
  throw new UsageError(`${first} ${first === '-h' ? 'HOST ' : ''}is an option of redis-cli`, {
    next: 'choose a cluster with --cluster NAME, or with --url ws://HOST:PORT --token-file FILE',
  });
}

/** `lock NAME make --quiet` is accepted as by etcdctl, but the flag does not reach the program. */
function warnOfTakenFlags({ spec, word, positional }: ParsedArgv, argv: readonly string[], io: CliIo): void {
  const program = positional[spec.params.findIndex(({ name, rest }) => name === 'command' && rest === true)];
  if (program === undefined || argv.includes('--')) return;
  const taken = argv.slice(argv.lastIndexOf(program)).find((each) => /^--?[a-z]/.test(each));
  if (taken === undefined) return;
  io.err.write(`${escapeForTerminal(`${taken} is read by ${word}, not by ${program}: put -- before the program`)}\n`);
}

/** Null if it has printed the help instead. Throws a CommanderError. */
function parseArgv(argv: readonly string[], io: CliIo): ParsedArgv | null {
  const given: GivenFlag[] = [];
  let parsed: ParsedArgv | null = null;
  const program = new Command('raftkv-tui')
    .description('A Raft-replicated key-value store with a terminal operations console.')
    .version(readProgramVersion(), '--version', 'print the version')
    .enablePositionalOptions()
    .exitOverride()
    .configureOutput({ writeOut: (text) => io.out.write(text), writeErr: () => {}, outputError: () => {} })
    .configureHelp({ subcommandTerm: termOfCommand })
    .addHelpText('after', () => `${examplesText(EXAMPLES)}\n\nManual: ${fileURLToPath(packageFileUrl('docs'))}`)
    .helpCommand('help [command]', 'explain a command');
  addFlags(program, {}, given);
  const add = (parent: Command, spec: CommandSpec): void => {
    const command = addCommand(parent, spec).action(() => {
      parsed = { spec, word: program.args[0] ?? '', positional: command.args, given };
    });
    addFlags(command, spec.flags, given, spec.examples);
  };
  const { faults = [], others = [] } = Object.groupBy(SPECS, ({ group }) => (group === 'faults' ? group : 'others'));
  // Describing all commands takes longer than most of them run.
  const named = findCommand(argv[0] ?? '', others);
  for (const spec of named === null ? others : [named]) add(program, spec);
  if (named === null) {
    const fault = program.command('fault').helpGroup('faults').description('Inject faults, list them, heal them.');
    fault.addHelpText('after', examplesText(['fault kill leader --for 10s', 'fault partition n1,n2 / n3,n4,n5', 'fault heal']));
    fault.action(() => fault.outputHelp());
    addFlags(fault, {}, given);
    for (const spec of faults) add(fault, spec);
  }
  if (argv.length === 0) program.outputHelp();
  else program.parse(argv, { from: 'user' });
  return parsed;
}

function addCommand(parent: Command, spec: CommandSpec): Command {
  const name = argvName(spec).replace('fault ', '');
  const command = parent
    .command(name, { hidden: spec.isHidden === true })
    .description(spec.summary)
    .aliases([spec.name, ...spec.aliases].filter((alias) => alias !== name))
    .helpGroup(spec.group)
    .allowExcessArguments(spec.params.some(({ isPhrase }) => isPhrase === true))
    .addHelpText('after', () => examplesText(argvExamples(spec)));
  for (const { term, summary } of spec.params.map(paramHelp)) command.argument(term, summary);
  return command;
}

interface HelpRow {
  readonly term: string;
  readonly summary: string;
}

export function paramHelp(param: CommandParamSpec): HelpRow {
  const word = param.rest === true ? `${param.name}...` : param.name;
  const isEnforced = param.required && param.replacedBy === undefined;
  return { term: isEnforced ? `<${word}>` : `[${word}]`, summary: param.summary + describeStandardInput(param) };
}

export function flagHelp({ name, short, kind, placeholder, choices, summary }: NamedFlag): HelpRow {
  return {
    term: `${short === undefined ? '' : `-${short}, `}--${name}${kind === null ? '' : ` <${placeholder ?? kind}>`}`,
    summary: choices === undefined ? summary : `${choices.join(', ')}: ${summary}`,
  };
}

function describeStandardInput({ kind, name }: CommandParamSpec): string {
  if (kind === 'value' && name !== 'old') return '; - reads standard input';
  return name === 'statement' ? '; without any, they are read from standard input' : '';
}

/** Adds a command's own flags and the global ones, of which help lists those in `examples`. `given` collects them as text. */
function addFlags(command: Command, own: Flags, given: GivenFlag[], examples: readonly string[] = []): void {
  const shown = examples.flatMap((line) => line.split(' '));
  const flags = [...listFlags(own), ...GLOBALS.filter(({ key }) => !(key in own))];
  for (const flag of flags) {
    const { key, name, isPromptOnly } = flag;
    if (isPromptOnly === true) continue;
    const { term, summary } = flagHelp(flag);
    const option = new Option(term, summary);
    command.addOption(option.hideHelp(command.parent !== null && !(key in own) && !shown.includes(`--${name}`)));
    command.on(`option:${name}`, (text = '') => given.push({ key, text }));
  }
}

function usageError(error: CommanderError, argv: readonly string[]): UsageError {
  const message = error.message.replace(/^error: /, '').replace(/\n\(Did you mean (.*)\?\)/s, ' (did you mean $1?)');
  const name = argv.find((word) => SPECS.some((spec) => spec.name === word));
  const isFault = SPECS.some((spec) => spec.name === name && spec.group === 'faults');
  // Removes commander's "did you mean": the user typed a valid fault command, only without the word `fault`.
  if (isFault && !argv.includes('fault'))
    return new UsageError(message.replace(/ \(did you mean .*\)$/, ''), { next: `raftkv-tui fault ${argv.join(' ')}` });
  const help = name === undefined ? 'raftkv-tui --help' : `raftkv-tui ${isFault ? 'fault ' : ''}${name} --help`;
  const dashes = /^unknown option '-/.test(message) ? '; put -- before a value that begins with -' : '';
  return new UsageError(message, { next: `see ${help}${dashes}` });
}

/** A command's examples as a Unix shell needs them: a JSON argument at the end gets single quotes. */
export function argvExamples(spec: CommandSpec): readonly string[] {
  return spec.examples.map((line) => line.replace(spec.name, argvName(spec)).replace(/(^| )(\{.*\})$/, "$1'$2'"));
}

function examplesText(examples: readonly string[]): string {
  return `\nExamples:\n${examples.map((example) => `  raftkv-tui ${example}`).join('\n')}`;
}

/** Formats a command with its arguments for the list of all commands. Arguments that a flag can replace are shown as required. */
function termOfCommand(command: Command): string {
  const term = new Help().subcommandTerm(command);
  const spec = SPECS.find(({ name }) => name === command.name());
  const replaceable = spec?.params.filter(({ replacedBy }) => replacedBy !== undefined) ?? [];
  return replaceable.reduce((shown, { name }) => shown.replace(`[${name}]`, `<${name}>`), term);
}
