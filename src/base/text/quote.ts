import { textToBytes } from '../byte-text.ts';
import { POSIX_SHELL } from '../platform.ts';
import { escapeForTerminal } from '../safe.ts';

/**
 * Formats a text in double quotes with everything unsafe escaped, so that the shell's parser reads
 * it back unchanged.
 */
export function quoteConsoleShellWord(text: string): string {
  return `"${escapeForTerminal(text.replace(/[\\"]/g, '\\$&'))}"`;
}

/** Formats text as one word of a command in the shell, with quotes only if necessary. */
export function quoteWordIfNeeded(text: string): string {
  const plain = /^(?!<<|\\$)[^\s"'{[-][^\s"']*$/.test(text) && escapeForTerminal(text) === text;
  return plain ? text : quoteConsoleShellWord(text);
}

/** Formats text as one word in a file, such as a unit of systemd, with quotes only if necessary. */
export function quoteForScript(text: string): string {
  return /^[\w./:@%+,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/**
 * Formats text as one word to copy into a Unix shell. Invisible characters become the escapes of
 * `$'…'`, which can be printed.
 */
export function quoteForPosixShell(text: string): string {
  if (escapeForTerminal(text) === text) return quoteForScript(text);
  // Octal escapes have a fixed length in every shell, and do not depend on its locale.
  const escapeBytes = (character: string): string =>
    [...textToBytes(character)].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('');
  return `$'${[...text].map((each) => (/['\\!]/.test(each) || escapeForTerminal(each) !== each ? escapeBytes(each) : each)).join('')}'`;
}

/** Formats text as one word for PowerShell, which also reads typographic quotes as quotes. */
export function quoteForPowerShell(text: string): string {
  // npm's launcher for PowerShell is a script, which would take `--` for itself and split a word
  // such as `-a.b`.
  if (/^(?:--?\w[\w-]*|[\w./\\][\w./\\:@%+-]*)$/.test(text)) return text;
  if (escapeForTerminal(text) === text) return `'${text.replace(/['\u2018-\u201b]/g, '$&$&')}'`;
  const escapeCharacter = (each: string): string =>
    escapeForTerminal(each) === each
      ? each.replace(/["$`\u201c-\u201e]/, '`$&')
      : `\`u{${each.codePointAt(0)?.toString(16)}}`;
  return `"${[...text].map(escapeCharacter).join('')}"`;
}

/** Formats text as one word to copy into the shell of this machine. */
export const quoteForUserShell: (text: string) => string =
  POSIX_SHELL === null ? quoteForPowerShell : quoteForPosixShell;
