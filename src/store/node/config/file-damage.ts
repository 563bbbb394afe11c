/** Says what is wrong with the contents of a file, in a clause that can follow its path. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { findJsonSyntaxProblem } from '../../../base/json-problem.ts';

export const IS_EMPTY = 'is empty';
export const IS_CUT_SHORT = 'is cut short';

export type PemKind = 'certificate' | 'private key';

const countOf = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0;

export function findPemDamage(text: string, kind: PemKind): string | null {
  if (text.trim() === '') return IS_EMPTY;
  const isCut = countOf(text, /^-----B/gm) > countOf(text, /^-----END [^-\n]+-----/gm);
  // A file of certificates may lack only its last one.
  if (isCut && kind === 'certificate') return IS_CUT_SHORT;
  try {
    if (kind === 'certificate') new X509Certificate(text);
    else createPrivateKey(text);
    return null;
  } catch {
    return isCut ? IS_CUT_SHORT : `holds no usable ${kind} in PEM format`;
  }
}

export function findJsonDamage(text: string): string | null {
  if (text.trim() === '') return IS_EMPTY;
  const found = findJsonSyntaxProblem(text);
  if (found === null) return null;
  const isAtEnd = found.line > countOf(text.trimEnd(), /\n/g);
  return isAtEnd && countOf(text, /\{/g) > countOf(text, /\}/g) ? IS_CUT_SHORT : 'is not JSON';
}
