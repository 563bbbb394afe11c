/** Draws the fault schedule of a simulation run from its seed. */

import { asNodeId, type NodeId } from '../../../base/brand.ts';
import type { RandomSource } from '../../../base/random.ts';
import { createSimNodeIds } from '../machine/node-settings.ts';
import type { SimOptions } from '../options.ts';
import { drawAimedFaults } from './aimed-faults.ts';
import { drawBurstFaults } from './burst-faults.ts';
import { randomFault, type ScheduledSimFault } from './faults.ts';
import { FaultRandomizer } from './kinds/fault-randomizer.ts';
import { drawLargeStoreFaults } from './large-store.ts';
import { randomMemberChanges, SHRINK_FAULTS, SHRINK_MS } from './member-changes.ts';
import { randomDiskLosses } from './new-disks.ts';
import { drawShortPauses } from './short-pauses.ts';
import { isolateSlowLeader } from './slow-leader.ts';
import { drawFolderFaults } from './wrong-folders.ts';

const QUIET_MS = 300;
const FOLLOW_UP_MS = 400;
/**
 * In a simulated seed with a storm (a repeated kind of fault), one of this many faults is of that
 * kind.
 */
const STORM_EVERY = 4;

/**
 * Draws the faults for a whole simulated run, sorted by time: `options.faults` random ones, and
 * those with schedules of their own. Bits are flipped on at most a minority of the nodes.
 */
export function randomFaultSchedule(
  options: SimOptions,
  random: RandomSource,
): readonly ScheduledSimFault[] {
  const clocksRunAlike = options.leases?.clocksRunAlike === true;
  const draw = new FaultRandomizer(
    { nodes: createSimNodeIds(options.nodes), clocksRunAlike },
    random,
  );

  const faults: ScheduledSimFault[] = [];
  const { storm } = options;
  const endMs = Math.max(QUIET_MS + 1, options.seconds * 1_000 - QUIET_MS);
  let atMs = 0;
  for (let i = 0; i < options.faults; i += 1) {
    // Some simulated faults follow shortly after the previous one, since real failures often come
    // together.
    const follows = i > 0 && random.next() < 0.4;
    atMs = follows
      ? Math.min(endMs, atMs + random.integer(0, FOLLOW_UP_MS))
      : random.integer(QUIET_MS, endMs);
    const drawn = options.faultKinds[random.integer(0, options.faultKinds.length)] ?? 'crash';
    const kind = storm !== null && i % STORM_EVERY === 0 ? storm : drawn;
    faults.push({ ...randomFault(kind, draw), atMs });
  }

  const members = {
    all: draw.shuffledNodes(random.fork('new disks')),
    damageable: draw.damageable,
  };

  faults.push(
    ...randomDiskLosses(options.lostDisks, random.fork('lost disks'), members, {
      fromMs: QUIET_MS,
      endMs,
    }),
  );

  faults.push(...randomFileErrors(options.nodes, endMs, random.fork('file errors')));
  const between = { fromMs: QUIET_MS, endMs };
  const shrinks =
    options.memberChanges > 0 &&
    options.nodes > 1 &&
    options.nodes <= 3 &&
    random.fork('shrinks').next() < 0.45;

  const changing = shrinks
    ? [
        ...faults.map((fault) => ({
          ...fault,
          atMs:
            fault.atMs < SHRINK_MS && endMs > 2 * SHRINK_MS ? fault.atMs + SHRINK_MS : fault.atMs,
        })),
        ...SHRINK_FAULTS,
      ]
    : [
        ...faults,
        ...randomMemberChanges(options.memberChanges, random.fork('members'), members.all, between),
      ];

  const all =
    options.leases === null
      ? changing
      : isolateSlowLeader(changing, options.differences, options.seconds);

  const aimed = drawAimedFaults(options, draw, endMs);
  const spaceErrors = randomSpaceErrors(options.nodes, endMs, random.fork('space errors'));
  const forBursts = options.bursts ? drawBurstFaults(options, endMs, random.fork('bursts')) : [];
  const ofFolders = drawFolderFaults(options.folders, draw, endMs);
  const pauses = options.shortPauses
    ? drawShortPauses(options.nodes, endMs, random.fork('short pauses'))
    : [];

  const ofSize = drawLargeStoreFaults(options, endMs, random.fork('large store'));
  return [
    ...all,
    ...forBursts,
    ...aimed,
    ...spaceErrors,
    ...ofFolders,
    ...pauses,
    ...ofSize,
  ].toSorted((a, b) => a.atMs - b.atMs);
}

const FILE_ERROR_SEED_SHARE = 0.3;
const MAX_FILE_ERRORS = 6;
/** File operations that may succeed before the injected error: about as many as a start needs. */
const MAX_PASSED = 12;

/**
 * Draws simulated errors of opening, reading and renaming files. Nodes do that mostly when they
 * start, so each error comes with a restart. `random` must be used for nothing else, so that the
 * seed's other faults do not depend on these.
 */
function randomFileErrors(
  nodes: number,
  endMs: number,
  random: RandomSource,
): readonly ScheduledSimFault[] {
  if (random.next() >= FILE_ERROR_SEED_SHARE) return [];
  const kinds = ['open-error', 'read-error', 'rename-error'] as const;
  return Array.from({ length: random.integer(1, MAX_FILE_ERRORS + 1) }, () => {
    const node: NodeId | 'leader' =
      random.next() < 0.3 ? 'leader' : asNodeId(`n${random.integer(1, nodes + 1)}`);
    return {
      kind: kinds[random.integer(0, kinds.length)] ?? 'read-error',
      node,
      passed: random.integer(0, MAX_PASSED),
      downMs: random.integer(20, 1_000),
      atMs: random.integer(0, endMs),
    };
  });
}

/** The operations that a file system may refuse for lack of space. */
const SPACE_OPERATIONS = [
  'write',
  'sync',
  'truncate',
  'close',
  'makeDir',
  'create',
  'rename',
  'unlink',
  'syncDir',
] as const;

function randomSpaceErrors(
  nodes: number,
  endMs: number,
  random: RandomSource,
): readonly ScheduledSimFault[] {
  if (random.next() >= FILE_ERROR_SEED_SHARE) return [];
  return Array.from({ length: random.integer(1, MAX_FILE_ERRORS + 1) }, () => ({
    kind: 'space-error',
    node: random.next() < 0.3 ? 'leader' : asNodeId(`n${random.integer(1, nodes + 1)}`),
    operation: SPACE_OPERATIONS[random.integer(0, SPACE_OPERATIONS.length)] ?? 'write',
    passed: random.integer(0, 4),
    downMs: random.next() < 0.3 ? random.integer(20, 1_000) : null,
    atMs: random.integer(0, endMs),
  }));
}
