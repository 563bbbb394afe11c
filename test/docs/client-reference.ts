/**
 * The generated part of docs/reference/client-api.md. Its sentences are the comments of the source.
 */
import {
  CLIENT_ENTRY,
  type Declaration,
  findDeclaration,
  hasCalls,
  isError,
  isInput,
  listClassMembers,
  listExports,
  type Member,
  TESTING_ENTRY,
} from './declarations.ts';
import { code, table } from './markdown.ts';

const resultOf = (method: string): string =>
  `The result of [${code(method)}](protocol.md#methods-for-clients).`;
const NOTIFICATIONS = 'protocol.md#notifications-from-a-node';

/** The types whose declarations are too long for this page, or say nothing without the source. */
const DESCRIBED: Readonly<Record<string, string>> = {
  AdminRpcMethodResults:
    'The result of each [method for admins](protocol.md#methods-for-admins), by its name.',
  AsyncDisposable: 'An object that `await using` closes.',
  ErrorKind:
    "The name of one of [the protocol's errors](protocol.md#errors), such as `'NO_QUORUM'`.",
  ListedMember: 'One member in the result of [`cluster.members`](protocol.md#methods-for-clients).',
  LogRow: 'One of the `rows` of [`node.log`](protocol.md#methods-for-clients).',
  MemberStatus: resultOf('node.status'),
  NodeDialer: 'A function that opens a connection to one node.',
  NodeEvent: `The parameters of [\`node.event\`](${NOTIFICATIONS}).`,
  NodeEventTopic: 'The `topic` of a `NodeEvent`.',
  NodeId: "A string that names a node, such as `'n1'`.",
  PrefixUsageAnswer: resultOf('kv.usage'),
  TraceRecord: `One of the \`records\` of [\`trace.records\`](${NOTIFICATIONS}).`,
  WallClockTime: 'A number of milliseconds since 1970.',
  ...Object.fromEntries(['LogIndex', 'Revision', 'Term'].map((name) => [name, 'A whole number.'])),
};
const TYPE_PARAMETERS = ['Client', 'Operand', 'Result', 'Value'];
const BUILT_IN = [
  'AsyncGenerator',
  'AsyncIterable',
  'Omit',
  'Parameters',
  'Partial',
  'Pick',
  'Readonly',
  'Record',
];

function memberTable(head: readonly string[], members: readonly Member[]): string {
  const rows = members.map(({ signature, comment }) => {
    if (comment === '') {
      throw new Error(
        `"${signature}" is public, and needs a comment for the reference of the client.`,
      );
    }
    return [code(signature), comment];
  });
  return table(head, rows);
}

const callSection = (declaration: Declaration): readonly string[] => [
  `### ${declaration.name}`,
  memberTable(['member', 'meaning'], listClassMembers(declaration)),
];

const optionSection = ({ name, comment, bases, members }: Declaration): readonly string[] => [
  `### ${name}`,
  [comment, ...bases.map((base) => `It also has the fields of ${code(base)}.`)].join(' ').trim(),
  memberTable(['field', 'meaning'], members),
];

function typeRow({ kind, name, signature, bases, members }: Declaration): readonly string[] {
  if (DESCRIBED[name] !== undefined) return [code(name), DESCRIBED[name]];
  if (kind === 'type') return [code(name), code(signature)];
  return [
    code(name),
    code([...bases, `{ ${members.map((member) => member.signature).join('; ')} }`].join(' & ')),
  ];
}

function librarySections(title: string, entry: string): readonly string[] {
  const all = listExports(entry);
  const functions = all.filter(({ kind }) => kind === 'function');
  const errors = all.filter(isError);
  const types = all.filter(
    (each) => ['interface', 'type'].includes(each.kind) && !isInput(each) && !hasCalls(each),
  );

  return [
    `## Calls of ${title}`,
    ...all.filter(hasCalls).flatMap(callSection),
    `### Functions${errors.length === 0 ? '' : ' and errors'}`,
    memberTable(['name', 'meaning'], [...functions, ...errors]),
    `## Options of ${title}`,
    ...all.filter(isInput).flatMap(optionSection),
    `## Other types of ${title}`,
    table(['type', 'definition'], types.map(typeRow)),
  ];
}

const typeNamesIn = (text: string): readonly string[] =>
  (text.match(/`[^`]+`/g) ?? []).flatMap((span) => span.match(/\b[A-Z][a-z]\w+/g) ?? []);

/**
 * A row for each type that the text names without defining it, and for those that these rows name
 * in turn.
 */
function referencedTypeRows(text: string): readonly (readonly string[])[] {
  const known = [
    ...[CLIENT_ENTRY, TESTING_ENTRY].flatMap(listExports).map(({ name }) => name),
    ...TYPE_PARAMETERS,
    ...BUILT_IN,
  ];

  const names = new Set(typeNamesIn(text));
  const rows: (readonly string[])[] = [];
  for (const name of names) {
    if (known.includes(name) || name in globalThis) continue;
    const declaration = findDeclaration(name);
    const definition = declaration === undefined ? DESCRIBED[name] : typeRow(declaration)[1];
    if (definition === undefined) {
      throw new Error(`The reference of the client names the type ${name}. Add it to DESCRIBED.`);
    }
    rows.push([code(name), definition]);
    for (const other of typeNamesIn(definition)) names.add(other);
  }

  return rows.toSorted();
}

export function clientSections(): string {
  const sections = [
    ...librarySections('the client', CLIENT_ENTRY),
    ...librarySections('the test library', TESTING_ENTRY),
  ];
  return [
    ...sections.filter((part) => part !== ''),
    '## Types that these refer to',
    `These names are type parameters: ${TYPE_PARAMETERS.map(code).join(', ')}. The method \`rpc.discover\` of [the protocol](protocol.md) returns all fields of its results.`,
    table(['type', 'definition'], referencedTypeRows(sections.join('\n'))),
  ].join('\n\n');
}
