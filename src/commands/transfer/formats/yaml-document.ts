/**
 * Parses the documents of a YAML file with the package yaml. Its failsafe schema keeps every scalar
 * as it is written.
 */
import {
  Composer,
  CST,
  isScalar,
  Lexer,
  LineCounter,
  type ParsedNode,
  Parser,
  type YAMLError,
} from 'yaml';
import { countLineEnds } from '../../../base/text/decoding.ts';
import { excerpt, MAX_RECORD_LENGTH, shorten, UnreadableError } from './items.ts';
import { describeExcess, NESTED_LIMITS, TOO_DEEP } from './nested.ts';

export type LineFinder = (offset: number) => number;

export interface YamlDocument {
  readonly root: ParsedNode;
  /** The line of its `---`, if it has one. */
  readonly startLine: number;
  /** An unsupported tag refuses only the document that has it. */
  readonly tagError: UnreadableError | null;
  readonly lineAt: LineFinder;
}

const standardTag = (name: string): string => `tag:yaml.org,2002:${name}`;
export const LITERAL_TAGS: readonly string[] = ['int', 'float', 'bool', 'null'].map(standardTag);
export const MERGE_TAG = standardTag('merge');
export const UNQUOTED_TEMPLATE =
  'a template such as {{ name }} is not YAML: render the file first, or put the value in quotes';

const OPTIONS: ConstructorParameters<typeof Composer>[0] = {
  schema: 'failsafe',
  customTags: [...LITERAL_TAGS, MERGE_TAG, standardTag('timestamp')].map((tag) => ({
    tag,
    resolve: (text: string) => text,
  })),
  resolveKnownTags: false,
  merge: false,
  // The package's own check takes quadratic time.
  uniqueKeys: false,
};
/**
 * With one of these in the environment, the package prints the file, secrets included, to standard
 * output.
 */
const DEBUG_VARIABLES = ['LOG_TOKENS', 'LOG_STREAM'];
/** Besides the open collections, the parser's stack holds the document and a scalar. */
const MAX_PARSER_STACK = NESTED_LIMITS.depth + 2;
/**
 * Text that is copied from a web page often has spaces such as U+00A0, which YAML reads as letters.
 */
const LEADING_UNICODE_SPACE = /^(?! )\p{Zs}/u;
const SEPARATING_UNICODE_SPACE = /^(?: *-?|[^:#]*:)(?! )(\p{Zs})/u;

/**
 * Returns the documents that are not empty. A syntax error in any of them throws an
 * UnreadableError.
 */
export function parseYamlDocuments(text: string): readonly YamlDocument[] {
  refuseExcess(text);
  using _quiet = suspendDiagnostics();
  const lines = new LineCounter();
  const lineAt: LineFinder = (offset) => lines.linePos(offset).line;
  const toUnreadable = (error: YAMLError): UnreadableError =>
    new UnreadableError(describeError(error, text), lineAt(error.pos[0]));

  const documents: YamlDocument[] = [];
  for (const { contents, errors, warnings, range } of new Composer(OPTIONS).compose(
    parseTokens(text, lines),
    true,
    text.length,
  )) {
    const [error] = errors;
    if (error !== undefined) throw toUnreadable(error);
    if (contents === null || isBlank(contents)) continue;

    const tagWarning = warnings.find(isAboutTag);
    const tagError = tagWarning === undefined ? null : toUnreadable(tagWarning);
    documents.push({ root: contents, startLine: lineAt(range[0]), tagError, lineAt });
  }
  return documents;
}

/** Generators end a file with `---`, and a licence may stand between two of them. */
function isBlank(root: ParsedNode): boolean {
  return isScalar(root) && root.type === 'PLAIN' && root.source === '' && root.tag === undefined;
}

/**
 * Counting is quick and takes no memory, whereas the parser keeps an object for each token, and for
 * each line of a scalar.
 */
function refuseExcess(text: string): void {
  let tokens = 0;
  let items = 0;
  let line = 1;
  for (const token of new Lexer().lex(text)) {
    if (token === CST.SCALAR) continue;
    if (token.length > MAX_RECORD_LENGTH) throw new UnreadableError('the value is too long', line);
    const lineEnds = countLineEnds(token);
    tokens += Math.max(1, lineEnds);
    if (token === '-' || token === ',') items += 1;
    if (tokens > NESTED_LIMITS.tokens) throw new UnreadableError(describeExcess('tokens'), line);
    if (items > NESTED_LIMITS.values) throw new UnreadableError(describeExcess('values'), line);
    line += lineEnds;
  }
}

/**
 * Turns off the debug output, and the stack traces of the errors that the package collects for
 * every faulty token.
 */
function suspendDiagnostics(): Disposable {
  const { stackTraceLimit } = Error;
  const variables = Object.entries(process.env).filter(([name]) => DEBUG_VARIABLES.includes(name));
  Error.stackTraceLimit = 0;
  for (const [name] of variables) delete process.env[name];
  return {
    [Symbol.dispose]: () => {
      Error.stackTraceLimit = stackTraceLimit;
      Object.assign(process.env, Object.fromEntries(variables));
    },
  };
}

function* parseTokens(text: string, lines: LineCounter): Generator<CST.Token> {
  const parser = new Parser(lines.addNewLine);
  lines.addNewLine(0);
  let isUnquotedText = false;
  for (const token of new Lexer().lex(text)) {
    if (isUnquotedText && LEADING_UNICODE_SPACE.test(token)) {
      // As indentation, such a space would silently move the key out of its mapping.
      const isIndentation = /^ *$/.test(text.slice(lines.lineStarts.at(-1), parser.offset));
      if (isIndentation) {
        throw new UnreadableError(describeUnicodeSpace(token.charAt(0)), lines.lineStarts.length);
      }
    }
    for (const parsed of parser.next(isUnquotedText ? token : preferSingleQuotes(token))) {
      yield parsed;
      if (parsed.type === 'error') return;
    }
    isUnquotedText = token === CST.SCALAR;
    if (parser.stack.length > MAX_PARSER_STACK) {
      throw new UnreadableError(TOO_DEEP, lines.lineStarts.length);
    }
  }

  yield* parser.end();
}

/**
 * Text in double quotes takes the package 32 bytes for each character. Without escapes, single
 * quotes mean the same.
 */
function preferSingleQuotes(token: string): string {
  return /^"[^"'\\\n]*"$/.test(token) ? `'${token.slice(1, -1)}'` : token;
}

const isAboutTag = ({ code }: YAMLError): boolean =>
  code === 'TAG_RESOLVE_FAILED' || code === 'BAD_COLLECTION_TYPE';

function describeError(error: YAMLError, text: string): string {
  const [start, end] = error.pos;
  if (isAboutTag(error)) {
    return `the tag ${excerpt(text.slice(start, end))} is not supported here: remove it, or put the value in quotes if it is text`;
  }

  const [line = ''] = text.slice(text.lastIndexOf('\n', start - 1) + 1).split('\n', 1);
  if (line.startsWith('```')) {
    return 'a Markdown code fence is not YAML: remove the lines that begin with ```';
  }

  const space = SEPARATING_UNICODE_SPACE.exec(line)?.[1];
  if (space !== undefined) return describeUnicodeSpace(space);

  return /^[^"'#]*\{[{%]/.test(line)
    ? UNQUOTED_TEMPLATE
    : `not valid YAML: ${shorten(error.message)}`;
}

function describeUnicodeSpace(space: string): string {
  const code = space.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
  return `YAML does not read U+${code} as a space: replace it with an ordinary space, or put the text in quotes`;
}
