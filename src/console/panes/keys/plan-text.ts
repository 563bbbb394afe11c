/** The rows of a plan as a text that the user can scroll, search and step through. */

import { describeChanges } from '../../../base/text/change-rows.ts';
import type { PagedText } from '../../../base/text/paged-text.ts';
import { quoteWordIfNeeded } from '../../../base/text/quote.ts';
import type { Plan } from '../../../commands/keys/change/plan.ts';
import { listKeyChanges } from '../../../commands/keys/change/plan-rows.ts';
import { REVERT_PHRASES } from '../../../commands/keys/change/wording.ts';
import { layOutChangeRows } from '../../drawing/answer-text.ts';

export interface PlanText {
  readonly text: PagedText;
  /** For each line, the key whose change it describes. */
  readonly keys: readonly string[];
}

/** Each frame and each key needs the text, and a plan may have 100,000 keys. */
const texts = new WeakMap<Plan, PlanText>();

export const layOutPlan = (plan: Plan): PlanText => texts.getOrInsertComputed(plan, describePlan);

function describePlan(plan: Plan): PlanText {
  const changes = listKeyChanges(plan);
  const rows = describeChanges(changes);
  return {
    text: layOutChangeRows([...listKeptRows(plan), ...rows.flat()]),
    keys: [
      ...(plan.kept ?? []).map(({ key }) => key),
      ...changes.flatMap(({ key }, i) => rows[i]?.map(() => key) ?? []),
    ],
  };
}

const listKeptRows = ({ kept = [] }: Plan): readonly string[] =>
  kept.map(({ key, reason }) => `${quoteWordIfNeeded(key)}  ${REVERT_PHRASES[reason][0]}`);
