/** The kinds of faults that a torture run draws from, and the names of their groups. */

import { splitTypedList } from '../../base/text/typed-list.ts';
import { CLIENT_FAULTS } from '../../cluster/faults/client-faults.ts';
import { PROCESS_AND_LINK_FAULTS } from '../../cluster/faults/cluster-faults.ts';
import { NODE_FAULTS } from '../../protocol/fault/node-faults.ts';

const FAULTS = { ...PROCESS_AND_LINK_FAULTS, ...NODE_FAULTS, ...CLIENT_FAULTS };

type DescribedKind<Kind extends keyof typeof FAULTS> = Extract<
  keyof (typeof FAULTS)[Kind]['torture'],
  string
>;

function tortureKindsOf<Kind extends keyof typeof FAULTS>(
  kind: Kind,
): readonly DescribedKind<Kind>[] {
  return Object.keys(FAULTS[kind].torture) as DescribedKind<Kind>[];
}

const TORTURE_FAULT_GROUPS = {
  process: [...tortureKindsOf('kill'), ...tortureKindsOf('pause'), ...tortureKindsOf('stall')],
  network: [
    ...tortureKindsOf('isolate'),
    ...tortureKindsOf('partition'),
    ...tortureKindsOf('link'),
  ],
  disk: [...tortureKindsOf('disk'), ...tortureKindsOf('rot')],
  power: tortureKindsOf('power-loss'),
  clock: tortureKindsOf('clock'),
  clients: [...tortureKindsOf('client-link'), ...tortureKindsOf('lose-reply')],
  people: ['transfer'],
  members: ['add-node', 'remove-node', 'move-node'],
} as const;

type Group = keyof typeof TORTURE_FAULT_GROUPS;
export type TortureFaultKind = (typeof TORTURE_FAULT_GROUPS)[Group][number];

export const TORTURE_FAULT_KINDS: readonly TortureFaultKind[] =
  Object.values(TORTURE_FAULT_GROUPS).flat();

/** The words that `--faults` accepts. */
export const TORTURE_FAULT_NAMES: readonly string[] = [
  ...new Set([...Object.keys(TORTURE_FAULT_GROUPS), ...TORTURE_FAULT_KINDS]),
];

/**
 * The kinds that work on etcd. Its proxy cannot lose or duplicate single messages, and new members
 * must be started by hand.
 */
export const ETCD_TORTURE_KINDS: readonly TortureFaultKind[] = [
  ...tortureKindsOf('kill'),
  ...tortureKindsOf('pause'),
  ...TORTURE_FAULT_GROUPS.network.filter((kind) => kind !== 'loss' && kind !== 'duplication'),
  ...TORTURE_FAULT_GROUPS.people,
];

/**
 * Faults that make the leader lose its role. A torture test that injects one of them but sees no
 * election is invalid.
 */
export const DEPOSING_FAULTS: readonly TortureFaultKind[] = [
  'kill-leader',
  'kill-all',
  'isolate-leader',
  'partition-leader',
  'transfer',
  'power-loss-all',
];

/**
 * Never combined: they may damage a third of the nodes permanently, which is safe only while the
 * others are intact.
 */
export const EXCLUSIVE_FAULTS: readonly TortureFaultKind[] = ['rot', 'kill-all', 'power-loss-all'];

/**
 * Takes kinds, groups, or first words of kinds (`kill`), separated by commas. Returns the first
 * word that names none of `all`.
 */
export function parseTortureFaultKinds(
  text: string,
  all: readonly TortureFaultKind[] = TORTURE_FAULT_KINDS,
): { readonly kinds: readonly TortureFaultKind[] } | { readonly unknown: string } {
  const kinds = new Set<TortureFaultKind>();
  for (const word of splitTypedList(text)) {
    const found = all.filter(
      (kind) => kind === word || groupOf(kind) === word || kind.startsWith(`${word}-`),
    );
    if (found.length === 0) return { unknown: word };
    for (const kind of found) kinds.add(kind);
  }
  return { kinds: all.filter((kind) => kinds.has(kind)) };
}

function groupOf(wanted: TortureFaultKind): string | undefined {
  return Object.entries(TORTURE_FAULT_GROUPS).find(([, kinds]) =>
    kinds.some((kind) => kind === wanted),
  )?.[0];
}
