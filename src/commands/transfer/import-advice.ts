/** Writes the command that imports a file which `import` cannot read as it is. */
import { basename } from 'node:path';
import { quoteForUserShell } from '../../base/text/quote.ts';
import type { Advice } from './formats/items.ts';
import type { ImportByteSource } from './import-source.ts';

const COMPRESSED_ENDING = /\.(?:gz|zst|xz|bz2|lz4)$/i;

/** The name whose ending tells the format of a compressed file. */
export const unpackedName = (path: string): string => basename(path).replace(COMPRESSED_ENDING, '');

/**
 * Without its flags, a repeated import would write where a dry run, a prefix or another cluster was
 * meant.
 */
export function formatAdvice(
  advice: Advice,
  { file, isGzipped }: ImportByteSource,
  flagWords: readonly string[],
): string {
  const template =
    typeof advice === 'string'
      ? advice
      : importOutputOf(advice.converter, flagWords.includes('--prune'));

  const readsFileItself = template.includes('import FILE');
  const path = file ?? (readsFileItself ? '-' : 'FILE');
  const flags = flagWords
    .filter((word) => readsFileItself || !word.startsWith('--encoding='))
    .filter((word) => word !== '--dry-run' || !template.endsWith(word));

  const needsUnpacking = isGzipped && !readsFileItself && template.includes('FILE');
  const input = quoteForUserShell(needsUnpacking ? `unpacked-${unpackedName(path)}` : path);
  const words: Readonly<Record<string, string>> = {
    FILE: input,
    OUTPUT: quoteForUserShell(`converted-${unpackedName(path)}`),
    ' FLAGS': flags.map((word) => ` ${word}`).join(''),
  };

  const line = template.replace(/FILE|OUTPUT| FLAGS/g, (found) => words[found] ?? found);
  return needsUnpacking
    ? `run gzip -dc < ${quoteForUserShell(path)} > ${input}, and if that succeeds, ${line}`
    : line;
}

/**
 * A shell ignores the failure of a program in `<( )`, and --prune would delete the keys that it did
 * not print.
 */
function importOutputOf(converter: string, prunes: boolean): string {
  return prunes
    ? `${converter} > OUTPUT && raftkv-tui import OUTPUT FLAGS`
    : `raftkv-tui import <(${converter}) FLAGS`;
}
