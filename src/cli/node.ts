import { UsageError } from '../base/usage-error.ts';
import type { CliCommandInvocation } from '../commands/terminal/io.ts';

export async function runNodeServerCommand(
  invocation: CliCommandInvocation<'node'>,
): Promise<number> {
  const { flags } = invocation;
  if (flags.config === null) {
    throw new UsageError('node needs --config FILE', { next: 'see raftkv-tui node --help' });
  }
  if (flags.check) {
    return (await import('../commands/manage/check-node.ts')).runNodeCheck(
      invocation,
      flags.config,
    );
  }

  const { runNodeUntilSignal } = await import('../store/node/main.ts');
  return runNodeUntilSignal(flags.config, {
    acceptLoss: flags.acceptDataLoss,
    isNewCluster: flags.newCluster,
  });
}

export async function runGuardCommand({ flags }: CliCommandInvocation<'guard'>): Promise<number> {
  if (flags.dir === null) throw new UsageError('guard needs --dir DIR');
  const { runFaultCleanupGuardProcess } = await import('../hosting/local/faults/guard.ts');
  return runFaultCleanupGuardProcess({ ...flags, dir: flags.dir });
}
