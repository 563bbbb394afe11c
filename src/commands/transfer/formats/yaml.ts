/** Turns a YAML document into records. */
import { UnreadableError } from './items.ts';
import { type AddLeaf, collectLeaves, type Leaf, NESTED_LIMITS, TOO_DEEP } from './nested.ts';
import { PLACEHOLDER, type Remark, remarkIf } from './remarks.ts';
import { chooseDocument } from './yaml-choice.ts';
import { parseYamlDocuments, type YamlDocument } from './yaml-document.ts';
import { type YamlEntries, YamlResolver, type YamlValue } from './yaml-resolver.ts';

const JSON_LITERAL = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;
const NULL = /^(?:~|null|Null|NULL)$/;

export interface YamlOptions {
  readonly flatten: boolean;
  readonly document: number | null;
}

export interface YamlContents {
  readonly leaves: readonly Leaf[];
}

export function parseYaml(text: string, { flatten, document }: YamlOptions): YamlContents {
  const documents = parseYamlDocuments(text);
  const chosen = chooseDocument(documents, document);
  if (chosen === null) return { leaves: [] };
  if (chosen.tagError !== null) throw chosen.tagError;

  return { leaves: readLeaves(chosen, new YamlResolver(chosen.lineAt), flatten) };
}

function readLeaves(
  document: YamlDocument,
  resolver: YamlResolver,
  flatten: boolean,
): readonly Leaf[] {
  const addEntries = (entries: YamlEntries, folder: string, add: AddLeaf): void => {
    for (const [name, { value, line }] of entries) {
      const key = folder + name;
      if (flatten && value.type === 'mapping' && value.entries.size > 0) {
        addEntries(value.entries, `${key}/`, add);
      } else {
        add(toLeaf(key, value, line));
      }
    }
  };
  return collectLeaves((add) => addEntries(readTopLevel(document, resolver), '', add));
}

function toLeaf(key: string, value: YamlValue, line: number): Leaf {
  const text = 'text' in value ? value.text : toJson(value);
  return {
    key,
    value: text,
    line,
    remarks: [...remarksOn(key, value), ...remarkIf(PLACEHOLDER.test(text), 'variable', key)],
  };
}

function readTopLevel({ root, lineAt }: YamlDocument, resolver: YamlResolver): YamlEntries {
  const top = resolver.resolve(root);
  if (top.type === 'plain' && top.text === '') return new Map();
  if (top.type !== 'mapping') {
    const found = top.type === 'list' ? 'a list' : 'a single value';
    throw new UnreadableError(
      `the file holds ${found}, but import needs a mapping, such as "name: value"`,
      lineAt(root.range[0]),
    );
  }

  // Aliases can nest values more deeply than the text does.
  for (const { value, line } of top.entries.values()) {
    if (isDeeperThan(value, NESTED_LIMITS.depth - 1)) throw new UnreadableError(TOO_DEEP, line);
  }

  return top.entries;
}

function isDeeperThan(value: YamlValue, levels: number): boolean {
  if ('text' in value) return false;
  const children =
    value.type === 'list' ? value.items : [...value.entries.values()].map((entry) => entry.value);
  return levels === 0 || children.some((child) => isDeeperThan(child, levels - 1));
}

function toJson(value: YamlValue): string {
  if (value.type === 'list') return `[${value.items.map(toJson).join(',')}]`;
  if (value.type === 'mapping') {
    const members = [...value.entries].map(
      ([name, entry]) => `${JSON.stringify(name)}:${toJson(entry.value)}`,
    );
    return `{${members.join(',')}}`;
  }
  return value.type === 'plain' && JSON_LITERAL.test(value.text)
    ? value.text
    : JSON.stringify(value.text);
}

function remarksOn(key: string, value: YamlValue): readonly Remark[] {
  if (value.type === 'list') return [{ kind: 'list', names: [key] }];
  if (value.type === 'mapping') return remarkIf(value.entries.size > 0, 'nested', key);
  if (value.type === 'string') return [];
  return [
    ...remarkIf(value.text === '', 'no-value', key),
    ...remarkIf(NULL.test(value.text), 'null', key),
  ];
}
