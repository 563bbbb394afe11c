/** Lists the fields of a schema, with their types and fixed values. */
import type { z } from 'zod';
import { zodToJsonSchema } from '../../src/protocol/calls/openrpc.ts';
import type { Entry } from './interface.ts';

type Schema = z.core.JSONSchema.JSONSchema;
/** Callers send an `input`, and receive an `output`. */
type Direction = 'input' | 'output';

const isSchema = (value: unknown): value is Schema => typeof value === 'object' && value !== null;

export function listFields(name: string, schema: z.ZodType, direction: Direction): Entry[] {
  return [{ name }, ...describe(name, zodToJsonSchema(schema, direction), direction)];
}

function describe(path: string, schema: Schema, direction: Direction): Entry[] {
  const options = optionsOf(schema);
  const objects = options.filter(({ properties }) => properties !== undefined);
  const variants = Map.groupBy(objects, (object) => variantPath(path, object));

  return [
    ...options.flatMap((option) => describeValue(path, option, direction)),
    ...[...variants].flatMap(([name, same]) => [
      { name },
      ...describeFields(name, same, direction),
    ]),
  ];
}

function optionsOf(schema: Schema): readonly Schema[] {
  return (schema.oneOf ?? schema.anyOf)?.flatMap(optionsOf) ?? [schema];
}

/** An option of a union is named after its tag, such as `rule{kind="drop"}`. */
function variantPath(path: string, { properties = {}, required = [] }: Schema): string {
  for (const key of required) {
    const field = properties[key];
    if (isSchema(field) && typeof field.const === 'string') return `${path}{${key}=${field.const}}`;
  }
  return path;
}

function describeValue(path: string, schema: Schema, direction: Direction): Entry[] {
  const values = schema.const === undefined ? schema.enum : [schema.const];
  if (values !== undefined) {
    return values.map((value) => ({ name: `${path} = ${JSON.stringify(value)}` }));
  }

  const types = [schema.type ?? []].flat().filter((type) => type !== 'object');
  const parts = [
    ...(schema.prefixItems ?? []).map((item, at) => [`${path}[${at}]`, item] as const),
    [`${path}[]`, schema.items] as const,
    [`${path}.*`, schema.additionalProperties] as const,
  ];
  return [
    ...types.map((type) => ({ name: `${path}: ${type}` })),
    ...parts.flatMap(([name, part]) => (isSchema(part) ? describe(name, part, direction) : [])),
  ];
}

/** `objects` are options that no tag tells apart, so a field is required if all require it. */
function describeFields(path: string, objects: readonly Schema[], direction: Direction): Entry[] {
  const fields = objects.flatMap(({ properties = {} }) => Object.entries(properties));

  return fields.flatMap(([key, field]) => {
    const name = `${path}.${key}`;
    const isRequired = objects.every(({ required = [] }) => required.includes(key));
    const details = isSchema(field) ? describe(name, field, direction) : [];

    if (!isRequired) return [{ name }, ...details];
    if (direction === 'input') return [{ name, requiredBy: path }, ...details];
    return [{ name, isAlwaysPresent: true }, ...details];
  });
}
