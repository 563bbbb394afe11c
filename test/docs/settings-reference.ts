/** The generated part of docs/reference/node-json.md. */
import { z } from 'zod';
import { NodeConfig } from '../../src/store/node/config/config.ts';
import { code, table } from './markdown.ts';

type Schema = z.core.JSONSchema.JSONSchema;

const schemaOf = (value: unknown): Schema =>
  typeof value === 'object' && value !== null ? (value as Schema) : {};

function bounds(min: number | undefined, max: number | undefined, unit = ''): string {
  const [from, to] = [min, max].map((bound) => bound?.toLocaleString('en'));
  if (max === undefined || max === Number.MAX_SAFE_INTEGER) {
    return from === undefined ? '' : `, at least ${from}${unit}`;
  }
  return from === undefined ? `, at most ${to}${unit}` : `, ${from} to ${to}${unit}`;
}

function typeOf(schema: Schema): string {
  if (schema.enum !== undefined) {
    return schema.enum.map((value) => code(JSON.stringify(value))).join(', ');
  }
  if (schema.anyOf !== undefined) return schema.anyOf.map(typeOf).join(' or ');
  if (schema.format === 'uri') return 'URL';
  if (schema.pattern !== undefined) return `string, ${code(schema.pattern)}`;
  if (schema.type === 'array') return `array${bounds(schema.minItems, schema.maxItems, ' items')}`;
  if (schema.type === 'string') {
    return `string${bounds(schema.minLength, schema.maxLength, ' characters')}`;
  }
  return [schema.type].flat().join(' or ') + bounds(schema.minimum, schema.maximum);
}

function rowsOf({ properties = {}, required = [] }: Schema, prefix: string): string[][] {
  return Object.entries(properties).flatMap(([key, value]) => {
    const schema = schemaOf(value);
    const name = prefix + key;
    if (schema.description === undefined) {
      throw new Error(`${name} of node.json needs a .describe() in store/node/config/config.ts`);
    }
    return [
      [code(name), typeOf(schema), required.includes(key) ? 'yes' : 'no', schema.description],
      ...rowsOf(schema, `${name}.`),
      ...rowsOf(schemaOf(schema.items), `${name}[].`),
    ];
  });
}

export const settingsTable = (): string =>
  table(
    ['setting', 'type', 'required', 'meaning'],
    rowsOf(z.toJSONSchema(NodeConfig, { io: 'input' }), ''),
  );
