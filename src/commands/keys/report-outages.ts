import { isClientLimit, isTransient, RpcError } from '../../base/errors.ts';
import type { WatchOptions } from '../../client/kv-types.ts';
import type { CommandContext } from '../command.ts';

export function reportOutages({ emit }: CommandContext): WatchOptions {
  let isLost = false;
  let hasStarted = false;
  const report = (notice: string): void =>
    void emit?.({ lines: [`(${notice})`], raw: '', json: null, notice });
  return {
    onTrouble: (error, revision) => {
      // A new watch that is refused, even for lack of room, tries the other nodes, and then fails
      // with this error.
      if (
        !hasStarted &&
        (isClientLimit(error) || (error instanceof RpcError && !isTransient(error)))
      ) {
        return;
      }
      if (!isLost) report(`${error.message.replace(/\.$/, '')}; retrying from rev ${revision + 1}`);
      isLost = true;
    },
    onStart: (node) => {
      if (isLost) report(`watching on ${node}`);
      isLost = false;
      hasStarted = true;
    },
  };
}
