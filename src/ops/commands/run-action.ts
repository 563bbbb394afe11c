import { toLegacyJsonWording } from '../../base/text/released-wording.ts';
import type { ClusterAction, ClusterDriver } from '../cluster/driver.ts';
import type { CommandResult } from './command.ts';

/** Carries out a cluster action, such as a fault or a member change. The result says in a line what was done. */
export async function runAction(driver: ClusterDriver, action: ClusterAction): Promise<CommandResult> {
  const done = await driver.act(action);
  const changed = action.type === 'link' && action.instead === true;
  const end = changed
    ? `To restore the link: undo. To end the fault: heal ${done.fault}`
    : `To end it: undo, or heal ${done.fault}`;
  const id = done.fault === null || action.type === 'undo' ? '' : `: fault ${done.fault}. ${end}`;
  return { lines: [`${pastTense(done.text)}${id}`], json: { done: toLegacyJsonWording(done.text), fault: done.fault }, exit: 0 };
}

/** Converts a fault's command to the past tense for the result line: `isolate n4` becomes `isolated n4`. */
const pastTense = (text: string): string => text.replace(/^isolate /, 'isolated ').replace(/^partition /, 'partitioned ');
