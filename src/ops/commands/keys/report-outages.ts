import type { WatchOptions } from '../../../client/kv-types.ts';
import type { CommandContext } from '../command.ts';

export function reportOutages({ emit }: CommandContext): WatchOptions {
  let isLost = false;
  const report = (notice: string): void => void emit?.({ lines: [`(${notice})`], raw: '', json: null, notice });
  return {
    onTrouble: ({ message }, revision) => {
      if (!isLost) report(`${message.replace(/\.$/, '')}; retrying from rev ${revision + 1}`);
      isLost = true;
    },
    onStart: (node) => {
      if (isLost) report(`watching on ${node}`);
      isLost = false;
    },
  };
}
