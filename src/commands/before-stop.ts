/** Saves the nodes whose memory may hold the last copy of the data, before an action stops them. */
import { ClusterError, errorMessageOf } from '../base/cluster-error.ts';
import { throwIfInterrupted } from '../cluster/action-handlers.ts';
import type { ActionOptions, ClusterAction, ClusterActionResult } from '../cluster/actions.ts';
import type { ClusterDriver, LastCopies } from '../cluster/driver.ts';
import type { ActionConsequence } from '../explain/consequence.ts';
import { type Consent, requireConsent } from './consent.ts';

export interface StopOptions extends ActionOptions {
  /** Asked before a node stops that could not be saved. */
  readonly consent?: Consent | undefined;
}

export function askAboutUnsaved({ failures, notes }: LastCopies): ActionConsequence {
  const advice =
    'While the nodes run, you can try again, or save one with backup FILE --from NODE.';
  return {
    level: 1,
    text: 'Stopping may discard the last copy of the keys',
    details: [...failures, advice, ...notes],
  };
}

/** `kill` and `power-loss` stand for a crash, which saves nothing. */
function saveFor(
  driver: ClusterDriver,
  action: ClusterAction,
  options?: ActionOptions,
): Promise<LastCopies> | undefined {
  if (action.type === 'stop') return driver.saveLastCopies?.(null, options);
  return action.type === 'restart' || action.type === 'rot'
    ? driver.saveLastCopies?.(action.nodes, options)
    : undefined;
}

export function saveAndAct(
  driver: ClusterDriver,
  action: ClusterAction,
  options?: StopOptions,
): Promise<ClusterActionResult> {
  const saving = saveFor(driver, action, options);
  return saving === undefined
    ? driver.act(action, options)
    : saving.then((copies) => actAfter(copies, driver, action, options));
}

async function actAfter(
  copies: LastCopies,
  driver: ClusterDriver,
  action: ClusterAction,
  options?: StopOptions,
): Promise<ClusterActionResult> {
  try {
    throwIfInterrupted(options?.signal);
    if (copies.failures.length > 0) await requireConsent(options?.consent, askAboutUnsaved(copies));
  } catch (error) {
    await copies.finish();
    throw error;
  }

  const finish = async (): Promise<readonly string[]> => [
    ...copies.failures,
    ...copies.notes,
    ...(await copies.finish()),
  ];
  let done: ClusterActionResult;
  try {
    throwIfInterrupted(options?.signal);
    done = await driver.act(action, options);
  } catch (error) {
    // A node without its files may well fail to start, and then the backup matters most.
    const notes = await finish();
    throw notes.length === 0
      ? error
      : new ClusterError([errorMessageOf(error), ...notes].join('\n'), { cause: error });
  }
  return { ...done, notes: [...(done.notes ?? []), ...(await finish())] };
}
