/**
 * Lists all errors of a node's configuration file (node.json), each with its position and the
 * correction.
 */
import type { z } from 'zod';
import type { NodeConfig } from './config.ts';

const LOOPBACK: readonly string[] = ['127.0.0.1', '::1', 'localhost'];

export function describeNodeConfigErrors(
  value: unknown,
  checked: z.ZodSafeParseResult<NodeConfig>,
): readonly string[] {
  if (!checked.success) {
    return checked.error.issues.map(({ message, path }) => {
      const isMissing = path.length > 0 && valueAt(value, path) === undefined;
      return `${path.join('.') || 'the file'}: ${isMissing ? 'is missing' : message}`;
    });
  }

  const { id, listen, members, tls, etcdApi } = checked.data;
  const ids = members.map((member) => member.id);
  const repeated = ids.filter((each, position) => ids.indexOf(each) !== position);
  return [
    ...(ids.includes(id) ? [] : [`members: does not list this node, "${id}"; add it with its url`]),
    ...(repeated.length === 0
      ? []
      : [`members: ${[...new Set(repeated)].join(', ')} is listed twice`]),
    ...(tls !== undefined || LOOPBACK.includes(listen.host)
      ? []
      : [`tls: is required to listen on ${listen.host}; raftkv-tui init creates certificates`]),
    ...(etcdApi?.port === listen.port ? ['etcdApi.port: must differ from listen.port'] : []),
    ...(etcdApi?.noLogin === true && !LOOPBACK.includes(listen.host)
      ? [
          `etcdApi.noLogin: is not allowed on ${listen.host}; create a client certificate with raftkv-tui certificate`,
        ]
      : []),
  ];
}

function valueAt(value: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce<unknown>(
    (at, name) => (typeof at === 'object' && at !== null ? Reflect.get(at, name) : undefined),
    value,
  );
}
