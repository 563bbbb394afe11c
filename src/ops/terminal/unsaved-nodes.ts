/** Tells the user what was saved before a whole cluster stops. */
import { escapeForTerminal } from '../../base/safe.ts';
import type { LastCopies } from '../cluster/driver.ts';
import { askAboutUnsaved, warnOfUnsaved } from '../commands/before-stop.ts';
import { canPromptUser, confirm } from './ask.ts';
import { installInterruptHandler } from './interrupt.ts';
import type { CliIo } from './io.ts';

/** If a node could not be saved, a user at a terminal decides whether the cluster may stop, and a script gets a warning. */
export async function mayStopAfter(copies: LastCopies, io: CliIo, mayAsk: boolean): Promise<boolean> {
  if (copies.failures.length > 0 && mayAsk && canPromptUser(io)) {
    const interrupt = installInterruptHandler();
    return confirm(io, askAboutUnsaved(copies), '', interrupt.signal).finally(interrupt.done);
  }
  for (const line of [...warnOfUnsaved(copies), ...copies.notes]) io.err.write(`${escapeForTerminal(line)}\n`);
  return true;
}
