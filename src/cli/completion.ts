/**
 * Prints the completion scripts for bash, zsh and fish. A script knows no commands: at each Tab it
 * passes the line to the hidden command `complete-line`, so it stays correct after an upgrade.
 *
 * That command prints one candidate on each line, with a tab before its summary. If it prints
 * `:files`, the shell completes a path.
 */

import { basename, dirname, isAbsolute } from 'node:path';
import { findOwnCommand } from '../base/package-files.ts';
import { quoteForScript } from '../base/text/quote.ts';
import { parseChoice } from '../commands/flag.ts';
import { COMPLETION_SHELLS } from '../commands/programs/setup.ts';
import { type CliCommandInvocation, writeWithBackpressure } from '../commands/terminal/io.ts';

/** `program` starts this program, and `names` are the commands to complete. */
const formatScripts = (program: string, names: readonly string[]) => ({
  // Bash replaces only the part of a word after = or :, which it passes as $2.
  bash: `# raftkv-tui completion for bash
_raftkv_tui() {
  local line="\${COMP_LINE:0:COMP_POINT}" word summary
  local kept="\${line##* }"
  kept="\${kept%"$2"}"
  COMPREPLY=()
  while IFS=$'\\t' read -r word summary; do
    if [[ $word == :files ]]; then compopt -o default; else COMPREPLY+=("\${word#"$kept"}"); fi
  done < <(${program} complete-line -- "$line" 2>/dev/null)
  if [[ \${#COMPREPLY[@]} == 1 && $COMPREPLY == *[:.] ]]; then compopt -o nospace; fi
}
complete -F _raftkv_tui ${names.join(' ')}
`,
  zsh: `#compdef ${names.join(' ')}
_raftkv_tui() {
  local -a lines
  lines=(\${(f)"$(${program} complete-line -- "\${words[1,CURRENT-1]} $PREFIX" 2>/dev/null)"})
  if [[ $lines[1] == :files ]]; then
    compset -P '--[^=]#='
    _files
  else
    lines=(\${\${lines//:/\\\\:}/$'\\t'/:})
    _describe raftkv-tui lines
  fi
}
if [[ $funcstack[1] == _raftkv-tui ]]; then
  _raftkv_tui
else
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit; }
  compdef _raftkv_tui ${names.join(' ')}
fi
`,
  fish: `# raftkv-tui completion for fish
function __raftkv_tui_complete
  set -l lines (${program} complete-line -- (commandline --current-process --cut-at-cursor | string join ' ') 2>/dev/null)
  if test "$lines[1]" = :files
    set -l parts (commandline --current-token | string match --regex -- '^(--[^=]*=|)(.*)')
    for path in (__fish_complete_path "$parts[3]")
      printf '%s%s\\n' "$parts[2]" $path
    end
  else
    string join \\n -- $lines
  end
end
complete --command ${names.join(' --command ')} --no-files --arguments '(__raftkv_tui_complete)'
`,
});

/** An executable that is not on the PATH is still found after it was moved there. */
function formatProgram(program: string): string {
  if (!isAbsolute(program)) return program;
  return `env PATH=${quoteForScript(dirname(program))}:"$PATH" ${quoteForScript(basename(program))}`;
}

export async function runCompletionCommand({ io, args }: CliCommandInvocation): Promise<number> {
  const program = findOwnCommand(io.env);
  const scripts = formatScripts(
    formatProgram(program),
    [...new Set(['raftkv-tui', basename(program)])].map(quoteForScript),
  );
  await writeWithBackpressure(
    io.out,
    scripts[parseChoice(args[0] ?? '', 'the shell', COMPLETION_SHELLS)],
  );
  return 0;
}
