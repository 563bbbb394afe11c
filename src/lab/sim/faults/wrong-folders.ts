/** Draws the mistakes that a seed makes with data folders (kinds/folder.ts). */
import type { NodeId } from '../../../base/brand.ts';
import { majority } from '../../../base/majority.ts';
import { createSeededRandom } from '../../../base/random.ts';
import type { ScheduledSimFault, SimFaultAction } from './faults.ts';
import type { FaultRandomizer } from './kinds/fault-randomizer.ts';

/**
 * - `one`: one folder is restored, and then the nodes that can know it hang.
 * - `minority`: the folders of a minority are restored, cloned or unmounted.
 * - `majority`: the folders of a majority are restored, and then the other nodes stop.
 * - `rehearsal`: a majority gets new disks, and then one of them gets a folder from a rehearsal.
 * - `all`: every machine boots without its volume.
 */
export type WrongFolders = 'none' | 'one' | 'minority' | 'majority' | 'rehearsal' | 'all';

/** Each extent has the seeds up to this share. */
const SHARES = [
  ['all', 0.08],
  ['majority', 0.11],
  ['rehearsal', 0.15],
  ['one', 0.18],
] as const;
const SHARE_OF_SEEDS = 0.43;
const MAX_MISTAKES = 4;
/** A copy from before this time may be of a node that has not voted yet. */
const FIRST_START_MS = 150;

/**
 * `wanted` overrides the draw. Uses its own random stream, so that the other draws of the seed do
 * not change.
 */
export function chooseWrongFolders(
  seed: number,
  wanted: boolean | WrongFolders | undefined,
): WrongFolders {
  if (typeof wanted === 'string') return wanted;
  const share =
    createSeededRandom(seed).fork('wrong folders').next() * (wanted === true ? SHARE_OF_SEEDS : 1);
  if (wanted === false || share >= SHARE_OF_SEEDS) return 'none';
  return SHARES.find(([, upTo]) => share < upTo)?.[0] ?? 'minority';
}

export function drawFolderFaults(
  extent: WrongFolders,
  draw: FaultRandomizer,
  endMs: number,
): readonly ScheduledSimFault[] {
  const { damageable, random } = draw;
  if (extent === 'none') return [];
  if (extent === 'all') {
    return [
      {
        kind: 'unmount-all',
        elections: random.integer(0, 12),
        gapMs: draw.ms(0, 3_000),
        atMs: draw.ms(0, endMs >> 1),
      },
    ];
  }
  if (extent !== 'minority') {
    return drawStory(extent, draw).map((action) => ({
      ...action,
      atMs: draw.ms(endMs >> 4, endMs >> 2),
    }));
  }

  const faults: ScheduledSimFault[] = damageable.flatMap((node) =>
    [draw.ms(0, FIRST_START_MS), draw.ms(0, endMs >> 2), draw.ms(0, endMs)].map((atMs) => ({
      kind: 'copy-folder',
      node,
      atMs,
    })),
  );

  for (let left = random.integer(1, MAX_MISTAKES + 1); left > 0; left -= 1) {
    const node = damageable[random.integer(0, damageable.length)];
    if (node !== undefined) {
      faults.push({ ...drawMistake(node, draw), atMs: draw.ms(endMs >> 3, endMs) });
    }
  }

  // The leader and these nodes have the only copies of some committed entries then.
  for (const atMs of [draw.ms(0, endMs), draw.ms(0, endMs)]) {
    const actions: readonly SimFaultAction[] = [
      ...damageable.map((node) => ({ ...drawRestore(node, draw), downMs: draw.ms(5, 100) })),
      { kind: 'crash', node: 'trigger', downMs: draw.ms(100, 2_500) },
    ];
    if (random.next() < 0.6) {
      faults.push(...actions.map((action) => ({ ...action, atMs, when: 'bare-quorum' as const })));
    }
  }

  return faults;
}

function drawStory(
  extent: 'one' | 'majority' | 'rehearsal',
  draw: FaultRandomizer,
): readonly SimFaultAction[] {
  // The nodes whose bits may be flipped come first, so that the others stay intact.
  const all = [...new Set([...draw.damageable, ...draw.shuffledNodes()])];
  const most = all.slice(0, majority(all.length));
  const first = most.slice(0, 1);
  if (extent === 'one') {
    return [{ kind: 'roll-back-folders', nodes: first, absent: most.slice(1), silence: 'hang' }];
  }
  if (extent === 'majority') {
    return [{ kind: 'roll-back-folders', nodes: most, absent: [], silence: 'reboot' }];
  }

  return first.map((node) => ({
    kind: 'rehearsal-folder',
    node,
    newDisks: most,
    forMs: draw.ms(2_000, 4_000),
  }));
}

function drawRestore(
  node: NodeId,
  draw: FaultRandomizer,
): SimFaultAction & { readonly kind: 'restore-folder' } {
  const { random } = draw;
  return {
    kind: 'restore-folder',
    node,
    age: random.next(),
    downMs: draw.ms(5, 1_500),
    keepsFlag: random.next() < 0.5,
  };
}

function drawMistake(node: NodeId, draw: FaultRandomizer): SimFaultAction {
  const { random } = draw;
  const forMs = draw.ms(200, 4_000);
  const [first = node, second = node] = draw.shuffledNodes();
  const choices: readonly SimFaultAction[] = [
    drawRestore(node, draw),
    { kind: 'clone-folder', node, age: random.next(), hasOwnAddress: random.next() < 0.5, forMs },
    { kind: 'swap-folders', node: first, other: second, forMs: forMs >> 1 },
    { kind: 'unmount', node, downMs: draw.ms(5, 500), forMs },
    { kind: 'unmount-in-use', node: first },
    { kind: 'rehearsal-folder', node, forMs: draw.ms(500, 2_500) },
  ];

  return choices[random.integer(0, choices.length)] ?? drawRestore(node, draw);
}
