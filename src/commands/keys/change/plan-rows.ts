/** The rows with which a person reviews a plan. The commands import this file late. */

import { describeChanges, type KeyChange } from '../../../base/text/change-rows.ts';
import { quoteWordIfNeeded } from '../../../base/text/quote.ts';
import { formatCountWithNoun } from '../../../base/text/wording.ts';
import type { WireExpiry } from '../../../client/transaction-codec.ts';
import { isDeadlineId } from '../../../protocol/keys/deadline.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import { keyOfStep, type Plan, type PlannedChange, type Step } from './plan.ts';

/** A question must not push its first rows far off the screen. */
const MAX_QUESTION_ROWS = 40;

/** What the user may not expect comes first: newer keys, and then the values that are lost. */
export function listKeyChanges({ verb, changes }: Plan): readonly KeyChange[] {
  const rank = ({ unseenRevision, overwrites }: PlannedChange): number => {
    if (unseenRevision !== undefined) return 0;
    return overwrites === false ? 2 : 1;
  };

  return changes
    .toSorted((a, b) => rank(a) - rank(b))
    .flatMap((change) => {
      // The row of the new name stands for both steps of a rename.
      const steps = verb === 'rename' ? change.steps.slice(0, 1) : change.steps;
      const source = verb === 'rename' ? [`from ${quoteWordIfNeeded(change.key)}`] : [];
      return steps.map((step) => toKeyChange(change, step, source));
    });
}

function toKeyChange(
  { key: source, replaced, unseenRevision }: PlannedChange,
  step: Step,
  remarks: readonly string[],
): KeyChange {
  const key = keyOfStep(step);
  const old = replaced?.find((kv) => kv.key === key);
  const subject = source === key ? '' : `${quoteWordIfNeeded(source)} `;
  return {
    key,
    before: replaced && (old?.value ?? null),
    after: 'put' in step ? step.value : null,
    remark: [
      ...remarks,
      ...('put' in step && old !== undefined ? describeExpiryChange(old, step) : []),
      ...(unseenRevision === undefined ? [] : [`${subject}changed at rev ${unseenRevision}`]),
    ].join(', '),
  };
}

function describeExpiryChange(old: KeyValue, { lease, ttlMs }: WireExpiry): readonly string[] {
  if (ttlMs === undefined && old.lease === lease) return [];
  const hasTtl = ttlMs !== undefined || isDeadlineId(lease ?? old.lease ?? 0);
  return [hasTtl ? 'its TTL changes' : 'its lease changes'];
}

export const listPlanRows = (plan: Plan): readonly string[] =>
  describeChanges(listKeyChanges(plan)).flat();

export function listQuestionRows(plan: Plan): readonly string[] {
  const changes = listKeyChanges(plan);
  const rows = describeChanges(changes.slice(0, MAX_QUESTION_ROWS)).flat();
  if (Math.max(changes.length, rows.length) <= MAX_QUESTION_ROWS) return rows;

  const count = formatCountWithNoun(changes.length, 'key');
  return [
    ...rows.slice(0, MAX_QUESTION_ROWS),
    `The list is cut. --dry-run shows ${count} in full.`,
  ];
}
