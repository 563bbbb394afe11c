/** The commands that previews and results advise, written for the place where the user will type them. */

import { quoteForPosixShell, quoteWordIfNeeded } from '../../../../base/text/quote.ts';
import type { CallOptions } from '../../../../client/kv-client.ts';
import { cliCommandForCluster } from '../../../cluster/files/home.ts';
import type { CommandContext, CommandReview } from '../../command.ts';
import { inquiryOptions } from './batch.ts';
import { lastRevisionOf, type Outcome } from './executor.ts';
import { findRevertProblem } from './history-room.ts';
import { type Batch, sumOf } from './plan.ts';
import { type KeySelection, listChangedKeys } from './selection.ts';
import { NOT_IN_HISTORY } from './wording.ts';

/** For a plan that stopped: an error, a condition that did not hold, and an unknown outcome. */
export const EXIT_CODES = { failed: 1, conflict: 3, unknown: 4 } as const;

export type TypedFlags = Readonly<Record<string, readonly string[] | string | number | boolean | null>>;

/** A value that begins with a dash could be read as a flag. The shell's quotes prevent that, but a Unix shell removes them. */
const formatFlagValue = (flag: string, quoted: string): string => `--${flag}${/^'?-/.test(quoted) ? '=' : ' '}${quoted}`;

export function formatCommand(
  { clusterFlags }: CommandContext,
  name: string,
  keys: readonly string[],
  flags: TypedFlags,
): string {
  const quote = clusterFlags === undefined ? quoteWordIfNeeded : quoteForPosixShell;
  const given = Object.entries(flags).flatMap(([flag, values]) =>
    [values]
      .flat()
      .filter((value) => value !== null && value !== false)
      .map((value) => (value === true ? `--${flag}` : formatFlagValue(flag, quote(String(value))))),
  );
  if (clusterFlags === undefined) return [name, ...keys.map(quote), ...given].join(' ');
  const [words, options] = [keys.map(quote), [...given, ...clusterFlags.map(quote)]];
  const rest = keys.some((key) => key.startsWith('-')) ? [...options, '--', ...words] : [...words, ...options];
  return ['raftkv-tui', name, ...rest].join(' ');
}

export function formatRevert(context: CommandContext, scope: readonly KeySelection[], flags: TypedFlags): string {
  const namesOf = (isPrefix: boolean): string[] => scope.filter((each) => each.isPrefix === isPrefix).map(({ name }) => name);
  if (namesOf(true).includes('')) return formatCommand(context, 'revert', [], { all: true, ...flags });
  return formatCommand(context, 'revert', namesOf(false), { prefix: namesOf(true), ...flags });
}

export function commonPrefixOf([first = '', ...others]: readonly string[]): string {
  let prefix = '';
  for (const character of first) {
    if (!others.every((name) => name.startsWith(prefix + character))) break;
    prefix += character;
  }
  return prefix;
}

/** Warns if the changes could not be taken back, and offers to export `scope` first. Empty if they could. */
export async function warnOfLoss(
  context: CommandContext,
  changes: Batch,
  scope: readonly KeySelection[],
): Promise<CommandReview['details']> {
  const problem = await findRevertProblem(context.driver, changes);
  if (problem === null) return [];
  const [prefix, { dir }] = [commonPrefixOf(scope.map(({ name }) => name)), context.driver.status()];
  const line = `export keys.ndjson${prefix === '' ? '' : ` ${formatFlagValue('prefix', quoteForPosixShell(prefix))}`}`;
  if (context.clusterFlags !== undefined) return [problem, `To keep a copy, first run: ${formatCommand(context, line, [], {})}`];
  if (dir !== null) return [problem, `To keep a copy, first run: ${cliCommandForCluster(dir, line)}`];
  return [problem, `To keep a copy, first run this with the flags that select the cluster: raftkv-tui ${line}`];
}

/** Tells a person how to take the change back, after checking that this works. `scope` contains all keys that it wrote. */
export async function adviseRevert(
  context: CommandContext,
  outcome: Outcome,
  scope: readonly KeySelection[],
  options: CallOptions,
): Promise<readonly string[]> {
  const applied = outcome.applied.filter(({ keyCount }) => keyCount > 0);
  if (!context.isInteractive || outcome.isInHistory === null) return [];
  if (!outcome.isInHistory) return [NOT_IN_HISTORY];
  const problem = await findRevertProblem(
    context.driver,
    applied.flatMap(({ batch }) => batch),
  );
  if (problem !== null) return [problem];
  const [to, until] = [(applied[0]?.revision ?? 0) - 1, lastRevisionOf(outcome)];
  const hasOnlyOwnWrites = async (): Promise<boolean> => {
    const changed = await listChangedKeys(context.driver.kv, scope, [to, until], inquiryOptions(options));
    const own = new Map(applied.flatMap(({ keys, revision }) => keys.map(({ key, exists }) => [key, exists ? revision : 0])));
    const count = own.size || sumOf(applied, ({ keyCount }) => keyCount);
    return changed.size === count && [...changed].every(([key, revision]) => revision === (own.size === 0 ? 0 : own.get(key)));
  };
  if (until - to === applied.length || (await hasOnlyOwnWrites().catch(() => false)))
    return [`To take it back: ${formatRevert(context, scope, { to, until })}`];
  if (context.journal !== undefined) return ['To take it back: revert'];
  const dryRun = formatRevert(context, scope, { to, until, 'dry-run': true });
  return [`A revert would include what other clients wrote meanwhile. To see it: ${dryRun}`];
}
