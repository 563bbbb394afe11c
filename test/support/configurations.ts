import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import type { MembershipConfiguration } from '../../src/protocol/raft/log-entry.ts';

/** One node for each letter. */
export const ids = (letters: string): NodeId[] => [...letters].map(asNodeId);

export function membersOf(voters: string, outgoing = '', learners = ''): MembershipConfiguration {
  return { voters: ids(voters), outgoing: ids(outgoing), learners: ids(learners) };
}
