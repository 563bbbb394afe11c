/**
 * Parses files with access tokens. Each line has a token, followed by the name of its user. The
 * first token is the one that the node itself uses.
 */

import { splitCommandLine } from '../../../base/text/command-line-words.ts';
import { CLIENT_NAME } from '../../../protocol/connection/client-name.ts';
import { findKeyProblem } from '../../../protocol/keys/key-order.ts';
import type { KeyRule } from '../../../protocol/keys/key-rights.ts';
import { TokenLimits } from '../../net/access/token-limits.ts';
import type { AccessToken } from '../../net/handshake-authenticator.ts';

/**
 * Syntax of an access token: at least 32 characters, so that it cannot be guessed, all of them
 * valid in an HTTP header.
 */
const TOKEN = /^[A-Za-z0-9._~+/=-]{32,256}$/;
/** Maximum number of access tokens in one file. Each of them is compared at every handshake. */
export const MAX_TOKENS = 64;
export const MAX_TOKEN_FILE_BYTES = 32_768;
/**
 * It lies beside the file of the client tokens. node.json does not name it, because earlier
 * releases refuse unknown fields.
 */
export const LIMITED_TOKEN_FILE = 'limited.token';

/** Returns the first access token of a file without checking its syntax; empty if there is none. */
export function parseFirstAccessToken(text: string): string {
  return text.split('\n').find(isTokenLine)?.trim().split(/\s/)[0] ?? '';
}

const isTokenLine = (line: string): boolean => line.trim() !== '' && !line.trim().startsWith('#');

/**
 * Parses all access tokens of a file. Throws an Error that names the invalid line, but never quotes
 * a token.
 */
export function parseAccessTokens(
  text: string,
  role: AccessToken['role'],
): readonly [AccessToken, ...AccessToken[]] {
  const [first, ...others] = listLines(text).map(({ line, number }) =>
    parseLine(line, number, role),
  );
  if (first === undefined) throw new Error('holds no token');
  return [first, ...others];
}

/**
 * Parses lines such as `TOKEN SECRET billing write billing/ read config/`. Errors quote nothing,
 * since the status shows them.
 */
export function parseLimitedTokens(text: string): readonly AccessToken[] {
  const leaseMarks = new Set<string>();
  return listLines(text).map(({ line, number }) => {
    const [token = '', secret = '', name = '', ...words] = splitWords(line, number);
    if (!TOKEN.test(token) || !TOKEN.test(secret) || !CLIENT_NAME.test(name)) {
      throw new Error(`line ${number} must begin with a token, a secret and a name`);
    }
    const limits = new TokenLimits({ name, rules: parseRules(words, number) }, secret);
    if (secret === token || leaseMarks.has(limits.leaseMark)) {
      throw new Error(`line ${number} needs another secret`);
    }
    leaseMarks.add(limits.leaseMark);
    return { role: 'client', token, name, limits };
  });
}

function splitWords(line: string, number: number): readonly string[] {
  try {
    return splitCommandLine(line).map(({ text }) => text);
  } catch {
    throw new Error(`line ${number} has an open quote or bracket, or an invalid escape`);
  }
}

function parseRules(words: readonly string[], number: number): readonly KeyRule[] {
  return Array.from({ length: Math.max(1, Math.ceil(words.length / 2)) }, (_, at) => {
    const [right, prefix] = words.slice(2 * at);
    if (
      (right !== 'read' && right !== 'write') ||
      prefix === undefined ||
      (prefix !== '' && findKeyProblem(prefix) !== null)
    ) {
      throw new Error(`line ${number}: rule ${at + 1} must be "read PREFIX" or "write PREFIX"`);
    }
    return { right, prefix };
  });
}

function listLines(text: string): readonly { readonly line: string; readonly number: number }[] {
  const lines = text
    .split(/\r?\n/)
    .map((line, index) => ({ line: line.trim(), number: index + 1 }))
    .filter(({ line }) => isTokenLine(line));
  if (lines.length > MAX_TOKENS) {
    throw new Error(`holds ${lines.length} tokens; at most ${MAX_TOKENS} are allowed`);
  }
  return lines;
}

const describeShortToken = (token: string): string =>
  TOKEN.test(token.padEnd(32, '0'))
    ? `: it has ${token.length} of at least 32 characters, so it may be cut short`
    : '';

function parseLine(line: string, number: number, role: AccessToken['role']): AccessToken {
  const [token = '', ...rest] = line.split(/\s+/);
  const name = rest.join(' ') || role;
  if (!TOKEN.test(token)) {
    throw new Error(`line ${number} holds no token${describeShortToken(token)}`);
  }
  if (!CLIENT_NAME.test(name)) {
    throw new Error(
      `line ${number}: the name after the token may contain only letters, digits and " ._@-"`,
    );
  }
  return { role, token, name };
}
