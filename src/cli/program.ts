/** Parses the command line with commander and runs the command. The commands come from the registry and from argv-commands.ts. */
import { Command, CommanderError, Help, Option } from 'commander';
import { assert } from '../base/assert.ts';
import { readProgramVersion } from '../base/text/program-version.ts';
import { UsageError } from '../base/usage-error.ts';
import { type CommandSpec, OUTPUT_FORMATS } from '../ops/commands/command.ts';
import { flagValuePlaceholder } from '../ops/commands/parse-arguments.ts';
import { listAvailableCommands } from '../ops/commands/registry.ts';
import { parseUrlList } from '../ops/terminal/etcd-target.ts';
import type { CliCommandInvocation, CliIo, GlobalCliOptions } from '../ops/terminal/io.ts';
import { printCommandError } from '../ops/terminal/print.ts';
import type { CliOnlyCommandSpec } from './argv-command.ts';
import { CLI_ONLY_COMMANDS } from './argv-commands.ts';
import { CLI_COMMAND_LOADERS, type CliCommandHandler } from './loaders.ts';
import { assertCliCommandSupportsCluster } from './target-rules.ts';

const EXAMPLES = ['start 5', 'put user:42 ann', 'get user:42', 'fault kill leader', 'status --json'];

/**
 * Runs one command line; resolves with the exit code. Never rejects. `isTranslated`: the user typed it as for redis-cli or
 * etcdctl.
 */
export async function runCli(argv: readonly string[], io: CliIo, isTranslated = false): Promise<number> {
  let exit = 0;
  const onExit = (code: number): void => {
    exit = code;
  };
  const program = buildCliProgram(io, onExit, argv[0]);
  try {
    if (argv.length === 0) {
      program.outputHelp();
      return 0;
    }
    await program.parseAsync(argv, { from: 'user' });
    return exit;
  } catch (error) {
    if (error instanceof CommanderError && error.exitCode === 0) return 0;
    const json = argv.includes('--json') || /^(.* )?(-w|--write-out)[ =]?json( .*)?$/.test(argv.join(' '));
    if (!(error instanceof CommanderError)) return printCommandError(io, { json, color: false }, error);
    try {
      const own = isTranslated ? null : (await import('./foreign-argv.ts')).translateRedisEtcdArgv(argv);
      if (own !== null) return await runCli(own, io, true);
    } catch (refusal) {
      return printCommandError(io, { json, color: false }, refusal);
    }
    return printCommandError(io, { json, color: false }, usageError(error, argv));
  }
}

/**
 * Builds commander's command tree. If `first` names a command, only that one is built: describing all takes longer than most
 * commands run.
 */
export function buildCliProgram(io: CliIo, onExit: (code: number) => void, first = ''): Command {
  const program = new Command('raftkv-tui')
    .description('A Raft-replicated key-value store with a terminal operations console.')
    .version(readProgramVersion(), '--version', 'print the version')
    .enablePositionalOptions()
    .configureHelp({ showGlobalOptions: true, helpWidth: Math.min(io.out.columns ?? 100, 120) })
    .addHelpText('after', examplesText(EXAMPLES))
    .helpCommand('help [command]', 'explain a command');
  quietly(program, io);
  addGlobals(program, false);
  program.configureHelp({ subcommandTerm: termOfCommand });
  const dispatch: Dispatch = (spec, run) => async (command) => {
    const invocation = await invocationOf(io, command);
    assertCliCommandSupportsCluster(spec, invocation.globals, invocation.args);
    onExit(await run(invocation));
  };
  const own = CLI_ONLY_COMMANDS.filter(({ name }) => name === first);
  const specs = listAvailableCommands('argv', null);
  const named = specs.filter((spec) => spec.group !== 'faults' && namesOfCliCommand(spec).includes(first));
  if (own.length > 0) addArgvCommands(program, own, dispatch, io);
  else if (named.length > 0) addSpecs(program, named, dispatch, io);
  else addAll(program, specs, dispatch, io);
  return program;
}

function addAll(program: Command, specs: readonly CommandSpec[], dispatch: Dispatch, io: CliIo): void {
  const of = (group: CommandSpec['group']): readonly CommandSpec[] => specs.filter((spec) => spec.group === group);
  const own = new Set(CLI_ONLY_COMMANDS.map(({ name }) => name));
  addSpecs(program, of('keys and values'), dispatch, io);
  addArgvCommands(program, CLI_ONLY_COMMANDS, dispatch, io);
  addSpecs(
    program,
    of('cluster').filter(({ name }) => !own.has(name)),
    dispatch,
    io,
  );
  const fault = program.command('fault').helpGroup('faults').description('Inject faults, list them, heal them.');
  fault.addHelpText('after', examplesText(['fault kill leader --for 10s', 'fault partition n1,n2 / n3,n4,n5', 'fault heal'], ''));
  quietly(fault, io);
  addGlobals(fault, true);
  fault.enablePositionalOptions().action(() => fault.outputHelp());
  addSpecs(fault, of('faults'), dispatch, io, 'fault ');
}

type Dispatch = (spec: CommandSpec | CliOnlyCommandSpec, run: CliCommandHandler) => (command: Command) => Promise<void>;

function addSpecs(parent: Command, specs: readonly CommandSpec[], dispatch: Dispatch, io: CliIo, prefix = ''): void {
  for (const spec of specs) {
    const [name, ...aliases] = namesOfCliCommand(spec);
    const command = parent
      .command(name)
      .description(spec.summary)
      .aliases(aliases)
      .helpGroup(spec.group === 'cluster' ? 'clusters' : spec.group);
    for (const param of spec.params) {
      const word = param.rest === true ? `${param.name}...` : param.name;
      const summary = param.summary + describeStandardInput(param.name);
      // Commander treats a parameter that a flag can replace as optional; the command's own parser checks that one of them is
      // given.
      const isEnforced = param.required && param.replacedBy === undefined;
      command.argument(isEnforced ? `<${word}>` : `[${word}]`, summary);
    }
    for (const flag of spec.flags) {
      // The flag `--yes` is not added to each command, because it is a global option.
      if (flag.name === 'secret' || flag.name === 'yes') continue;
      const option = new Option(
        flag.value === null ? `--${flag.name}` : `--${flag.name} <${flagValuePlaceholder(flag).toLowerCase()}>`,
        flag.summary,
      );
      command.addOption(flag.choices === undefined ? option : option.choices([...flag.choices]));
    }
    const examples = spec.examples.map((example) => prefix + argvForm(example.replace(spec.name, name)));
    command.addHelpText('after', examplesText(examples));
    quietly(command, io);
    addGlobals(command, true);
    command.allowExcessArguments(spec.params.some(({ isPhrase }) => isPhrase === true));
    const run = dispatch(spec, async (invocation) => (await import('./one-shot.ts')).runOneShotCommand(spec, invocation));
    command.action(() => run(command));
  }
}

/** Help text for command parameters that can be read from standard input; empty for all others. */
function describeStandardInput(param: string): string {
  if (param === 'value' || param === 'new') return '; - reads standard input';
  return param === 'statement' ? '; without any, they are read from standard input' : '';
}

/** All names of a command on the command line. The console's command `faults` is called `fault ls` there. */
export function namesOfCliCommand(spec: CommandSpec): readonly [string, ...string[]] {
  const [first = spec.name, ...others] = spec.name === 'faults' ? [...spec.aliases, spec.name] : [spec.name, ...spec.aliases];
  return [first, ...others];
}

function addArgvCommands(program: Command, specs: readonly CliOnlyCommandSpec[], dispatch: Dispatch, io: CliIo): void {
  for (const spec of specs) {
    const command = program
      .command(spec.name, { hidden: spec.hidden === true })
      .description(spec.summary)
      .helpGroup(spec.group);
    for (const [words, summary] of spec.words) command.argument(words, summary);
    for (const { flags, summary, repeats } of spec.options) {
      const option = new Option(flags, summary);
      command.addOption(repeats === true ? option.argParser(collect) : option);
    }
    command.addHelpText('after', examplesText(spec.examples));
    quietly(command, io);
    addGlobals(command, true);
    const run = dispatch(spec, async (invocation) => (await loaderOf(spec.name)())(invocation));
    command.action(() => run(command));
  }
}

function loaderOf(name: string): () => Promise<CliCommandHandler> {
  const load = CLI_COMMAND_LOADERS[name];
  assert(load !== undefined, `the command ${name} does nothing`);
  return load;
}

/**
 * Adds the global options, such as --cluster, to a command: they are valid before and after it. `hidden` leaves them out of the
 * command's own help.
 */
function addGlobals(command: Command, hidden: boolean): void {
  const options = [
    new Option('--home <dir>', 'the folder of the clusters (default: $RAFTKV_HOME, or your data folder)'),
    new Option(
      '--cluster <name>',
      'the name of the cluster, or the folder that init has written, like ./prod (default: default)',
    ),
    new Option(
      '--url <url>',
      'a cluster on other machines, by the url of a node: ws:// is this store, http:// is etcd; may be repeated',
    ).argParser(collect),
    new Option('--token-file <file>', 'the token for --url'),
    new Option('--ca <file>', 'the trusted certificate authorities for wss:// and https:// urls'),
    new Option('--cert <file>', 'a client certificate for etcd (default: $ETCDCTL_CERT)'),
    new Option('--key <file>', 'its key (default: $ETCDCTL_KEY)'),
    new Option('--user <name>', 'a user of etcd (default: $ETCDCTL_USER)'),
    new Option('--password-file <file>', 'the password of that user (default: $ETCDCTL_PASSWORD)'),
    new Option('--json', 'machine-readable standard output, errors too: {"error":{kind,outcome,message,next}}'),
    new Option('-w, --write-out <form>', 'results as simple text, as a table, or as json (the same as --json)').choices([
      ...OUTPUT_FORMATS,
    ]),
    new Option('--no-color', 'no colours (as with NO_COLOR)'),
    new Option('--quiet', 'no progress on standard error'),
    new Option('--yes', 'do not ask for confirmation'),
  ];
  for (const option of options) command.addOption(hidden ? option.hideHelp() : option);
}

function collect(value: string, sofar: readonly string[] | undefined): readonly string[] {
  return [...(sofar ?? []), value];
}

function quietly(command: Command, io: CliIo): void {
  command.exitOverride();
  command.configureOutput({ writeOut: (text) => io.out.write(text), writeErr: () => {}, outputError: () => {} });
}

async function invocationOf(io: CliIo, command: Command): Promise<CliCommandInvocation> {
  const chain: Command[] = [];
  for (let at: Command | null = command; at !== null; at = at.parent) chain.unshift(at);
  const options: Record<string, unknown> = Object.assign({}, ...chain.map((each) => each.opts()));
  const color = chain.every((each) => each.opts()['color'] !== false);
  return { io, globals: await globalsOf(options, color, io), args: command.args, options, word: chain[0]?.args[0] ?? '' };
}

async function globalsOf(options: Readonly<Record<string, unknown>>, color: boolean, io: CliIo): Promise<GlobalCliOptions> {
  const { readUserSettings } = await import('../ops/terminal/settings-file.ts');
  const settings = readUserSettings(io.env);
  const text = (name: string): string | null => (typeof options[name] === 'string' ? options[name] : null);
  const isNamed = text('cluster') !== null && (text('home') ?? io.env['RAFTKV_HOME'] ?? null) !== null;
  return {
    unclear: isNamed ? null : (settings.problem ?? null),
    home: text('home') ?? io.env['RAFTKV_HOME'] ?? settings.home ?? null,
    cluster: text('cluster') ?? settings.cluster ?? 'default',
    urls: Array.isArray(options['url']) ? parseUrlList(options['url'].map(String)) : [],
    tokenFile: text('tokenFile'),
    caFile: text('ca'),
    etcd: { certFile: text('cert'), keyFile: text('key'), user: text('user'), passwordFile: text('passwordFile') },
    json: asksForJson(options),
    table: options['writeOut'] === 'table',
    color: color && (io.env['NO_COLOR'] ?? '') === '' && io.env['TERM'] !== 'dumb',
    quiet: options['quiet'] === true || asksForJson(options),
    yes: options['yes'] === true,
  };
}

function asksForJson(options: Readonly<Record<string, unknown>>): boolean {
  return options['json'] === true || options['writeOut'] === 'json';
}

/** Converts an error of commander, the argument parser, to a UsageError that also names the help to read. */
function usageError(error: CommanderError, argv: readonly string[]): UsageError {
  const message = error.message.replace(/^error: /, '').replace(/\n\(Did you mean (.*)\?\)/s, ' (did you mean $1?)');
  const specs = listAvailableCommands('argv', null);
  const names = new Set([...CLI_ONLY_COMMANDS, ...specs].map((command) => command.name));
  const name = argv.find((word) => names.has(word));
  const isFault = specs.some((spec) => spec.name === name && spec.group === 'faults');
  // Removes commander's "did you mean": the user typed a valid fault command, only without the word `fault`.
  if (isFault && !argv.includes('fault'))
    return new UsageError(message.replace(/ \(did you mean .*\)$/, ''), { next: `raftkv-tui fault ${argv.join(' ')}` });
  const help = name === undefined ? 'raftkv-tui --help' : `raftkv-tui ${isFault ? 'fault ' : ''}${name} --help`;
  const dashes = /^unknown option '-/.test(message) ? '; put -- before a value that begins with -' : '';
  return new UsageError(message, { next: `see ${help}${dashes}` });
}

/** Puts a JSON argument at the end of an example in single quotes, as a shell needs it. */
function argvForm(example: string): string {
  return example.replace(/(^| )(\{.*\})$/, "$1'$2'");
}

function examplesText(examples: readonly string[], prefix = ''): string {
  const line = (example: string): string => (example.startsWith('raftkv-tui ') ? example : `raftkv-tui ${prefix}${example}`);
  return `\nExamples:\n${examples.map((example) => `  ${line(example)}`).join('\n')}`;
}

/** Formats a command with its arguments for the list of all commands. Arguments that a flag can replace are shown as required. */
function termOfCommand(command: Command): string {
  const term = new Help().subcommandTerm(command);
  const spec = listAvailableCommands('argv', null).find(({ name }) => name === command.name());
  const replaceable = spec?.params.filter(({ replacedBy }) => replacedBy !== undefined) ?? [];
  return replaceable.reduce((shown, { name }) => shown.replace(`[${name}]`, `<${name}>`), term);
}
