import { UsageError } from '../../base/usage-error.ts';
import { isClusterUrl } from '../../commands/terminal/etcd-target.ts';
import type { CliCommandInvocation, GlobalCliOptions } from '../../commands/terminal/io.ts';
import {
  explainMissingScreen,
  preloadConsole,
  showClusterUntilExit,
  waitForInitialClusterStatus,
} from './open-console.ts';

export async function runAttachCommand(
  invocation: CliCommandInvocation<'attach'>,
): Promise<number> {
  const { io, args, flags } = invocation;
  const target = targetOf(invocation, args);
  if (flags.diagnose) {
    return (await import('../../commands/manage/diagnose.ts')).runConnectionDiagnosis(
      invocation,
      target,
    );
  }

  // Loads the console's modules while the cluster answers: both take about the same time.
  void preloadConsole(invocation);
  const driver = await io.open(target, { watch: true, isReadOnly: !flags.write });
  explainMissingScreen(
    invocation,
    'To see the state once and return, use status instead of attach.',
  );

  await waitForInitialClusterStatus(driver);
  return showClusterUntilExit(invocation, driver, { writable: flags.write });
}

/** The urls among `words` are in `globals` already. */
function targetOf(
  { globals }: CliCommandInvocation<'attach'>,
  words: readonly string[],
): GlobalCliOptions {
  const [name, ...others] = words.filter((word) => !isClusterUrl(word));
  if (others.length > 0 || (name !== undefined && globals.urls.length > 0)) {
    throw new UsageError('attach takes one cluster name, or URLs', {
      next: 'attach demo, or attach ws://HOST:PORT --token-file FILE',
    });
  }
  return { ...globals, cluster: name ?? globals.cluster };
}
