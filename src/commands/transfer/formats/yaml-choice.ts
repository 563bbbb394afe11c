/**
 * Chooses one document of a YAML file. Documents are never merged, since a profile's settings would
 * then apply everywhere.
 */
import { isMap, isScalar, isSeq, type ParsedNode } from 'yaml';
import { formatCountWithNoun, formatWithCommas } from '../../../base/text/wording.ts';
import { excerpt, UnreadableError } from './items.ts';
import type { YamlDocument } from './yaml-document.ts';

const MAX_LISTED = 50;

/** `number` counts from 1. Returns null for a file without documents, unless a number is given. */
export function chooseDocument(
  documents: readonly YamlDocument[],
  number: number | null,
): YamlDocument | null {
  const [first = null, second] = documents;
  const count = `the file has ${formatCountWithNoun(documents.length, 'YAML document')}`;
  if (number === null) {
    if (second === undefined) return first;
    throw new UnreadableError(
      `${count}, so choose one with --document N: ${listDocuments(documents)}`,
      second.startLine,
    );
  }

  const chosen = documents[number - 1];
  if (chosen !== undefined) return chosen;
  const choices = first === null ? '' : `: ${listDocuments(documents)}`;
  throw new UnreadableError(`there is no --document ${number}, because ${count}${choices}`, 1);
}

function listDocuments(documents: readonly YamlDocument[]): string {
  const listed = documents.slice(0, MAX_LISTED).map(({ root, lineAt }, index) => {
    return `${index + 1} (line ${formatWithCommas(lineAt(root.range[0]))}, ${describeBeginning(root)})`;
  });
  const more = documents.length - listed.length;
  return more > 0 ? `${listed.join(', ')} and ${formatWithCommas(more)} more` : listed.join(', ');
}

/** Never shows a value, which may be a secret. */
function describeBeginning(root: ParsedNode): string {
  if (isSeq(root)) return 'a list';
  if (!isMap(root)) return 'a single value';
  const key = root.items[0]?.key;
  return isScalar(key) ? `first key ${excerpt(key.source)}` : 'a mapping';
}
