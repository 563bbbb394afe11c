/**
 * The document that rpc.discover answers with, as the tools of OpenRPC 1.3 read it: JSON Schema
 * draft 7.
 */
import { Ajv } from 'ajv';
import { describe, expect, it } from 'vitest';
import { getOpenRpcDocument } from '../../../src/protocol/calls/openrpc.ts';

interface Descriptor {
  readonly name: string;
  readonly schema: object;
}
interface Method {
  readonly name: string;
  readonly params: readonly Descriptor[];
  readonly result?: Descriptor;
}

describe('the OpenRPC document', () => {
  const document = JSON.parse(JSON.stringify(getOpenRpcDocument())) as {
    readonly methods: readonly Method[];
  };
  const schemas = document.methods.flatMap(({ name, params, result }) =>
    [...params, ...(result === undefined ? [] : [result])].map(
      (each) => [`${name} ${each.name}`, each.schema] as const,
    ),
  );

  it('has schemas for every method', () => {
    expect(document.methods.length).toBeGreaterThan(20);
    expect(schemas.length).toBeGreaterThan(100);
  });

  // Strict: a word of a later draft, such as prefixItems, is not known and fails.
  const ajv = new Ajv({
    strictSchema: true,
    strictTypes: false,
    strictTuples: false,
    validateFormats: false,
    code: { optimize: false },
  });

  it.each(schemas)('describes %s in draft 7', (_, schema) => {
    expect(ajv.validateSchema(schema)).toBe(true);
    expect(() => ajv.compile(schema)).not.toThrow();
  });
});
