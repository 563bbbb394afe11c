/** Advises how to take a change of keys back, or how to keep a copy first. */

import type { TypedFlags } from '../../../base/text/advised-line.ts';
import type { CallOptions } from '../../../client/kv-client.ts';
import { type AdviceTarget, formatCommand, namingCluster } from '../../advised-command.ts';
import type { CommandContext, CommandReview } from '../../command.ts';
import { inquiryOptions } from './batch.ts';
import { lastRevisionOf, type Outcome } from './executor.ts';
import { findRevertProblem } from './history-room.ts';
import { type Batch, sumOf } from './plan.ts';
import { type KeySelection, listChangedKeys } from './selection.ts';
import { NOT_IN_HISTORY } from './wording.ts';

/** For a plan that stopped: an error, a condition that did not hold, and an unknown outcome. */
export const EXIT_CODES = { failed: 1, conflict: 3, unknown: 4 } as const;

export function formatRevert(
  context: AdviceTarget,
  scope: readonly KeySelection[],
  flags: TypedFlags,
): string {
  const target = namingCluster(context);
  const namesOf = (isPrefix: boolean): string[] =>
    scope.filter((each) => each.isPrefix === isPrefix).map(({ name }) => name);
  if (namesOf(true).includes('')) {
    return formatCommand(target, 'revert', [], { all: true, ...flags });
  }
  return formatCommand(target, 'revert', namesOf(false), { prefix: namesOf(true), ...flags });
}

export function commonPrefixOf([first = '', ...others]: readonly string[]): string {
  let prefix = '';
  for (const character of first) {
    if (!others.every((name) => name.startsWith(prefix + character))) break;
    prefix += character;
  }
  return prefix;
}

/**
 * An argument of a process cannot hold a zero byte, and ours must be UTF-8. This matches from the
 * first such byte on.
 */
export const UNTYPABLE = /[\0\p{Cs}].*/su;

export const typablePrefixOf = (names: readonly string[]): string =>
  commonPrefixOf(names).replace(UNTYPABLE, '');

/**
 * Warns if the changes could not be taken back, and offers to export `scope` first. Empty if they
 * could.
 */
export async function warnOfLoss(
  context: CommandContext,
  changes: Batch,
  scope: readonly KeySelection[],
): Promise<CommandReview['details']> {
  const problem = await findRevertProblem(context.driver, changes);
  if (problem === null) return [];
  const prefix = typablePrefixOf(scope.map(({ name }) => name));
  return [
    problem,
    `To keep a copy, first run: ${formatCommand(context, 'export', ['keys.ndjson'], { prefix: prefix || null })}`,
  ];
}

/**
 * The flags of the revert that takes back what a run has written, or why the history does not allow
 * one.
 */
export type RevertCheck =
  | { readonly problem: string }
  | { readonly to: number; readonly until: number; readonly hasOnlyOwnWrites: boolean };

/** `scope` contains all keys that the run wrote, which must be at least one. */
export async function checkRevert(
  context: CommandContext,
  outcome: Outcome,
  scope: readonly KeySelection[],
  options: CallOptions,
): Promise<RevertCheck> {
  const applied = outcome.applied.filter(({ keyCount }) => keyCount > 0);
  if (outcome.isInHistory === false) return { problem: NOT_IN_HISTORY };

  const problem = await findRevertProblem(
    context.driver,
    applied.flatMap(({ batch }) => batch),
  );
  if (problem !== null) return { problem };

  const to = (applied[0]?.revision ?? 0) - 1;
  const until = lastRevisionOf(outcome);
  const hasOnlyOwnWrites = async (): Promise<boolean> => {
    const changed = await listChangedKeys(
      context.driver.kv,
      scope,
      [to, until],
      inquiryOptions(options),
    );

    const own = new Map(
      applied.flatMap(({ keys, revision }) =>
        keys.map(({ key, exists }) => [key, exists ? revision : 0]),
      ),
    );

    const count = own.size || sumOf(applied, ({ keyCount }) => keyCount);
    return (
      changed.size === count &&
      [...changed].every(([key, revision]) => revision === (own.size === 0 ? 0 : own.get(key)))
    );
  };

  return {
    to,
    until,
    hasOnlyOwnWrites:
      until - to === applied.length || (await hasOnlyOwnWrites().catch(() => false)),
  };
}

/**
 * Tells a person how to take the change back, after checking that this works. `scope` contains all
 * keys that it wrote.
 */
export async function adviseRevert(
  context: CommandContext,
  outcome: Outcome,
  scope: readonly KeySelection[],
  options: CallOptions,
): Promise<readonly string[]> {
  if (!context.isInteractive || outcome.isInHistory === null) return [];
  const check = await checkRevert(context, outcome, scope, options);
  if ('problem' in check) return [check.problem];
  const { to, until } = check;
  if (check.hasOnlyOwnWrites) {
    return [`To take it back: ${formatRevert(context, scope, { to, until })}`];
  }
  if (context.journal !== undefined) return ['To take it back: revert'];
  const dryRun = formatRevert(context, scope, { to, until, 'dry-run': true });
  return [`A revert would include what other clients wrote meanwhile. To see it: ${dryRun}`];
}
