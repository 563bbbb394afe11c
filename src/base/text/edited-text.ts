/**
 * Decodes files that people edit, so that their parsers see the same text whichever editor saved
 * them.
 */

export interface TextEncoding {
  readonly encoding: string;
  /** Length of the byte-order mark; 0 without one. */
  readonly markBytes: number;
}

/**
 * Detects UTF-8 or UTF-16 by the byte-order mark, else by the zero byte of an ASCII character at
 * the beginning.
 */
export function detectEncoding(head: Uint8Array): TextEncoding {
  const [first = 1, second = 1, third] = head;
  if (first === 0xff && second === 0xfe) return { encoding: 'utf-16le', markBytes: 2 };
  if (first === 0xfe && second === 0xff) return { encoding: 'utf-16be', markBytes: 2 };
  if (first === 0xef && second === 0xbb && third === 0xbf) {
    return { encoding: 'utf-8', markBytes: 3 };
  }
  if (first !== 0 && second === 0) return { encoding: 'utf-16le', markBytes: 0 };
  return { encoding: first === 0 && second !== 0 ? 'utf-16be' : 'utf-8', markBytes: 0 };
}

/**
 * The text without a byte-order mark, with LF line ends and without trailing spaces. `keepSpaces`
 * is for passwords.
 */
export function editedText(
  bytes: Uint8Array,
  { keepSpaces = false }: { readonly keepSpaces?: boolean } = {},
): string {
  const lines = new TextDecoder(detectEncoding(bytes).encoding).decode(bytes).split(/\r\n?|\n/);
  return (keepSpaces ? lines : lines.map((line) => line.trimEnd())).join('\n');
}
