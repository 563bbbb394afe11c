/**
 * Derives legal values at the edges of a zod schema. It knows no method: each field's own schema
 * selects among candidates.
 */
import { z } from 'zod';
import { LIMITS } from '../../src/base/limits.ts';
import type { RandomSource } from '../../src/base/random.ts';
import { zodToJsonSchema } from '../../src/protocol/calls/openrpc.ts';

type Schema = z.core.$ZodType;

const NUMBERS = [0, 1, 2 ** 32, 2 ** 48 - 1, 2 ** 48];
/** The least and the most bytes in JSON, and the last character. */
const CHARACTERS = ['x', '\0', '\u{10ffff}'];
const NODE_ID_BYTES = 32;
const SIZES = [LIMITS.valueBytes, LIMITS.rangeBoundBytes, LIMITS.keyBytes, NODE_ID_BYTES];
const ATTEMPTS = 500;

const accepts = (schema: Schema, value: unknown): boolean => z.safeParse(schema, value).success;
/**
 * Remembers the result for each schema, since zod is slow to reject a value and to check a large
 * one.
 */
function perSchema<T>(compute: (schema: Schema) => T): (schema: Schema) => T {
  const results = new WeakMap<Schema, T>();
  return (schema) => {
    if (!results.has(schema)) results.set(schema, compute(schema));
    return results.get(schema) as T;
  };
}
const isOptional = perSchema((schema) => accepts(schema, undefined));
const acceptsKey = perSchema((schema) => accepts(schema, 'key0'));
const candidates = perSchema(listCandidates);
const legalCandidates = perSchema((schema) =>
  [...new Set(candidates(schema))].filter((value) => accepts(schema, value)),
);
const isWrapper = (schema: Schema) =>
  schema instanceof z.ZodOptional ||
  schema instanceof z.ZodDefault ||
  schema instanceof z.ZodNullable ||
  schema instanceof z.ZodReadonly;

export class EdgeValues {
  readonly #random: RandomSource;
  readonly #usual: Readonly<Record<string, () => unknown>>;

  /** `usual`: values for fields by name, such as the id of a session that exists. */
  constructor(random: RandomSource, usual: Readonly<Record<string, () => unknown>>) {
    this.#random = random;
    this.#usual = usual;
  }

  /**
   * Each edge of each field at least once, beside random other fields. Now and then a second field
   * is at an edge too.
   */
  of(schema: Schema): unknown[] {
    if (isWrapper(schema)) {
      return [...this.of(schema.unwrap()), ...(accepts(schema, null) ? [null] : [])];
    }
    if (schema instanceof z.ZodUnion) return schema.options.flatMap((option) => this.of(option));
    if (schema instanceof z.ZodObject) return this.#objects(schema);
    if (schema instanceof z.ZodURL) {
      // Nodes dial a url, so only its path varies.
      const url = String(this.#usual['url']?.());
      return [
        url,
        ...['x', '€', '"'].map((character) => `${url}/`.padEnd(schema.maxLength ?? 0, character)),
      ];
    }
    if (schema instanceof z.ZodArray) {
      const length = Number(zodToJsonSchema(schema, 'input')['maxItems']);
      const items = this.of(schema.element);
      const small = items.filter(
        (item) => JSON.stringify(item).length < LIMITS.recordBytes / length,
      );
      const full = [() => this.#pick(small), () => this.#ordinary(schema.element)].map((make) =>
        Array.from({ length }, make),
      );
      return [[], ...items.map((item) => [item]), ...full].filter((list) => accepts(schema, list));
    }

    return [...legalCandidates(schema)];
  }

  #objects(schema: z.ZodObject): unknown[] {
    const fields = Object.entries(schema.shape).map(([name, field]) =>
      this.of(field).map((value) => ({ [name]: value })),
    );
    if (fields.length === 0) return [{}];
    return fields.flat().flatMap((edge) => {
      const pair =
        this.#random.next() < 0.25
          ? this.#complete(schema, { ...this.#pick(this.#pick(fields)), ...edge })
          : [];
      return [...this.#complete(schema, edge), ...pair];
    });
  }

  /** Returns one object with the given fields, or none if the rules between fields allow none. */
  #complete(schema: z.ZodObject, given: object): object[] {
    const isLarge = Object.values(given).some(
      (value) => typeof value === 'string' && value.length > 4_096,
    );

    for (let attempt = 0; attempt < (isLarge ? ATTEMPTS / 10 : ATTEMPTS); attempt += 1) {
      const fields = Object.entries(schema.shape).filter(
        ([, field]) => !isOptional(field) || this.#random.next() < 0.5,
      );
      const value = {
        ...Object.fromEntries(fields.map(([name, field]) => [name, this.#ordinary(field, name)])),
        ...given,
      };
      if (accepts(schema, value)) return [value];
    }

    return [];
  }

  #ordinary(schema: Schema, name = ''): unknown {
    if (isWrapper(schema)) return this.#ordinary(schema.unwrap(), name);
    if (schema instanceof z.ZodUnion) return this.#ordinary(this.#pick(schema.options));
    if (schema instanceof z.ZodObject) return this.#complete(schema, {})[0];
    if (schema instanceof z.ZodArray) return [this.#ordinary(schema.element, name)];
    const usual = this.#usual[name];
    if (usual !== undefined) return usual();
    if (schema instanceof z.ZodNumber) return schema.minValue;
    return acceptsKey(schema) ? `key${this.#random.integer(0, 4)}` : this.#pick(candidates(schema));
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.integer(0, items.length)] as T;
  }
}

function listCandidates(schema: Schema): readonly unknown[] {
  if (schema instanceof z.ZodBoolean) return [false, true];
  if (schema instanceof z.ZodEnum) return schema.options;
  if (schema instanceof z.ZodLiteral) return [...schema.values];
  if (schema instanceof z.ZodNumber) return [schema.minValue, ...NUMBERS, schema.maxValue];
  if (schema instanceof z.ZodTuple) {
    const lists = schema.def.items.reduce<unknown[][]>(
      (heads, item) => heads.flatMap((head) => candidates(item).map((value) => [...head, value])),
      [[]],
    );
    return lists.filter((list) => accepts(schema, list));
  }
  if (schema instanceof z.ZodBase64) {
    return [
      '',
      '/w==',
      ...[0, 0xff].map((byte) => Buffer.alloc(LIMITS.valueBytes, byte).toString('base64')),
    ];
  }
  if (!(schema instanceof z.ZodString)) {
    throw new Error(`Add the edges of ${schema.constructor.name}.`);
  }

  const size = schema.maxLength ?? SIZES.find((bytes) => accepts(schema, 'x'.repeat(bytes))) ?? 0;
  if (accepts(schema, 'x'.repeat(size + 1))) {
    throw new Error('A text has a limit that SIZES does not list.');
  }

  return [
    '',
    '\0',
    ...CHARACTERS.map((character) => character.repeat(size / Buffer.byteLength(character))),
  ];
}
