import { ClusterError } from '../base/cluster-error.ts';
import type { ActionConsequence } from '../explain/consequence.ts';

/**
 * Resolves with whether the user accepts a loss that a command foresees. It rejects with the way to
 * give consent if there is no user to ask.
 */
export type Consent = (question: ActionConsequence) => Promise<boolean>;

/** Without `consent`, the caller accepts any loss, as a scenario or a test cluster does. */
export async function requireConsent(
  consent: Consent | undefined,
  question: ActionConsequence,
): Promise<void> {
  if ((await consent?.(question)) === false) throw new ClusterError('Nothing was changed.');
}
