/**
 * The statements that messages write for the shell of this machine: a Unix shell, or PowerShell on
 * Windows.
 */
import { POSIX_SHELL } from '../platform.ts';
import { quoteForPosixShell, quoteForPowerShell } from './quote.ts';

type Variables = Readonly<Record<string, string>>;

interface ShellSyntax {
  setVariable(name: string, value: string): string;
  unsetVariables(names: readonly string[]): string;
  runWith(variables: Variables, command: string): string;
  /** Runs the statements that `command` prints. */
  evaluate(command: string): string;
  /** The end of a pipe that runs `command` for each line. */
  forEachLine(command: string): string;
  makePrivateFolder(path: string): string;
}

const POSIX: ShellSyntax = {
  setVariable: (name, value) => `export ${name}=${quoteForPosixShell(value)};`,
  unsetVariables: (names) => `unset ${names.join(' ')};`,
  runWith: (variables, command) =>
    [
      ...Object.entries(variables).map(([name, value]) => `${name}=${quoteForPosixShell(value)}`),
      command,
    ].join(' '),
  evaluate: (command) => `eval "$(${command})"`,
  forEachLine: (command) => `while read -r line; do ${command}; done`,
  makePrivateFolder: (path) => `mkdir -m 700 ${quoteForPosixShell(path)}`,
};

const POWERSHELL: ShellSyntax = {
  // After `=`, a word without quotes would be run as a command.
  setVariable: (name, value) =>
    `$env:${name} = ${quoteForPowerShell(value).replace(/^[^'"].*/, "'$&'")};`,
  unsetVariables: (names) => names.map((name) => `$env:${name} = $null;`).join(' '),
  runWith: (variables, command) =>
    [
      ...Object.entries(variables).map(([name, value]) => POWERSHELL.setVariable(name, value)),
      command,
    ].join(' '),
  evaluate: (command) => `${command} | Invoke-Expression`,
  forEachLine: (command) => `ForEach-Object { ${command} }`,
  makePrivateFolder: (path) => `mkdir ${quoteForPowerShell(path)}`,
};

export const USER_SHELL: ShellSyntax = POSIX_SHELL === null ? POWERSHELL : POSIX;
