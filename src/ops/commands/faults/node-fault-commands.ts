/** Commands that inject faults inside nodes: in their disks, clocks, event loops and power. */
import { LIMITS } from '../../../base/limits.ts';
import { parseDuration } from '../../../base/text/duration.ts';
import { UsageError } from '../../../base/usage-error.ts';
import type { DiskOrClockFaultAction } from '../../../store/fault/cluster-faults.ts';
import { parseDiskOrClockFaultFlags } from '../../../store/fault/node-fault-effect.ts';
import {
  DISK_AND_CLOCK_FAULT_KINDS,
  DISK_AND_CLOCK_FAULTS,
  type DiskOrClockFaultCommandDescriptor,
  type DiskOrClockFaultOption,
} from '../../../store/fault/node-faults.ts';
import type { CommandFlagSpec } from '../command.ts';
import { FAULT_DURATION_FLAG, getDurationFlagMs, getRequiredArgument } from '../flags.ts';
import { createBaseFaultCommandSpec, createFaultCommandSpec, NODES_PARAM, parseTargetNodes } from './fault-command.ts';

/** Value kind of each option type of a node fault, for completion and `--help`; null for a switch. */
const VALUE_KINDS: Readonly<Record<DiskOrClockFaultOption['type'], CommandFlagSpec['value']>> = {
  delay: 'duration',
  switch: null,
  choice: 'choice',
  factor: 'number',
  offset: 'duration',
};

function toFlag(option: DiskOrClockFaultOption): CommandFlagSpec {
  const { flag: name, summary, type } = option;
  const choices = type === 'choice' ? { choices: option.choices } : {};
  return { name, value: VALUE_KINDS[type], summary, ...choices };
}

/** Commands of the node faults, such as `disk` and `clock`, created from the faults' descriptors. */
const DESCRIBED_COMMANDS = DISK_AND_CLOCK_FAULT_KINDS.map((kind) => {
  const { examples, options, summary }: DiskOrClockFaultCommandDescriptor = DISK_AND_CLOCK_FAULTS[kind];
  const flags = [...Object.values(options).map(toFlag), FAULT_DURATION_FLAG];
  return createFaultCommandSpec(
    { name: kind, summary, params: [NODES_PARAM], flags, examples, needs: 'node-faults' },
    (context, args) =>
      ({
        type: kind,
        effect: parseDiskOrClockFaultFlags(kind, args.flags),
        nodes: parseTargetNodes(context, args),
        forMs: getDurationFlagMs(args, 'for'),
      }) as DiskOrClockFaultAction,
  );
});

const stall = createFaultCommandSpec(
  {
    ...createBaseFaultCommandSpec('stall'),
    params: [
      { ...NODES_PARAM, required: true },
      { name: 'time', kind: 'duration', summary: `${LIMITS.minStallMs}ms to ${LIMITS.maxStallMs / 1_000}s`, required: true },
    ],
    flags: [],
  },
  (context, args) => ({
    type: 'stall',
    stallMs: stallTime(getRequiredArgument(args, 'time')),
    nodes: parseTargetNodes(context, args),
  }),
);

const powerLoss = createFaultCommandSpec(
  {
    ...createBaseFaultCommandSpec('power-loss'),
    params: [NODES_PARAM],
    flags: [FAULT_DURATION_FLAG],
  },
  (context, args) => ({
    type: 'power-loss',
    nodes: parseTargetNodes(context, args),
    seed: null,
    forMs: getDurationFlagMs(args, 'for'),
  }),
);

const rot = createFaultCommandSpec(
  {
    ...createBaseFaultCommandSpec('rot'),
    params: [NODES_PARAM],
    flags: [{ name: 'force', value: null, summary: 'allow a majority, which may lose acknowledged writes' }],
  },
  (context, args) => ({ type: 'rot', nodes: parseTargetNodes(context, args), seed: null, force: args.flags.has('force') }),
);

export const NODE_FAULT_COMMANDS = [...DESCRIBED_COMMANDS, stall, powerLoss, rot];

function stallTime(text: string): number {
  const ms = parseDuration(text);
  const { minStallMs, maxStallMs } = LIMITS;
  if (ms >= minStallMs && ms <= maxStallMs) return ms;
  throw new UsageError(`a stall cannot last "${text}"`, { next: `from ${minStallMs}ms to ${maxStallMs / 1_000}s` });
}
