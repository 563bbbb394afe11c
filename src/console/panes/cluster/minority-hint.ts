/** While a fault cuts nodes off, suggests a write to one of them. Other commands find the leader, and so never meet the wall. */

import { doesClusterReportLogEntries } from '../../../ops/explain/log-cells.ts';
import { dim, type Row, span } from '../../drawing/rows.ts';
import { keyFor } from '../../input/keymap.ts';
import { hasInjectedCut } from '../../state/link-state.ts';
import { groupNodes } from '../../state/node-groups.ts';
import { countKeys, recentKeys } from '../../state/recent-keys.ts';
import { readOnlyReason, type State } from '../../state/state.ts';

/** Empty without such a fault, on etcd, whose members forward every request, and where the console may not write. */
export function drawMinorityHint(state: State): Row {
  const { status } = state;
  if (status.faults.length === 0 || readOnlyReason(state) !== null || state.lesson !== null) return [];
  if (status.limitedToken !== undefined || !doesClusterReportLogEntries(status)) return [];
  const groups = groupNodes(status);
  const minority = groups.length === 1 ? [] : groups.flatMap(({ nodes, hasQuorum }) => (hasQuorum ? [] : nodes));
  const node = minority.find(
    ({ id, state: process }) => process === 'up' && status.nodes.some((other) => hasInjectedCut(status, id, other.id)),
  );
  if (node === undefined) return [];
  return [
    dim('to write behind the wall, type '),
    span(`${keyFor(state.keymap, 'command')}at ${node.id} put ${chooseUnusedKey(state)} 1`, 'key'),
  ];
}

/** The line may be typed after the fault has ended, and must not replace a value then. */
function chooseUnusedKey(state: State): string {
  const { rows } = recentKeys.get(state);
  const known = new Set(rows.map(({ key }) => key));
  // If the console has not read all keys, the time of the fault makes the name unique.
  const unique = `try-${Math.floor(state.status.faults[0]?.since ?? 0)
    .toString(36)
    .slice(-5)}`;
  let name = (countKeys(state) ?? Number.POSITIVE_INFINITY) <= rows.length ? 'x' : unique;
  for (let number = 2, stem = name; known.has(name); number += 1) name = `${stem}${number}`;
  return name;
}
