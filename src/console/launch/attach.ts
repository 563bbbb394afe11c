import { UsageError } from '../../base/usage-error.ts';
import { isClusterUrl } from '../../commands/terminal/etcd-target.ts';
import type { CliCommandInvocation } from '../../commands/terminal/io.ts';
import {
  explainMissingScreen,
  preloadConsole,
  showClusterUntilExit,
  waitForInitialClusterStatus,
} from './open-console.ts';

export async function runAttachCommand(
  invocation: CliCommandInvocation<'attach'>,
): Promise<number> {
  const { io, globals, flags } = invocation;
  assertOneTarget(invocation);
  if (flags.diagnose) {
    return (await import('../../commands/manage/diagnose.ts')).runConnectionDiagnosis(invocation);
  }

  // Loads the console's modules while the cluster answers: both take about the same time.
  void preloadConsole(invocation);
  const driver = await io.open(globals, { watch: true, isReadOnly: !flags.write });
  explainMissingScreen(
    invocation,
    'To see the state once and return, use status instead of attach.',
  );

  await waitForInitialClusterStatus(driver);
  return showClusterUntilExit(invocation, driver, { writable: flags.write });
}

/** `globals` select the cluster that the arguments name. */
function assertOneTarget({ args, globals }: CliCommandInvocation<'attach'>): void {
  const names = args.filter((word) => !isClusterUrl(word));
  const hasTypedUrls = globals.remote === undefined && globals.urls.length > 0;
  if (names.length + Number(hasTypedUrls) > 1) {
    throw new UsageError('attach takes one cluster name, or URLs', {
      next: 'attach demo, or attach ws://HOST:PORT --token-file FILE',
    });
  }
}
