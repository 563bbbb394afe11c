/** Generates the reference part of docs/reference/protocol.md from the method and error tables, so that it is always up to date. */
import { type ErrorKind, RPC_ERRORS } from '../../src/base/errors.ts';
import { RPC_METHODS, type RpcMethodCallerRole, type RpcMethodName } from '../../src/store/wire/methods.ts';
import { COMMON_RPC_ERRORS, zodToJsonSchema } from '../../src/store/wire/openrpc.ts';

type Schema = Readonly<Record<string, unknown>>;

const SECTIONS: readonly (readonly [role: RpcMethodCallerRole, title: string, intro: string])[] = [
  ['client', 'Methods for clients', 'These methods accept the client token or the admin token.'],
  ['admin', 'Methods for admins', 'These methods need the admin token. Other callers get FORBIDDEN.'],
  ['server', 'Notifications from a node', 'A node sends these after `node.subscribe` and `kv.watch`.'],
  [
    'peer',
    'Messages between nodes',
    'Each node connects to every other node with the peer token, and sends these notifications. An invalid message closes the connection.',
  ],
];

/** Generates the reference part of docs/reference/protocol.md: Markdown from the first generated heading to the end. */
export function renderProtocolMarkdown(): string {
  const sections = SECTIONS.map(([role, title, intro]) => {
    const names = Object.keys(RPC_METHODS).filter((name) => RPC_METHODS[name as RpcMethodName].role === role) as RpcMethodName[];
    const common = commonRows(names);
    const described = [`| ${COMMON} | | |`, '|---|---|---|', ...common].join('\n');
    const methods = names.map((name) => methodMarkdown(name, common));
    return [`## ${title}\n${intro}`, ...(common.size > 0 ? [described] : []), ...methods].join('\n\n');
  });
  return `${[...sections, errorsMarkdown()].join('\n\n')}\n`;
}

const COMMON = 'Fields of several methods';
/** A field that this many methods of a section share is described once, in a common table. */
const SEVERAL = 2;

function commonRows(names: readonly RpcMethodName[]): ReadonlySet<string> {
  const counts = new Map<string, number>();
  for (const name of names) {
    const { params, result } = RPC_METHODS[name];
    const schemas = [zodToJsonSchema(params, 'input'), ...(result === null ? [] : [zodToJsonSchema(result, 'output')])];
    for (const row of new Set(schemas.flatMap(optionsOf).flatMap(rowsOf))) counts.set(row, (counts.get(row) ?? 0) + 1);
  }
  return new Set([...counts].filter(([, count]) => count >= SEVERAL).map(([row]) => row));
}

interface Group {
  readonly title: string;
  readonly rows: readonly string[];
}

/** Fields in `common` are only named, since they are described once per section. */
function methodMarkdown(name: RpcMethodName, common: ReadonlySet<string>): string {
  const { params, result, summary, errors } = RPC_METHODS[name];
  const groups = [
    ...groupsOf('Parameters', zodToJsonSchema(params, 'input')),
    ...(result === null ? [] : groupsOf('Result', zodToJsonSchema(result, 'output'))),
  ];
  const isShort = ({ rows }: Group): boolean => rows.every((row) => common.has(row));
  const sentences = groups.filter(isShort).map(({ title, rows }) => `${title}: ${rows.length === 0 ? 'none' : namesOf(rows)}.`);
  if (errors.length > 0) sentences.push(`Errors: ${errors.join(', ')}.`);
  const text = `### \`${name}\`\n${[summary, ...sentences].join(' ')}`;
  const lines = groups
    .filter((group) => !isShort(group))
    .flatMap(({ title, rows }, position) => {
      const shared = rows.filter((row) => common.has(row));
      const head = position === 0 ? [`| ${title} | | |`, '|---|---|---|'] : [`| **${title}** | | |`];
      return [...head, ...rows.filter((row) => !common.has(row)), ...(shared.length === 0 ? [] : [`| ${namesOf(shared)} | | |`])];
    });
  return lines.length === 0 ? text : `${text}\n\n${lines.join('\n')}`;
}

function groupsOf(title: string, schema: Schema): readonly Group[] {
  const options = optionsOf(schema);
  return options.map((option) => ({ title: options.length > 1 ? `${title}, one of` : title, rows: rowsOf(option) }));
}

const namesOf = (rows: readonly string[]): string => rows.map((row) => row.slice(2, row.indexOf(' | '))).join(', ');

function optionsOf(schema: Schema): readonly Schema[] {
  const union = schema['oneOf'] ?? schema['anyOf'];
  return Array.isArray(union) ? union.flatMap((option) => optionsOf(option as Schema)) : [schema];
}

function rowsOf(schema: Schema): readonly string[] {
  const required = new Set(schema['required'] as readonly string[] | undefined);
  return Object.entries((schema['properties'] ?? {}) as Readonly<Record<string, Schema>>).map(([name, member]) => {
    const remarks = [member['description'], defaultRemark(member)].filter((text) => text !== undefined);
    return `| \`${name}\`${required.has(name) ? '' : '?'} | ${typeText(member)} | ${cell(remarks.join(' '))} |`;
  });
}

function defaultRemark(schema: Schema): string | undefined {
  return schema['default'] === undefined ? undefined : `Default \`${JSON.stringify(schema['default'])}\`.`;
}

/** Describes the type of a field briefly for the protocol reference; the OpenRPC document contains the complete schema. */
function typeText(schema: Schema): string {
  const { type, enum: choices, anyOf, oneOf, items, prefixItems, properties } = schema;
  if ('const' in schema) return `\`${JSON.stringify(schema['const'])}\``;
  if (Array.isArray(choices)) return choices.map((choice) => `\`${JSON.stringify(choice)}\``).join(', ');
  const union = anyOf ?? oneOf;
  if (Array.isArray(union)) return [...new Set(union.map((option) => typeText(option as Schema)))].join(' or ');
  if (Array.isArray(prefixItems)) return `[${prefixItems.map((item) => typeText(item as Schema)).join(', ')}]`;
  if (type === 'array') return `array of ${typeText((items ?? {}) as Schema)}`;
  if (type === 'object') return objectText((properties ?? {}) as Readonly<Record<string, Schema>>);
  return `${Array.isArray(type) ? type.join(' or ') : String(type ?? 'any')}${boundsText(schema)}`;
}

function objectText(properties: Readonly<Record<string, Schema>>): string {
  const names = Object.keys(properties);
  return names.length === 0 ? 'object' : `{${names.map((name) => `\`${name}\``).join(', ')}}`;
}

/** The limits of safe integers are left out, since they always apply. */
function boundsText({ minimum, maximum }: Schema): string {
  const least = typeof minimum === 'number' && minimum > Number.MIN_SAFE_INTEGER ? minimum : null;
  const most = typeof maximum === 'number' && maximum < Number.MAX_SAFE_INTEGER ? maximum : null;
  if (least !== null && most !== null) return ` ${least} to ${most}`;
  if (least !== null) return ` ≥ ${least}`;
  return most === null ? '' : ` ≤ ${most}`;
}

function cell(text: string): string {
  return text.replaceAll('|', '\\|');
}

function errorsMarkdown(): string {
  const rows = Object.entries(RPC_ERRORS).map(([kind, { code, outcome, message }]) => {
    const common = COMMON_RPC_ERRORS.includes(kind as ErrorKind) ? 'any call' : '';
    return `| ${code} | ${kind} | ${outcome} | ${cell(message)} | ${common} |`;
  });
  return [
    '## Errors\nThe `data` of every error has `kind` and `outcome`. Some errors add `leader`, `url`, `retryAfterMs` or `detail`.',
    ['| code | kind | outcome | meaning | |', '|---|---|---|---|---|', ...rows].join('\n'),
  ].join('\n\n');
}
