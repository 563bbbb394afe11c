/** Prints the completion scripts for bash, zsh and fish, built from the same tables as the commands themselves. */

import { UsageError } from '../base/usage-error.ts';
import { argvName } from '../ops/commands/command.ts';
import { type Flags, listFlags } from '../ops/commands/flag.ts';
import { listAvailableCommands } from '../ops/commands/registry.ts';
import { type CliCommandInvocation, writeWithBackpressure } from '../ops/terminal/io.ts';
import { GLOBAL_FLAGS } from './global-flags.ts';

interface Entry {
  readonly path: string;
  readonly summary: string;
  readonly flags: readonly string[];
}

const namesOf = (flags: Flags): readonly string[] =>
  listFlags(flags).flatMap(({ name, isPromptOnly }) => (isPromptOnly === true ? [] : `--${name}`));

const GLOBALS = [...namesOf(GLOBAL_FLAGS), '--help'];
const VALUE_FLAGS = listFlags(GLOBAL_FLAGS)
  .filter(({ kind }) => kind !== null)
  .flatMap(({ name, short }) => (short === undefined ? [`--${name}`] : [`--${name}`, `-${short}`]));

const PRINTERS: Readonly<Record<string, (entries: readonly Entry[]) => string>> = {
  bash: bashScript,
  zsh: zshScript,
  fish: fishScript,
};

export async function runCompletionCommand({ io, args }: CliCommandInvocation): Promise<number> {
  const shell = args[0] ?? '';
  const printer = Object.hasOwn(PRINTERS, shell) ? PRINTERS[shell] : undefined;
  if (printer === undefined) throw new UsageError(`there is no completion for "${shell}"`, { next: 'bash, zsh or fish' });
  await writeWithBackpressure(io.out, printer(completionEntries()));
  return 0;
}

export function completionEntries(): readonly Entry[] {
  const visible = listAvailableCommands('argv', null).filter(({ isHidden }) => isHidden !== true);
  return [
    { path: 'fault', summary: 'Inject faults, list them, heal them.', flags: [] },
    ...visible.map((spec) => ({ path: argvName(spec), summary: spec.summary, flags: namesOf(spec.flags) })),
  ];
}

function bashScript(entries: readonly Entry[]): string {
  const cases = entries.map(({ path, flags }) => `    ${JSON.stringify(path)}) flags="${[...flags, ...GLOBALS].join(' ')}" ;;`);
  return `# raftkv-tui completion for bash
_raftkv_tui() {
  local cur="\${COMP_WORDS[COMP_CWORD]}" words=() word flags="" path skip=""
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$word" in
    ${VALUE_FLAGS.join('|')}|=|:) skip=1 ;;
    -*) ;;
    *) [[ -n $skip ]] || words+=("$word"); skip="" ;;
    esac
  done
  path="\${words[0]:-}"
  [[ $path == fault && \${#words[@]} -gt 1 ]] && path="fault \${words[1]}"
  if [[ \${#words[@]} -eq 0 && -z $skip && $cur != -* ]]; then
    COMPREPLY=($(compgen -W "${commandNames(entries).join(' ')}" -- "$cur"))
  elif [[ $path == fault && $cur != -* ]]; then
    COMPREPLY=($(compgen -W "${faultNames(entries).join(' ')}" -- "$cur"))
  elif [[ $cur == -* ]]; then
    case "$path" in
${cases.join('\n')}
    *) flags="${GLOBALS.join(' ')}" ;;
    esac
    COMPREPLY=($(compgen -W "$flags" -- "$cur"))
  else
    COMPREPLY=($(compgen -f -- "$cur"))
  fi
}
complete -F _raftkv_tui raftkv-tui
`;
}

function zshScript(entries: readonly Entry[]): string {
  const describe = (entry: Entry): string =>
    `    ${quoted(`${entry.path.replace(/^fault /, '')}:${entry.summary.replace(/:/g, ' -')}`)}`;
  const top = entries.filter((entry) => !entry.path.includes(' '));
  const nested = entries.filter((entry) => entry.path.includes(' '));
  const cases = entries.map(({ path, flags }) => `    ${quoted(path)}) flags=(${[...flags, ...GLOBALS].join(' ')}) ;;`);
  return `#compdef raftkv-tui
_raftkv_tui() {
  local -a commands faults flags words_only
  commands=(
${top.map(describe).join('\n')}
  )
  faults=(
${nested.map(describe).join('\n')}
  )
  words_only=(\${\${words[2,CURRENT-1]}:#-*})
  local place="\${words_only[1]}"
  [[ $place == fault && \${#words_only} -gt 1 ]] && place="fault \${words_only[2]}"
  if [[ \${#words_only} -eq 0 && $PREFIX != -* ]]; then _describe command commands; return; fi
  if [[ $place == fault && $PREFIX != -* ]]; then _describe fault faults; return; fi
  case "$place" in
${cases.join('\n')}
    *) flags=(${GLOBALS.join(' ')}) ;;
  esac
  if [[ $PREFIX == -* ]]; then compadd -a flags; else _files; fi
}
compdef _raftkv_tui raftkv-tui
`;
}

function fishScript(entries: readonly Entry[]): string {
  const lines = entries.flatMap(({ path, summary, flags }) => {
    const [first = '', second] = path.split(' ');
    const where = second === undefined ? '__fish_use_subcommand' : `__fish_seen_subcommand_from ${first}`;
    const within = `__fish_seen_subcommand_from ${second ?? first}`;
    return [
      `complete -c raftkv-tui -n ${quoted(where)} -f -a ${second ?? first} -d ${quoted(summary)}`,
      ...flags.map((flag) => `complete -c raftkv-tui -n ${quoted(within)} -l ${flag.slice(2)}`),
    ];
  });
  const globals = GLOBALS.map((flag) => `complete -c raftkv-tui -l ${flag.slice(2)}`);
  return `# raftkv-tui completion for fish\n${[...lines, ...globals].join('\n')}\n`;
}

function commandNames(entries: readonly Entry[]): readonly string[] {
  return entries.map((entry) => entry.path).filter((path) => !path.includes(' '));
}

function faultNames(entries: readonly Entry[]): readonly string[] {
  return entries.flatMap(({ path }) => (path.startsWith('fault ') ? [path.slice(6)] : []));
}

function quoted(text: string): string {
  return `'${text.replace(/'/g, "'\\''")}'`;
}
