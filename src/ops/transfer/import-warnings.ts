/**
 * The warnings of an import. They change neither its keys nor its exit code, and --json lists them
 * too.
 */
import { escapeForTerminal } from '../../base/safe.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { excerpt } from './formats/items.ts';
import type { Tally } from './tally.ts';

type Invocation = CliCommandInvocation<'import'>;

/** Consul puts a slash after a prefix, so users expect one wherever the keys are paths. */
export function warnOfMissingSlash(
  { flags: { prefix, flatten, fullKeys } }: Invocation,
  { firstKey }: Tally,
): readonly string[] {
  if (prefix === null || fullKeys || firstKey === null) return [];
  const hasPaths = flatten || prefix.includes('/');
  const isSeparated =
    !/[\p{L}\p{N}]$/u.test(prefix) || /^[/:.]/.test(firstKey.slice(prefix.length));
  if (!hasPaths || isSeparated) return [];
  return [
    `the prefix does not end with a slash, which gives keys such as ${excerpt(firstKey)}; for a folder, write --prefix ${excerpt(`${prefix}/`)}`,
  ];
}

export function printWarnings({ io }: Invocation, warnings: readonly string[]): void {
  for (const warning of warnings) io.err.write(`warning: ${escapeForTerminal(warning)}\n`);
}
