import { UsageError } from '../base/usage-error.ts';
import { parseIntegerInRange } from '../ops/commands/flags.ts';
import type { CliCommandInvocation } from '../ops/terminal/io.ts';

export async function runNodeServerCommand({ options }: CliCommandInvocation): Promise<number> {
  const file = options['config'];
  if (typeof file !== 'string') throw new UsageError('node needs --config FILE', { next: 'see raftkv-tui node --help' });
  const { runNodeUntilSignal } = await import('../store/node/main.ts');
  return runNodeUntilSignal(file, {
    acceptLoss: options['acceptDataLoss'] === true,
    isNewCluster: options['newCluster'] === true,
  });
}

export async function runFaultCleanupGuardCommand({ options }: CliCommandInvocation): Promise<number> {
  const { dir, owner, at, fault } = options;
  if (typeof dir !== 'string') throw new UsageError('guard needs --dir DIR');
  const number = (value: unknown, name: string): number | null =>
    typeof value === 'string' ? parseIntegerInRange(value, name, 0, Number.MAX_SAFE_INTEGER) : null;
  const { runFaultCleanupGuardProcess } = await import('../ops/cluster/faults/guard.ts');
  return runFaultCleanupGuardProcess({
    dir,
    owner: typeof owner === 'string' ? owner : null,
    stopNodes: options['stopNodes'] === true,
    at: number(at, '--at'),
    fault: number(fault, '--fault'),
  });
}
