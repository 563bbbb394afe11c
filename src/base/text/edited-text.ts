/**
 * Decodes files that people edit, so that their parsers see the same text whichever editor saved
 * them.
 */
import { ClusterError, errorMessageOf } from '../cluster-error.ts';
import { chooseEncoding, decodeText } from './decoding.ts';

/**
 * The text without a byte-order mark, with LF line ends and without trailing spaces. `keepSpaces`
 * is for passwords. Throws an InvalidTextError, so that no letter is lost.
 */
export function editedText(
  bytes: Uint8Array,
  { keepSpaces = false }: { readonly keepSpaces?: boolean } = {},
): string {
  return tidyLines(decodeText(bytes), keepSpaces);
}

/** Like `editedText`, but throws a ClusterError that names the file. */
export function editedFileText(bytes: Uint8Array, path: string): string {
  try {
    return editedText(bytes);
  } catch (error) {
    throw new ClusterError(`${path}: ${errorMessageOf(error)}. Save the file as UTF-8.`);
  }
}

/**
 * Like `editedText`, for certificates, keys and tokens. Their own parsers find damage, and their
 * comments may be in any encoding, so an invalid byte becomes U+FFFD.
 */
export function credentialText(bytes: Uint8Array): string {
  return tidyLines(new TextDecoder(chooseEncoding(bytes).encoding).decode(bytes), false);
}

function tidyLines(text: string, keepSpaces: boolean): string {
  const lines = text.split(/\r\n?|\n/);
  return (keepSpaces ? lines : lines.map((line) => line.trimEnd())).join('\n');
}
