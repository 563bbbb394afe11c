/**
 * Reads and edits the token files of a local cluster or of the operator's folder. Comments and
 * other lines stay as they are.
 */

import { join } from 'node:path';
import { ClusterError, errorMessageOf } from '../../base/cluster-error.ts';
import { editedFileText } from '../../base/text/edited-text.ts';
import type { AccessToken } from '../../store/net/handshake-authenticator.ts';
import {
  MAX_TOKEN_FILE_BYTES,
  parseAccessTokens,
  parseLimitedTokens,
} from '../../store/node/config/access-tokens.ts';
import { readPrivateFile, replacePrivateFile } from './private-files.ts';

export const TOKEN_KINDS = ['client', 'admin', 'peer', 'limited'] as const;
export type TokenKind = (typeof TOKEN_KINDS)[number];

export interface TokenFile {
  readonly kind: TokenKind;
  readonly path: string;
  readonly text: string;
  readonly tokens: readonly AccessToken[];
}

/** Only the file of limited tokens may be missing. Throws for a file that a node would refuse. */
export async function loadTokenFile(dir: string, kind: TokenKind): Promise<TokenFile> {
  const path = join(dir, `${kind}.token`);
  const text = await readPrivateFile(path, 2 * MAX_TOKEN_FILE_BYTES, editedFileText);
  if (text === null && kind !== 'limited') {
    throw new ClusterError(`${path} is missing. Name the folder that raftkv-tui init created.`);
  }
  return parse({ kind, path }, text ?? '');
}

export async function saveTokenFile(file: TokenFile, text: string): Promise<void> {
  parse(file, text);
  if (Buffer.byteLength(text) > MAX_TOKEN_FILE_BYTES && text.length > file.text.length) {
    throw new ClusterError(
      `${file.path} would have more than ${MAX_TOKEN_FILE_BYTES} bytes, so nothing was changed.`,
    );
  }
  await replacePrivateFile(file.path, text, { durable: true });
}

function parse({ kind, path }: Pick<TokenFile, 'kind' | 'path'>, text: string): TokenFile {
  try {
    return {
      kind,
      path,
      text,
      tokens: kind === 'limited' ? parseLimitedTokens(text) : parseAccessTokens(text, kind),
    };
  } catch (error) {
    const advice =
      kind === 'limited' ? '' : ' Correct that file, or copy it from the folder of a node.';
    throw new ClusterError(`${path} ${errorMessageOf(error)}, so nothing was changed.${advice}`);
  }
}
