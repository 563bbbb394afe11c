/**
 * All faults of the simulator as data: what breaks, where, when, and for how long. A schedule is a
 * list of them.
 */

import { SIM_CLOCK_FAULTS } from './kinds/clock.ts';
import { randomCrashOptions, SIM_PROCESS_FAULTS } from './kinds/crash.ts';
import type { SimFaultContext, SimFaultDescriptor } from './kinds/descriptor.ts';
import { SIM_DISK_FAULTS } from './kinds/disk.ts';
import type { FaultRandomizer } from './kinds/fault-randomizer.ts';
import { SIM_FOLDER_FAULTS } from './kinds/folder.ts';
import { SIM_DISTURBANCE_FAULTS, SIM_ELECTION_FAULTS } from './kinds/leadership.ts';
import { SIM_LINK_FAULTS } from './kinds/link.ts';
import { SIM_MEMBER_FAULTS } from './kinds/members.ts';
import { SIM_RECURRING_FAULTS } from './kinds/recurring.ts';
import type { Window } from './windows.ts';

const SIM_FAULTS = {
  ...SIM_PROCESS_FAULTS,
  ...SIM_LINK_FAULTS,
  ...SIM_DISK_FAULTS,
  ...SIM_FOLDER_FAULTS,
  ...SIM_CLOCK_FAULTS,
  ...SIM_DISTURBANCE_FAULTS,
  ...SIM_ELECTION_FAULTS,
  ...SIM_MEMBER_FAULTS,
  ...SIM_RECURRING_FAULTS,
};

export type SimFaultKind = keyof typeof SIM_FAULTS;

type OptionsOf<Descriptor> = Descriptor extends SimFaultDescriptor<infer Options> ? Options : never;

export type SimFaultAction = {
  [Kind in SimFaultKind]: { readonly kind: Kind } & OptionsOf<(typeof SIM_FAULTS)[Kind]>;
}[SimFaultKind];

/**
 * A simulated fault and the virtual time in milliseconds at which it begins, or from which it waits
 * for the window `when`.
 */
export type ScheduledSimFault = SimFaultAction & { readonly atMs: number; readonly when?: Window };

/**
 * The same descriptors as `SIM_FAULTS`, typed for kinds of simulated faults that are known at run
 * time only.
 */
const DESCRIPTORS: Readonly<Record<SimFaultKind, AnySimFaultDescriptor>> = SIM_FAULTS;

interface AnySimFaultDescriptor {
  readonly draw?: (draw: FaultRandomizer) => object | null;
  readonly inject: (options: never, context: SimFaultContext) => void;
}

export const SIM_FAULT_KINDS = Object.keys(SIM_FAULTS) as readonly SimFaultKind[];

/**
 * Kinds of simulated faults of which each seed draws some. Schedules of their own add the other
 * kinds (new-disks.ts, wrong-folders.ts, nemesis.ts, member-changes.ts, aimed-faults.ts,
 * short-pauses.ts, large-store.ts).
 */
export const RANDOM_SIM_FAULT_KINDS: readonly SimFaultKind[] = SIM_FAULT_KINDS.filter(
  (kind) => DESCRIPTORS[kind].draw !== undefined,
);

/** Draws a simulated fault of this kind, or a crash when a cluster of this size cannot have it. */
export function randomFault(kind: SimFaultKind, draw: FaultRandomizer): SimFaultAction {
  const options = DESCRIPTORS[kind].draw?.(draw) ?? null;
  return options === null
    ? { kind: 'crash', ...randomCrashOptions(draw) }
    : ({ kind, ...options } as SimFaultAction);
}

export function injectSimFault(fault: SimFaultAction, context: SimFaultContext): void {
  DESCRIPTORS[fault.kind].inject(fault as never, context);
}

export function describeSimFault(fault: ScheduledSimFault): string {
  const { atMs, kind, ...options } = fault;
  const words = Object.entries(options).map(
    ([name, value]) => `${name} ${formatOptionValue(value)}`,
  );
  return [`${(atMs / 1_000).toFixed(3)} s`, kind, ...words].join('  ');
}

function formatOptionValue(value: unknown): string {
  if (Array.isArray(value)) {
    return value.map((each) => (Array.isArray(each) ? each.join(',') : String(each))).join(' / ');
  }
  return typeof value === 'number' ? String(Math.round(value * 1_000) / 1_000) : String(value);
}
