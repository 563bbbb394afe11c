/** The rows of a plan as a text that the user can scroll, search and step through. */

import type { PagedText } from '../../../base/text/paged-text.ts';
import { quoteWordIfNeeded } from '../../../base/text/quote.ts';
import type { Plan } from '../../../commands/keys/change/plan.ts';
import { listPlanRows } from '../../../commands/keys/change/plan-rows.ts';
import { REVERT_PHRASES } from '../../../commands/keys/change/wording.ts';
import { layOutChangeRows } from '../../drawing/answer-text.ts';

/** Each frame and each key needs the text, and a plan may have 100,000 keys. */
const texts = new WeakMap<Plan, PagedText>();

export function layOutPlan(plan: Plan): PagedText {
  const text = texts.get(plan) ?? layOutChangeRows([...listKeptRows(plan), ...listPlanRows(plan)]);
  texts.set(plan, text);
  return text;
}

const listKeptRows = ({ kept = [] }: Plan): readonly string[] =>
  kept.map(({ key, reason }) => `${quoteWordIfNeeded(key)}  ${REVERT_PHRASES[reason][0]}`);
