/**
 * Escapes text from keys, values, peers and files for the terminal: characters that could move the
 * cursor, reach the clipboard, reorder or hide text become visible escapes (compare kubectl's
 * CVE-2021-25743).
 */
const UNSAFE = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/gu;
/** ASCII, Chinese and Japanese are ruled out several times faster than `UNSAFE` can do it. */
const MAY_BE_UNSAFE = /[^ -~\u3000-\u30ff\u4e00-\u9fff\uff01-\uff9f]/;

const NAMED: Readonly<Record<string, string>> = { '\t': '\\t', '\n': '\\n', '\r': '\\r' };

/** Replaces control, bidi and invisible characters by visible escapes. Idempotent; never throws. */
export function escapeForTerminal(text: string): string {
  return MAY_BE_UNSAFE.test(text) ? text.replace(UNSAFE, escapeCharacter) : text;
}

/** The visible form of any one code point. */
export function escapeCharacter(character: string): string {
  const named = NAMED[character];
  if (named !== undefined) return named;
  const code = character.codePointAt(0) ?? 0;
  return code <= 0xff ? `\\x${code.toString(16).padStart(2, '0')}` : `\\u{${code.toString(16)}}`;
}
