/**
 * Defines when a running member does not serve. Its calls, its health pages and the readers of its
 * status all use this.
 */
import type { ErrorKind } from '../../base/errors.ts';
import { describeStateDivergence, type StateDivergence } from './divergence.ts';
import { describeHalt, type Halt } from './halt.ts';

export interface MemberCondition {
  readonly id: string;
  /**
   * What the member has found itself: lost files, or a conflict with the leader. It lasts until an
   * operator steps in.
   */
  readonly halt: Halt | null;
  /** A peer's verdict on its disk or its process. */
  readonly suspension: Halt | null;
  readonly divergence: StateDivergence | null;
  readonly isStopping: boolean;
}

interface Withdrawal {
  readonly reason: 'halted' | 'diverged';
  readonly detail: string;
}

export interface NotServing {
  readonly reason: Withdrawal['reason'] | 'stopping';
  /** What a call fails with. */
  readonly error: ErrorKind;
  readonly detail: string;
}

/** A member's status has these fields. */
interface Standing {
  readonly id: string;
  readonly halted?: Halt | null | undefined;
  readonly divergence?: StateDivergence | null | undefined;
}

/** Why a member has left its cluster although its process runs; null if it has not. */
export function findWithdrawal({ id, halted = null, divergence }: Standing): Withdrawal | null {
  const wrongData = divergence?.stopped === true ? describeStateDivergence(id, divergence) : null;
  // The sentence of a halt may call the data intact, so that of a divergence replaces it.
  if (halted !== null) return { reason: 'halted', detail: wrongData ?? describeHalt(id, halted) };
  return wrongData === null ? null : { reason: 'diverged', detail: wrongData };
}

/** Why a member refuses all calls; null if it accepts them. */
export function findNotServing({
  id,
  halt,
  suspension,
  divergence,
  isStopping,
}: MemberCondition): NotServing | null {
  const withdrawal = findWithdrawal({ id, halted: halt ?? suspension, divergence });
  if (withdrawal !== null) return { ...withdrawal, error: 'NOT_LEADER' };
  return isStopping
    ? { reason: 'stopping', error: 'SHUTTING_DOWN', detail: `${id} is stopping.` }
    : null;
}
