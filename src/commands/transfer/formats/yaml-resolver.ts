import {
  type Alias,
  isAlias,
  isMap,
  isScalar,
  type ParsedNode,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { excerpt, UnreadableError } from './items.ts';
import { describeExcess, duplicateError, NESTED_LIMITS } from './nested.ts';
import { LITERAL_TAGS, type LineFinder, MERGE_TAG, UNQUOTED_TEMPLATE } from './yaml-document.ts';

export interface YamlEntry {
  readonly value: YamlValue;
  readonly line: number;
}

export type YamlEntries = ReadonlyMap<string, YamlEntry>;

/**
 * Quotes or a tag make a scalar a `string`. A `plain` one may also be a number, a boolean or null.
 */
export type YamlValue =
  | { readonly type: 'plain' | 'string'; readonly text: string }
  | { readonly type: 'list'; readonly items: readonly YamlValue[] }
  | { readonly type: 'mapping'; readonly entries: YamlEntries };

/** What each alias of an anchor adds to the document. */
interface Anchor {
  /** Null until the end of the anchored node. */
  value: YamlValue | null;
  values: number;
  characters: number;
}

const EMPTY: YamlValue = { type: 'plain', text: '' };

/**
 * Resolves the aliases and merge keys of a document, in a call of `resolve` with its root. An alias
 * shares the value of its anchor, but counts like a copy. A file that would expand beyond the
 * limits is therefore refused before it expands.
 */
export class YamlResolver {
  readonly #lineAt: LineFinder;
  readonly #anchors = new Map<string, Anchor>();
  #values = 0;
  #characters = 0;

  constructor(lineAt: LineFinder) {
    this.#lineAt = lineAt;
  }

  resolve(node: ParsedNode | null): YamlValue {
    if (node === null) return EMPTY;
    if (isAlias(node)) return this.#follow(node);
    if (node.anchor === undefined) return this.#convert(node);
    const valuesBefore = this.#values;
    const charactersBefore = this.#characters;
    const anchor: Anchor = { value: null, values: 0, characters: 0 };
    this.#anchors.set(node.anchor, anchor);
    anchor.value = this.#convert(node);
    anchor.values = this.#values - valuesBefore;
    anchor.characters = this.#characters - charactersBefore;
    return anchor.value;
  }

  #follow(alias: Alias.Parsed): YamlValue {
    const anchor = this.#anchors.get(alias.source);
    const name = excerpt(`*${alias.source}`);
    if (anchor === undefined) {
      throw this.#error(
        `the alias ${name} has no anchor above it; if it is text, put it in quotes`,
        alias,
      );
    }
    if (anchor.value === null) {
      throw this.#error(`the alias ${name} is inside its own anchor`, alias);
    }

    this.#count(alias, anchor.values, anchor.characters);
    return anchor.value;
  }

  #convert(node: Exclude<ParsedNode, Alias.Parsed>): YamlValue {
    if (isScalar(node)) {
      this.#count(node, 0, node.source.length);
      return { type: isPlain(node) ? 'plain' : 'string', text: node.source };
    }
    this.#count(node, node.items.length, 0);
    if (isMap(node)) return { type: 'mapping', entries: this.#readEntries(node) };
    return { type: 'list', items: node.items.map((item) => this.resolve(item)) };
  }

  /** A mapping's own entries outrank merged ones, wherever the merge key stands. */
  #readEntries(mapping: YAMLMap.Parsed): YamlEntries {
    const entries = new Map<string, YamlEntry>();
    let merged: YamlEntries | null = null;
    for (const { key, value } of mapping.items) {
      if (isMergeKey(key)) {
        if (merged !== null) {
          throw this.#error('the mapping has a second merge key: write <<: [*first, *second]', key);
        }
        merged = this.#merge(key, this.resolve(value));
        continue;
      }
      const name = this.#readName(key);
      const line = this.#lineAt(key.range[0]);
      const first = entries.get(name);
      if (first !== undefined) throw duplicateError(name, line, first.line);
      entries.set(name, { value: this.resolve(value), line });
    }

    return merged === null ? entries : new Map([...merged, ...entries]);
  }

  #readName(key: ParsedNode): string {
    // YAML reads {{ name }} as a mapping whose key is a mapping.
    if (isMap(key) && key.flow === true) throw this.#error(UNQUOTED_TEMPLATE, key);
    const name = this.resolve(key);
    if (name.type === 'list' || name.type === 'mapping') {
      throw this.#error(`a ${name.type} cannot be a key`, key);
    }
    return name.text;
  }

  /** Of several mappings, the first one that has a name gives its value. */
  #merge(key: ParsedNode, sources: YamlValue): YamlEntries {
    const entries = new Map<string, YamlEntry>();
    for (const source of sources.type === 'list' ? sources.items : [sources]) {
      if (source.type !== 'mapping') {
        throw this.#error('the merge key << needs a mapping, or a list of mappings', key);
      }
      for (const [name, entry] of source.entries) if (!entries.has(name)) entries.set(name, entry);
    }
    return entries;
  }

  #count(node: ParsedNode, values: number, characters: number): void {
    this.#values += values;
    this.#characters += characters;
    if (this.#values > NESTED_LIMITS.values) throw this.#error(describeExcess('values'), node);
    if (this.#characters > NESTED_LIMITS.characters) {
      throw this.#error(describeExcess('characters'), node);
    }
  }

  #error(message: string, node: ParsedNode): UnreadableError {
    return new UnreadableError(message, this.#lineAt(node.range[0]));
  }
}

function isPlain({ tag, type }: Scalar): boolean {
  return tag === undefined ? type === 'PLAIN' : LITERAL_TAGS.includes(tag);
}

function isMergeKey(key: ParsedNode): boolean {
  return isScalar(key) && key.source === '<<' && (key.tag === MERGE_TAG || isPlain(key));
}
