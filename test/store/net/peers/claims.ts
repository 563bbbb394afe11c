import { createDiskClaim, type DiskFacts } from '../../../../src/store/net/peers/disk-claim.ts';
import type { Applicant } from '../../../../src/store/net/peers/disk-judge.ts';
import type {
  DiskClaim,
  DiskHistory,
  DiskPosition,
} from '../../../../src/store/net/peers/disk-messages.ts';

export const HERE = 'ws://127.0.0.1:7003/';
export const THERE = 'ws://127.0.0.1:7004/';

export const run = (number: number, term: number, index: number): DiskClaim['runs'][number] => ({
  number,
  id: `run ${number}`,
  term,
  index,
});

export type Facts = Partial<
  Omit<DiskFacts, 'history' | 'lastEntry' | 'servesWith'> & DiskHistory
> & {
  readonly isServing?: boolean;
  /** Default: an entry at `last`. Null if it is compacted. */
  readonly lastEntry?: (DiskPosition & { readonly time?: number; readonly data?: string }) | null;
};

/**
 * The claim that `DiskGuard` sends for these facts. By default, the node is a voter that has not
 * met a leader since its start.
 */
export function claimOf(facts: Facts = {}): DiskClaim {
  const {
    disk = 'A',
    beganEmpty = true,
    runs = [run(1, 0, 0), run(2, 3, 10)],
    isServing,
    ...others
  } = facts;

  const { last = { term: 3, index: 20 }, lastEntry = last.index === 0 ? null : last } = facts;
  return createDiskClaim({
    process: 'first',
    url: HERE,
    state: 'whole',
    committed: { term: 3, index: Math.min(10, last.index) },
    isVoter: true,
    isFirstStart: false,
    ...others,
    history: { disk, beganEmpty, runs },
    last,
    servesWith: isServing ? 'n1' : null,
    lastEntry: lastEntry === null ? undefined : { time: 0, data: '', ...lastEntry },
  } as DiskFacts);
}

export const applicantOf = (claim: DiskClaim, ip = '127.0.0.1'): Applicant => ({
  claim,
  url: claim.url,
  ip,
});
