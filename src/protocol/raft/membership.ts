/** Which configurations of members are valid, and why a change or a peer is refused. */
import { asNodeId, type NodeId } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { MembershipConfiguration } from './log-entry.ts';

/** Validates a member configuration from parsed JSON; null if it is invalid. */
export function validateConfiguration(value: unknown): MembershipConfiguration | null {
  if (typeof value !== 'object' || value === null) return null;
  const voters = namesIn(value, 'voters');
  const outgoing = namesIn(value, 'outgoing');
  const learners = namesIn(value, 'learners');
  if (voters === null || outgoing === null || learners === null || voters.length === 0) return null;
  if (learners.some((id) => voters.includes(id) || outgoing.includes(id))) return null;

  const joining = namesIn(value, 'joining') ?? [];
  const removed = namesIn(value, 'removed', Number.POSITIVE_INFINITY) ?? [];
  const addresses = addressesIn(value);
  return {
    voters,
    outgoing,
    learners,
    ...(joining.length === 0 ? {} : { joining }),
    ...(addresses === null ? {} : { addresses }),
    ...(removed.length === 0 ? {} : { removed }),
  };
}

function namesIn(
  value: object,
  field: string,
  most: number = LIMITS.maxNodes,
): readonly NodeId[] | null {
  const names: unknown = Object.getOwnPropertyDescriptor(value, field)?.value;
  if (!Array.isArray(names) || names.length > most) return null;
  const distinct = new Set<NodeId>();
  for (const name of names) {
    if (typeof name !== 'string' || name === '') return null;
    distinct.add(asNodeId(name));
  }
  return distinct.size === names.length ? [...distinct] : null;
}

function addressesIn(value: object): Readonly<Record<string, string>> | null {
  const addresses: unknown = Object.getOwnPropertyDescriptor(value, 'addresses')?.value;
  if (typeof addresses !== 'object' || addresses === null || Array.isArray(addresses)) return null;
  const texts = Object.entries(addresses).filter(
    (pair): pair is [string, string] => typeof pair[1] === 'string',
  );
  return Object.fromEntries(texts);
}

export const MEMBERSHIP_REFUSAL_REASONS = [
  'change-under-way',
  'would-stop-writes',
  'unknown-member',
  'already-member',
  'former-member',
  'not-caught-up',
  'too-many-members',
  'last-voter',
] as const;
export type MembershipRefusalReason = (typeof MEMBERSHIP_REFUSAL_REASONS)[number];

export interface AdmissionRefusal {
  /**
   * `joining` ends by itself, once a leader has sent the members to the node that waits to join.
   */
  readonly kind: 'members' | 'joining';
  readonly hint: string;
}
