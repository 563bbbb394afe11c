/** The reasons why a running member refuses all calls. The first one that applies counts. */
import type { ErrorKind } from '../../base/errors.ts';
import { describeHalt, type Halt } from './halt.ts';
import { describeStateDivergence, type StateDivergence } from './state-comparison.ts';

export interface MemberCondition {
  readonly id: string;
  /** What the member has found itself: lost files, or a conflict with the leader. It lasts until an operator steps in. */
  readonly halt: Halt | null;
  /** A peer's verdict on its disk or its process. A refill ends it. */
  readonly suspension: Halt | null;
  readonly divergence: StateDivergence | null;
  readonly isStopping: boolean;
}

export interface NotServing {
  readonly reason: 'diverged' | 'halted' | 'suspended' | 'stopping';
  /** What a call fails with. */
  readonly error: ErrorKind;
  readonly detail: string;
}

interface Row extends Omit<NotServing, 'detail'> {
  /** Returns null if the reason does not apply. */
  readonly describe: (member: MemberCondition) => string | null;
}

const REASONS: readonly Row[] = [
  {
    reason: 'diverged',
    error: 'NOT_LEADER',
    describe: ({ id, divergence }) => (divergence?.stopped === true ? describeStateDivergence(id, divergence) : null),
  },
  { reason: 'halted', error: 'NOT_LEADER', describe: ({ id, halt }) => halt && describeHalt(id, halt) },
  { reason: 'suspended', error: 'NOT_LEADER', describe: ({ id, suspension }) => suspension && describeHalt(id, suspension) },
  { reason: 'stopping', error: 'SHUTTING_DOWN', describe: ({ id, isStopping }) => (isStopping ? `${id} is stopping.` : null) },
];

export function findNotServing(member: MemberCondition): NotServing | null {
  for (const { reason, error, describe } of REASONS) {
    const detail = describe(member);
    if (detail !== null) return { reason, error, detail };
  }
  return null;
}
