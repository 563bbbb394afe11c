/** Detects the format of an import file: by the file extension, else by its first characters. */
import type { ImportFormat } from './import-items.ts';
import { JsonDocumentSplitter, parseNdjsonRecord } from './import-json.ts';

const BY_ENDING: Readonly<Record<string, ImportFormat>> = {
  ndjson: 'ndjson',
  jsonl: 'ndjson',
  tsv: 'tsv',
  tab: 'tsv',
  csv: 'csv',
};

const ETCD = /^\{\s*"header"\s*:\s*\{\s*"cluster_id"\s*:/;
const CONSUL = /^\[\s*\{\s*"key"\s*:\s*"(?:[^"\\]|\\.){0,2048}"\s*,\s*"flags"\s*:\s*\d+\s*,\s*"value"\s*:/;

/** Detects the format of an import file; null if it may be JSON as well as TSV. `isWhole`: `beginning` is the entire file. */
export function detectImportFormat(name: string, beginning: string, isWhole: boolean): ImportFormat | null {
  const ending = /\.([a-z]+)$/i.exec(name)?.[1]?.toLowerCase() ?? '';
  const text = beginning.trimStart();
  const named = Object.hasOwn(BY_ENDING, ending) ? BY_ENDING[ending] : undefined;
  // A line of NDJSON never starts with a square bracket, so a file named .ndjson that does is a JSON array.
  if (named !== undefined) return named === 'ndjson' && text.startsWith('[') ? jsonFormatOf(text) : named;
  const firstLine = beginning.split(/[\r\n]/).find((line) => line !== '') ?? '';
  const hasTab = firstLine.includes('\t');
  if (/^[{[]/.test(text)) {
    if (!hasTab || ending === 'json') return jsonFormatOf(text);
    // A first line that begins with a bracket and has a tab may also be TSV, since a key may begin with a bracket.
    return isJson(beginning, firstLine, isWhole) ? null : 'tsv';
  }
  if (hasTab) return 'tsv';
  return ending === 'json' ? 'json' : /[,;]/.test(firstLine) ? 'csv' : 'tsv';
}

function jsonFormatOf(text: string): ImportFormat {
  if (ETCD.test(text)) return 'etcd';
  if (CONSUL.test(text)) return 'consul';
  if (text.startsWith('[')) return 'json';
  const firstLine = text.split(/[\r\n]/, 1)[0] ?? '';
  return parseNdjsonRecord(firstLine)?.type === 'record' ? 'ndjson' : 'json';
}

/** Whether the beginning of an import file may be JSON or NDJSON, and not only TSV. */
function isJson(text: string, firstLine: string, isWhole: boolean): boolean {
  if (new JsonDocumentSplitter(null).push(firstLine).some(({ type }) => type === 'problem')) return false;
  const splitter = new JsonDocumentSplitter(null);
  const members = [...splitter.push(text), ...(isWhole ? splitter.end() : [])];
  const [first] = members;
  if (first === undefined) return true;
  return first.type !== 'problem' && isJsonMember(first.type === 'member' ? `{${first.text}}` : first.text);
}

function isJsonMember(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
