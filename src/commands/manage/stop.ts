/** `stop` and `rm`: stop the nodes of a cluster, or delete its data as well. */

import { formatCountWithNoun } from '../../base/text/wording.ts';
import type { SavedCopy } from '../../cluster/driver.ts';
import { listNodeIds } from '../../hosting/local/folder/directory.ts';
import {
  describeKeptPaths,
  listKeptPaths,
  savedFilesFolder,
} from '../../hosting/local/folder/saved-files.ts';
import { removeCluster, stopCluster } from '../../hosting/local/launch/lifecycle.ts';
import {
  findClusterFolder,
  resolveClusterDir,
} from '../../hosting/local/processes/find-cluster.ts';
import type { Consent } from '../consent.ts';
import { askConsent, confirmLoss } from '../terminal/ask.ts';
import { explainOnInterrupt, installInterruptHandler } from '../terminal/interrupt.ts';
import type { CliCommandInvocation, GlobalCliOptions } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { printNotes, stopAfterSaving } from '../terminal/unsaved-nodes.ts';

const EXIT_INTERRUPTED = 130;

export async function runStopClusterCommand({
  io,
  globals,
}: CliCommandInvocation): Promise<number> {
  const which = clusterSelectionFromOptions(globals);
  const { dir } = await findClusterFolder(which);
  // `start` imports this file too, and must not wait for the client to load.
  const { saveLastCopies } = await import('../../hosting/local/saving/last-copies.ts');

  const { done, signal } = installInterruptHandler({ finishing: 'stopping the nodes' });
  try {
    const onProgress = (line: string): void => printNotes(io, [line]);
    const copies = await saveLastCopies(dir, { nodes: null, signal, onProgress });
    const stop = async (): Promise<void> =>
      printStopped({ io, globals }, await stopCluster(which), copies.saved);
    const consent: Consent = (question) => askConsent({ io, globals }, question, { signal });
    if (await stopAfterSaving(copies, { io, consent, signal, stop })) return 0;

    io.err.write(`${signal.aborted ? '\nInterrupted. ' : ''}No node was stopped.\n`);
    return signal.aborted ? EXIT_INTERRUPTED : 1;
  } finally {
    done();
  }
}

async function printStopped(
  { io, globals }: Pick<CliCommandInvocation, 'io' | 'globals'>,
  stopped: readonly string[],
  saved: readonly SavedCopy[],
): Promise<void> {
  const { cluster } = globals;
  const line =
    stopped.length === 0
      ? `no node of ${cluster} was running`
      : `stopped ${stopped.join(', ')} of ${cluster}`;
  await printLinesOrJson(io, globals, [line], {
    cluster,
    stopped,
    ...(saved.length > 0 && { saved }),
  });
}

/** Removes a cluster and its data. The user must type its name, unless --yes or --force is given. */
export async function runRemoveClusterCommand(
  invocation: CliCommandInvocation<'rm'>,
): Promise<number> {
  const { io, globals, flags } = invocation;
  const which = clusterSelectionFromOptions(globals);
  const { name } = which;
  if (flags.force && (await listNodeIds(resolveClusterDir(which))) === null) {
    await printLinesOrJson(io, globals, [`there is no cluster ${name}`], {
      cluster: name,
      deleted: null,
    });
    return 0;
  }

  const { dir, ids } = await findClusterFolder(which);
  const kept = listKeptPaths(dir);
  if (flags.force) {
    await stopCluster(which);
  } else {
    const exception = kept.length === 0 ? '' : `, but not the copies in ${savedFilesFolder(dir)}`;
    const loss = `rm deletes all data of the cluster: ${formatCountWithNoun(ids.length, 'node')} in ${dir}${exception}`;
    using _ = explainOnInterrupt(() => io.err.write('\nInterrupted. Nothing was changed.\n'));
    if (!(await confirmLoss(invocation, loss, name))) return 1;
  }

  const deleted = await removeCluster(which);
  const json = { cluster: name, deleted, ...(kept.length > 0 && { kept }) };
  await printLinesOrJson(io, globals, [`deleted ${deleted}`, ...describeKeptPaths(kept)], json);
  return 0;
}

export function clusterSelectionFromOptions(globals: GlobalCliOptions): {
  readonly home?: string;
  readonly name: string;
} {
  return globals.home === null
    ? { name: globals.cluster }
    : { home: globals.home, name: globals.cluster };
}
