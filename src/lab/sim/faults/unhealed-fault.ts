/** Kinds of the one simulated fault that remains after all other faults are healed. */

export const SIM_UNHEALED_FAULT_KINDS = [
  'alone',
  'deaf',
  'mute',
  'one-link',
  'one-way-link',
  'hung-disk',
  'paused',
] as const;

export interface UnhealedSimNodeFault {
  readonly kind: (typeof SIM_UNHEALED_FAULT_KINDS)[number];
  readonly ofLeader: boolean;
  /**
   * Whether the simulated leader then transfers its role to the faulty node, if that is another
   * node.
   */
  readonly isHandedLead: boolean;
}

export function describeUnhealedSimFault({
  kind,
  ofLeader,
  isHandedLead,
}: UnhealedSimNodeFault): string {
  if (ofLeader) return `${kind} leader`;
  return isHandedLead ? `${kind} node that is handed the lead` : `${kind} node`;
}
