/** Draws faults that wait for a window (windows.ts) and hit the node that enters it. */
import type { SimOptions } from '../options.ts';
import type { ScheduledSimFault, SimFaultAction } from './faults.ts';
import type { FaultRandomizer } from './kinds/fault-randomizer.ts';
import type { Window } from './windows.ts';

const MEMBER_WINDOWS: readonly Window[] = [
  'uncommitted-configuration',
  'joint-configuration',
  'committed-joint',
  'removed-leader',
];

export function drawAimedFaults(
  options: SimOptions,
  draw: FaultRandomizer,
  endMs: number,
): readonly ScheduledSimFault[] {
  if (!options.aimsFaults) return [];
  const { random } = draw;
  const faults: ScheduledSimFault[] = [];
  const aim = (
    when: Window,
    share: number,
    actions: readonly SimFaultAction[] = drawActions(draw),
  ): void => {
    // Early, so that the window is likely to come afterwards.
    const atMs = Math.floor(random.next() * random.next() * endMs);
    if (random.next() < share) faults.push(...actions.map((action) => ({ ...action, atMs, when })));
  };

  aim('new-leader', 0.2);
  aim('snapshot-rename', 0.3);
  aim('segment-deletion', 0.7);
  aim('full-quota', options.quotaBytes === null ? 0 : 1);
  aim('expiring-lease', options.transactions === null ? 0 : 1);
  if (options.lostDisks === 'minority') {
    // The leader has the only copy of some committed entries then, and the election must find it.
    const nodes = draw.damageable;
    const loss = (): readonly SimFaultAction[] => [
      { kind: 'new-disk', nodes, awayMs: nodes.map(() => draw.ms(5, 100)) },
      { kind: 'crash', node: 'trigger', downMs: draw.ms(20, 300) },
    ];
    aim('bare-quorum', 1, loss());
    aim('bare-quorum', 0.5, loss());
  }

  if (options.memberChanges === 0) return faults;
  for (const window of MEMBER_WINDOWS) aim(window, 0.6);
  for (const window of ['new-leader', 'uncommitted-configuration'] as const) {
    aim(window, 0.3, [
      { kind: random.next() < 0.5 ? 'remove-member' : 'update-member', node: draw.target() },
    ]);
  }

  // A learner may then know of its promotion without being able to store it.
  aim('joint-configuration', 0.3, [
    { kind: 'full-peers', node: 'trigger', forMs: draw.ms(300, 2_500) },
    { kind: 'crash', node: 'trigger', downMs: draw.ms(300, 2_500) },
  ]);

  // The leader then has the only copy of the entry that removes it, and the other voter cannot win
  // without it.
  faults.push({
    kind: 'split',
    node: 'trigger',
    keeps: 'none',
    forMs: draw.ms(600, 1_500),
    atMs: 0,
    when: 'removed-from-pair',
  });

  // A leader completes its own removal only if no other node takes over.
  if (random.next() < 0.7) faults.push({ kind: 'lost-handover', forMs: endMs, atMs: 0 });
  return faults;
}

function drawActions(draw: FaultRandomizer): readonly SimFaultAction[] {
  const node = 'trigger';
  const downMs = draw.ms(10, 800);
  const forMs = draw.ms(300, 1_800);
  const choices: readonly (readonly SimFaultAction[])[] = [
    [{ kind: 'crash', node, downMs }],
    [{ kind: 'power-loss', nodes: [node], downMs }],
    [{ kind: 'split', node, keeps: 'none', forMs }],
    [
      { kind: 'split', node, keeps: 'none', forMs },
      { kind: 'snapshot', node },
    ],
    [{ kind: 'split', node, keeps: draw.random.next() < 0.5 ? 'voters' : 'outgoing', forMs }],
    [
      { kind: 'snapshot', node },
      {
        kind: 'crash-point',
        node,
        file: 'any',
        steps: draw.random.integer(5, 40),
        power: true,
        downMs,
      },
    ],
  ];

  return choices[draw.random.integer(0, choices.length)] ?? [];
}
