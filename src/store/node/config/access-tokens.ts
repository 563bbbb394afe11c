/**
 * Parses files with access tokens. Each line has a token, followed by the name of its user. The first token is the one
 * that the node itself uses.
 */
import { CLIENT_NAME } from '../../net/clients/client-name.ts';
import type { AccessToken } from '../../net/handshake-authenticator.ts';

/** Syntax of an access token: at least 32 characters, so that it cannot be guessed, all of them valid in an HTTP header. */
const TOKEN = /^[A-Za-z0-9._~+/=-]{32,256}$/;
/** Maximum number of access tokens in one file. Each of them is compared at every handshake. */
const MAX_TOKENS = 64;
export const MAX_TOKEN_FILE_BYTES = 32_768;

/** Returns the first access token of a file without checking its syntax; empty if there is none. */
export function parseFirstAccessToken(text: string): string {
  return text.split('\n').find(isTokenLine)?.trim().split(/\s/)[0] ?? '';
}

const isTokenLine = (line: string): boolean => line.trim() !== '' && !line.trim().startsWith('#');

/** Parses all access tokens of a file. Throws an Error that names the invalid line, but never quotes a token. */
export function parseAccessTokens(text: string, role: AccessToken['role']): readonly [AccessToken, ...AccessToken[]] {
  const tokens = text
    .split(/\r?\n/)
    .map((line, index) => ({ line: line.trim(), number: index + 1 }))
    .filter(({ line }) => isTokenLine(line))
    .map(({ line, number }) => parseLine(line, number, role));
  const [first, ...others] = tokens;
  if (first === undefined) throw new Error('holds no token');
  if (tokens.length > MAX_TOKENS) throw new Error(`holds ${tokens.length} tokens; at most ${MAX_TOKENS} are allowed`);
  return [first, ...others];
}

function parseLine(line: string, number: number, role: AccessToken['role']): AccessToken {
  const [token = '', ...rest] = line.split(/\s+/);
  const name = rest.join(' ') || role;
  if (!TOKEN.test(token)) throw new Error(`line ${number} holds no token`);
  if (!CLIENT_NAME.test(name))
    throw new Error(`line ${number}: the name after the token may contain only letters, digits and " ._@-"`);
  return { role, token, name };
}
