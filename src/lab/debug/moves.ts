/** The moves of a debugging session, and their text as a scenario. */

import { UsageError } from '../../base/usage-error.ts';
import type { ClusterAction } from '../../cluster/actions.ts';
import { formatFaultCommand } from '../../cluster/faults/cluster-faults.ts';
import { cutCommandOf } from '../../cluster/faults/fault-label.ts';

export const STEP = 'step';

export interface StatementMove {
  /** Whole milliseconds between the previous move and this one. No step ends within them. */
  readonly waitMs: number;
  readonly line: string;
}

export type Move = typeof STEP | StatementMove;

/** `outputs`: what the statements printed, by the position of their move. */
export function formatMoves(
  moves: readonly Move[],
  outputs: ReadonlyMap<number, readonly string[]>,
): readonly string[] {
  const lines: string[] = [];
  let steps = 0;
  for (const [at, move] of moves.entries()) {
    if (move === STEP) {
      steps += 1;
      if (moves[at + 1] !== STEP) lines.push(steps === 1 ? 'step' : `step ${steps}`);
      continue;
    }
    steps = 0;
    const output = outputs.get(at) ?? [];
    lines.push(
      ...formatWait(move.waitMs),
      move.line,
      ...(output.length === 0 ? [] : ['----', ...output, '']),
    );
  }

  return lines;
}

export const formatWait = (ms: number): readonly string[] => (ms === 0 ? [] : [`wait ${ms}ms`]);

/**
 * The command for an action, with its nodes named: a typed one may mean the cursor's node, or a
 * random one.
 */
export function formatAction(action: ClusterAction): string {
  const flag = (name: string, isSet: boolean | undefined): string =>
    isSet === true ? ` --${name}` : '';
  switch (action.type) {
    case 'restart':
    case 'resume':
      return `${action.type} ${action.nodes.join(',')}`;
    case 'heal':
      return action.fault === null ? 'heal' : `heal ${action.fault}`;
    case 'undo':
      return 'undo';
    case 'transfer':
      return `transfer ${action.to}`;
    case 'campaign':
      return `campaign ${action.node}`;
    case 'add-member':
      return `member add${action.node === null ? '' : ` ${action.node}`}${flag('learner', action.staysLearner)}${flag('force', action.force)}`;
    case 'remove-member':
    case 'promote-member':
      return `member ${action.type.replace('-member', '')} ${action.node}${flag('force', action.force)}`;
    case 'update-member':
    case 'refill':
    case 'trust':
    case 'compact':
    case 'defragment':
    case 'disarm':
    case 'stop':
      throw new UsageError(
        'this needs real nodes: virtual ones have no addresses, folders or processes',
        {
          next: 'try it after raftkv-tui start',
        },
      );
    case 'stall':
      return formatFaultCommand(action);
    case 'rot':
      return formatFaultCommand(action) + flag('force', action.force);
    default: {
      const forMs = action.forMs === null ? '' : ` --for ${action.forMs}ms`;
      return (
        (cutCommandOf(action) ?? formatFaultCommand(action)) +
        flag('instead', action.type === 'link' && action.instead) +
        forMs
      );
    }
  }
}
