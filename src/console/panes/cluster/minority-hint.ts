/**
 * While a fault cuts nodes off, suggests a write to one of them. Other commands find the leader,
 * and so never meet the wall.
 */

import { doesClusterReportLogEntries } from '../../../explain/log-cells.ts';
import { dim, type Row, span } from '../../drawing/rows.ts';
import { keyFor } from '../../input/keymap.ts';
import { hasInjectedCut } from '../../state/link-state.ts';
import { groupNodes } from '../../state/node-groups.ts';
import { overlayOf } from '../../state/pane.ts';
import { readOnlyReason, type State } from '../../state/state.ts';
import { chooseUnusedKey } from './unused-key.ts';

/**
 * Empty without such a fault, on etcd, whose members forward every request, and where the console
 * may not write.
 */
export function drawMinorityHint(state: State): Row {
  const { status } = state;
  if (status.faults.length === 0 || readOnlyReason(state) !== null || state.lesson !== null) {
    return [];
  }
  if (overlayOf(state)?.kind === 'menu') return [];
  if (status.limitedToken !== undefined || !doesClusterReportLogEntries(status)) return [];

  const groups = groupNodes(status);
  const minority =
    groups.length === 1 ? [] : groups.flatMap(({ nodes, hasQuorum }) => (hasQuorum ? [] : nodes));
  const node = minority.find(
    ({ id, state: process }) =>
      process === 'up' && status.nodes.some((other) => hasInjectedCut(status, id, other.id)),
  );
  if (node === undefined) return [];

  return [
    dim('to write behind the wall, type '),
    span(`${keyFor(state.keymap, 'command')}at ${node.id} put ${chooseUnusedKey(state)} 1`, 'key'),
  ];
}
