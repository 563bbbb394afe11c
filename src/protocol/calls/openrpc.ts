/**
 * Builds the OpenRPC document (specification 1.3) of the RPC protocol from the same schemas that
 * validate its frames.
 */
import { z } from 'zod';
import { type ErrorKind, RPC_ERRORS } from '../../base/errors.ts';
import { RPC_METHODS, type RpcMethodSpec } from './methods.ts';

/**
 * Version of the RPC protocol, not of the program. It increases when something is added to the
 * protocol.
 */
const RPC_PROTOCOL_VERSION = '1.0.0';

export const COMMON_RPC_ERRORS: readonly ErrorKind[] = [
  'INVALID_PARAMS',
  'OVERLOADED',
  'SHUTTING_DOWN',
  'INTERNAL',
];

interface OpenRpcDocument {
  readonly openrpc: string;
  readonly info: object;
  readonly methods: readonly object[];
  readonly components: object;
  readonly [more: string]: unknown;
}

let made: OpenRpcDocument | null = null;

/** Built on first use, since few clients ask for it and building it would slow down every start. */
export function getOpenRpcDocument(): OpenRpcDocument {
  made ??= {
    openrpc: '1.3.2',
    info: {
      title: 'raftkv',
      version: RPC_PROTOCOL_VERSION,
      description:
        'A Raft-replicated key-value store: JSON-RPC 2.0, text frames over WebSocket, one bearer token per role.',
    },
    methods: Object.entries(RPC_METHODS).map(([name, spec]) => describeMethod(name, spec)),
    components: {
      errors: Object.fromEntries(
        Object.keys(RPC_ERRORS).map((kind) => [kind, describeError(kind as ErrorKind)]),
      ),
    },
  };

  return made;
}

/**
 * `input` is what a sender may send, `output` what a reader receives. OpenRPC 1.3 and its tools
 * need draft 7.
 */
export function zodToJsonSchema(
  schema: z.ZodType,
  io: 'input' | 'output',
  target: 'draft-7' | 'draft-2020-12' = 'draft-2020-12',
): Readonly<Record<string, unknown>> {
  const { $schema: _, ...described } = z.toJSONSchema(schema, {
    target,
    io,
    unrepresentable: 'any',
    reused: 'inline',
  });
  return described;
}

function describeMethod(
  name: string,
  { params, result, role, summary, errors }: RpcMethodSpec,
): object {
  const kinds = result === null ? [] : [...new Set([...errors, ...COMMON_RPC_ERRORS])];
  return {
    name,
    summary,
    tags: [{ name: role }],
    paramStructure: 'by-name',
    params: describeParams(zodToJsonSchema(params, 'input', 'draft-7')),
    ...(result === null
      ? {}
      : { result: { name: 'result', schema: zodToJsonSchema(result, 'output', 'draft-7') } }),
    errors: kinds.map((kind) => ({ $ref: `#/components/errors/${kind}` })),
  };
}

/**
 * One content descriptor per parameter. A union of objects has no common fields, so it becomes a
 * single one.
 */
function describeParams(schema: Readonly<Record<string, unknown>>): readonly object[] {
  const properties = schema['properties'];
  if (typeof properties !== 'object' || properties === null) {
    return [{ name: 'params', required: true, schema }];
  }
  const required = new Set(Array.isArray(schema['required']) ? schema['required'] : []);
  return Object.entries(properties).map(([name, member]) => ({
    name,
    required: required.has(name),
    schema: member,
  }));
}

function describeError(kind: ErrorKind): object {
  const { code, message, outcome } = RPC_ERRORS[kind];
  return { code, message, data: { kind, outcome } };
}
