/** Reads what the package's two libraries export, with the comments, from their source. */
import { globSync } from 'node:fs';
import { type ESTree, parseSync } from 'rolldown/utils';
import { ROOT, readPage } from './pages.ts';

export interface Member {
  readonly name: string;
  /** The member as TypeScript declares it, without `readonly` and default values. */
  readonly signature: string;
  /** Empty if it has none. */
  readonly comment: string;
}

export interface Declaration extends Member {
  readonly kind: 'class' | 'interface' | 'type' | 'function';
  readonly file: string;
  /** What it extends, as the source says it. */
  readonly bases: readonly string[];
  /** Without inherited, private and internal members. */
  readonly members: readonly Member[];
}

export const CLIENT_ENTRY = 'src/cli/client-library.ts';
export const TESTING_ENTRY = 'src/cli/testing/testing-library.ts';

/**
 * The types of a node's status and events are left out, because the reference of the protocol has
 * them.
 */
const FILES = [
  CLIENT_ENTRY,
  TESTING_ENTRY,
  'src/client/**/*.ts',
  'src/base/{byte-text,cluster-error,errors,write-retry}.ts',
  'src/protocol/keys/{history,key-value}.ts',
  'src/lab/explore/api.ts',
];

/** The published types have these members, but only the client itself calls them. */
const CLIENT_ONLY = [
  'KeptLease.validUntil',
  'KeptLease.renewAt',
  'KeptLease.renewed',
  'KeptLease.end',
];

interface Source {
  readonly file: string;
  readonly text: string;
  readonly statements: ESTree.Program['body'];
  readonly comments: readonly (ESTree.Span & { readonly value: string })[];
}

type Callable = Pick<ESTree.Function, 'params' | 'returnType' | 'typeParameters'>;

function parse(file: string): Source {
  const text = readPage(file);
  const { program, comments } = parseSync(file, text);
  return { file, text, statements: program.body, comments };
}

/** The text of a node on one line, without what the formatter adds when it wraps a line. */
function textOf({ text }: Source, node: ESTree.Span | null | undefined): string {
  if (node == null) return '';
  return text
    .slice(node.start, node.end)
    .replace(/\/\*.*?\*\/|\breadonly (?=\w+\??:)/gs, '')
    .replace(/\s+/g, ' ')
    .replace(/(?<=[([<]) |,? (?=[)\]>])/g, '')
    .replace(/; }/g, ' }')
    .replace(/(?<=^|[([<]|[:,] |=> )\| /g, '');
}

function commentOf({ text, comments }: Source, node: ESTree.Span): string {
  const last = comments.findLast(({ end }) => end <= node.start);
  if (
    last === undefined ||
    !last.value.startsWith('*') ||
    !/^\n *$/.test(text.slice(last.end, node.start))
  ) {
    return '';
  }

  const [summary = '', ...tags] = last.value
    .replace(/^\s*\*/gm, '')
    .replace(/\s+/g, ' ')
    .split(/ @(?=param|throws)/);

  const errors = tags
    .filter((tag) => tag.startsWith('throws'))
    .map((tag) => `${tag.trim().replace('throws', 'Throws')}.`);

  return [summary.trim(), ...errors].join(' ');
}

function paramOf(source: Source, param: ESTree.ParamPattern, isLast: boolean): string {
  const pattern = param.type === 'AssignmentPattern' ? param.left : param;
  if (pattern.type !== 'Identifier' && pattern.type !== 'ObjectPattern') {
    return textOf(source, param);
  }
  const isOptional = param !== pattern || Boolean(pattern.optional);
  const unnamed = isLast ? 'options' : 'selection';
  const name = pattern.type === 'Identifier' ? pattern.name : unnamed;
  return `${name}${isOptional ? '?' : ''}${textOf(source, pattern.typeAnnotation)}`;
}

function callOf(source: Source, { typeParameters, params, returnType }: Callable): string {
  const list = params
    .map((param, at) => paramOf(source, param, at === params.length - 1))
    .join(', ');
  return `${textOf(source, typeParameters)}(${list})${textOf(source, returnType)}`;
}

/** What follows the name of a member. Null for a member that has no name. */
function typeOf(source: Source, node: ESTree.ClassElement | ESTree.TSSignature): string | null {
  switch (node.type) {
    case 'MethodDefinition':
      return node.kind === 'get'
        ? textOf(source, node.value.returnType)
        : callOf(source, node.value);
    case 'TSMethodSignature':
      return callOf(source, node);
    case 'PropertyDefinition':
    case 'TSPropertySignature':
      return `${node.optional === true ? '?' : ''}${textOf(source, node.typeAnnotation).replace(/ \| undefined$/, '')}`;
    default:
      return null;
  }
}

function membersOf(
  source: Source,
  owner: string,
  nodes: readonly (ESTree.ClassElement | ESTree.TSSignature)[],
): Member[] {
  return nodes.flatMap((node) => {
    const type = typeOf(source, node);
    if (type === null || !('key' in node) || node.key.type !== 'Identifier') return [];

    const { name } = node.key;
    const comment = commentOf(source, node);
    const isHidden =
      'accessibility' in node && node.accessibility != null && node.accessibility !== 'public';
    if (
      isHidden ||
      name === 'constructor' ||
      comment.includes('@internal') ||
      CLIENT_ONLY.includes(`${owner}.${name}`)
    ) {
      return [];
    }

    const prefix = 'static' in node && node.static ? `${owner}.` : '';
    return [{ name, signature: prefix + name + type, comment }];
  });
}

function declarationsOf(source: Source, isExported = true): readonly Declaration[] {
  return source.statements.flatMap((statement): Declaration[] => {
    if ((statement.type === 'ExportNamedDeclaration') !== isExported) return [];
    const node = statement.type === 'ExportNamedDeclaration' ? statement.declaration : statement;
    if (node === null || !('id' in node) || node.id?.type !== 'Identifier') return [];

    const { name } = node.id;
    const common = {
      name,
      signature: name,
      comment: commentOf(source, statement),
      file: source.file,
      bases: [],
      members: [],
    };

    switch (node.type) {
      case 'ClassDeclaration': {
        const bases = node.superClass === null ? [] : [textOf(source, node.superClass)];
        return [
          { ...common, kind: 'class', bases, members: membersOf(source, name, node.body.body) },
        ];
      }
      case 'TSInterfaceDeclaration': {
        const bases = node.extends.map((base) => textOf(source, base));
        return [
          { ...common, kind: 'interface', bases, members: membersOf(source, name, node.body.body) },
        ];
      }
      case 'TSTypeAliasDeclaration':
        return [{ ...common, kind: 'type', signature: textOf(source, node.typeAnnotation) }];
      case 'FunctionDeclaration':
        return [{ ...common, kind: 'function', signature: name + callOf(source, node) }];
      default:
        return [];
    }
  });
}

const SOURCES = globSync(FILES, { cwd: ROOT }).toSorted().map(parse);
const DECLARATIONS = Map.groupBy(
  SOURCES.flatMap((source) => declarationsOf(source)),
  ({ name }) => name,
);
const UNEXPORTED = Map.groupBy(
  SOURCES.flatMap((source) => declarationsOf(source, false)),
  ({ name }) => name,
);

export function findDeclaration(name: string): Declaration | undefined {
  const [found, other] = DECLARATIONS.get(name) ?? UNEXPORTED.get(name) ?? [];
  if (other !== undefined) {
    throw new Error(`Both ${found?.file} and ${other.file} declare ${name}. Rename one of them.`);
  }
  return found;
}

function reexportsOf(source: Source): readonly string[] {
  return source.statements.flatMap((statement) =>
    statement.type === 'ExportNamedDeclaration'
      ? statement.specifiers.map(({ exported }) => textOf(source, exported))
      : [],
  );
}

/** The names that an entry point exports from other files, including those outside of FILES. */
export const listReexports = (entry: string): readonly string[] => reexportsOf(parse(entry));

/** What an entry point declares comes first, and then what it exports from other files. */
export function listExports(entry: string): readonly Declaration[] {
  const source = parse(entry);
  const others = reexportsOf(source).flatMap((name) => findDeclaration(name) ?? []);
  return [...declarationsOf(source), ...others].map(resolveAlias);
}

/** An alias such as `World = WorldOf<RaftKvClient>` gets the members of its interface. */
function resolveAlias(declaration: Declaration): Declaration {
  const [, generic = ''] = /^(\w+)<\w+>$/.exec(declaration.signature) ?? [];
  const target = findDeclaration(generic);
  return target?.kind === 'interface' ? { ...target, name: declaration.name } : declaration;
}

/**
 * The members of a class after those that it inherits. An override without a comment keeps the
 * inherited one.
 */
export function listClassMembers({ bases: [base = ''], members }: Declaration): readonly Member[] {
  const parent = findDeclaration(base);
  const all = new Map(
    (parent === undefined ? [] : listClassMembers(parent)).map((member) => [member.name, member]),
  );
  for (const member of members) {
    all.set(member.name, {
      ...member,
      comment: member.comment || (all.get(member.name)?.comment ?? ''),
    });
  }
  return [...all.values()];
}

export const isError = ({ kind, name }: Declaration): boolean =>
  kind === 'class' && name.endsWith('Error');

export const hasCalls = (declaration: Declaration): boolean =>
  ['TestCluster', 'World'].includes(declaration.name) ||
  (declaration.kind === 'class' && !isError(declaration));

/** Whether programs pass an interface to the library, as opposed to receiving it. */
export const isInput = ({ kind, name }: Declaration): boolean =>
  kind === 'interface' && /(?:Options|Query|Condition|Request|^HistoryPage)$/.test(name);
