import type { Applicant } from '../../../../src/store/net/peers/disk-judge.ts';
import type { DiskClaim } from '../../../../src/store/net/peers/disk-messages.ts';

export const HERE = 'ws://127.0.0.1:7003/';
export const THERE = 'ws://127.0.0.1:7004/';

export const run = (number: number, term: number, index: number): DiskClaim['runs'][number] => ({
  number,
  id: `run ${number}`,
  term,
  index,
});

export const claimOf = (changes: Partial<DiskClaim> = {}): DiskClaim => ({
  disk: 'A',
  beganEmpty: true,
  runs: [run(1, 0, 0), run(2, 3, 10)],
  process: 'first',
  url: HERE,
  state: 'whole',
  last: { term: 3, index: 20 },
  committed: { term: 3, index: 10 },
  ...changes,
});

export const applicantOf = (claim: DiskClaim, ip = '127.0.0.1'): Applicant => ({ claim, url: claim.url, ip });
