import { escapeForTerminal } from '../safe.ts';

/** Formats a text in double quotes with everything unsafe escaped, so that the shell's parser reads it back unchanged. */
export function quoteConsoleShellWord(text: string): string {
  return `"${escapeForTerminal(text.replace(/[\\"]/g, '\\$&'))}"`;
}

/** Formats text as one word of a command in the shell, with quotes only if necessary. */
export function quoteWordIfNeeded(text: string): string {
  const plain = /^[^\s"'{[-][^\s"']*$/.test(text) && escapeForTerminal(text) === text;
  return plain ? text : quoteConsoleShellWord(text);
}

/** Formats text as one word for sh or bash, with quotes only if necessary. */
export function quoteForPosixShell(text: string): string {
  return /^[\w./:@%+,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
