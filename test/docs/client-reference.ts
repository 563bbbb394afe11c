/** The generated part of docs/reference/client-api.md. Its sentences are the comments of the source. */
import {
  CLIENT_ENTRY,
  type Declaration,
  hasCalls,
  isError,
  isInput,
  listClassMembers,
  listExports,
  type Member,
  TESTING_ENTRY,
} from './declarations.ts';
import { code, table } from './markdown.ts';

function memberTable(head: readonly string[], members: readonly Member[]): string {
  const rows = members.map(({ signature, comment }) => {
    if (comment === '') throw new Error(`"${signature}" is public, and needs a comment for the reference of the client.`);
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
  if (kind === 'type') return [code(name), code(signature)];
  return [code(name), code([...bases, `{ ${members.map((member) => member.signature).join('; ')} }`].join(' & '))];
}

function librarySections(title: string, entry: string): readonly string[] {
  const all = listExports(entry);
  const functions = all.filter(({ kind }) => kind === 'function');
  const errors = all.filter(isError);
  const types = all.filter((each) => ['interface', 'type'].includes(each.kind) && !isInput(each) && !hasCalls(each));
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

export const clientSections = (): string =>
  [...librarySections('the client', CLIENT_ENTRY), ...librarySections('the test library', TESTING_ENTRY)]
    .filter((part) => part !== '')
    .join('\n\n');
