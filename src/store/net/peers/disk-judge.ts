/** Decides whether a disk continues the one that this node has seen of a member (docs/decisions/0017-one-disk.md). */
import { z } from 'zod';
import { lazyValue } from '../../../base/once.ts';
import { sameUrl } from '../../../base/same-url.ts';
import { type DiskClaim, type DiskPosition, isAtLeast, MAX_RUNS } from './disk-messages.ts';

const MAX_FORMER_DISKS = 8;

export const knownDiskSchema = lazyValue(() =>
  z.object({
    /** Null for a release that sends no claim. */
    disk: z.string().nullable(),
    run: z.object({ number: z.number(), id: z.string() }).nullable(),
    /** The ids of that run and of earlier ones, also on former disks. Release 0.4.0 keeps none. */
    runIds: z.array(z.string()).optional(),
    /** The most that the member has acknowledged or reported in that run. */
    term: z.number(),
    index: z.number(),
    url: z.string(),
    ip: z.string(),
    /** The disks that this one has replaced, and the address that the member has left. */
    formerDisks: z.array(z.string()),
    formerUrl: z.string().nullable(),
  }),
);
/** What this node remembers of a member's disk. */
export type KnownDisk = z.infer<ReturnType<typeof knownDiskSchema>>;

/** A process that connects in the name of a member. */
export interface Applicant {
  /** Null before release 0.4.0. */
  readonly claim: DiskClaim | null;
  readonly url: string;
  readonly ip: string;
}

/** Whether the applicant may lack something that its member has promised. `memberUrl` is the member's present address. */
export function judgeDisk(known: KnownDisk | undefined, { claim, url }: Applicant, memberUrl: string): 'current' | 'older' {
  if (known === undefined) return 'current';
  if (claim === null) {
    const hasLeft = known.formerUrl !== null && sameUrl(url, known.formerUrl) && !sameUrl(url, memberUrl);
    return hasLeft ? 'older' : 'current';
  }
  // An empty disk asks all members before it promises anything, unless it takes its cluster for new.
  if (claim.state === 'empty') return claim.isFirstStart === true && !isAtLeast(claim.last, known) ? 'older' : 'current';
  // A majority serves with this disk, and has brought it further than this node knows. Any lost entries show as a conflict.
  const hasOvertaken = claim.isServing === true && isAtLeast(claim.committed, known);
  return hasOvertaken || continues(known, claim) ? 'current' : 'older';
}

/** Whether a disk is an earlier state of the known one, and has stored no entry since it was restored or copied. */
export function isEarlierImage(known: KnownDisk | undefined, { committed, last, runs }: DiskClaim): boolean {
  const knownIds = known?.runIds ?? [known?.run?.id];
  const lastShared = runs.findLastIndex(({ id }) => knownIds.includes(id));
  const firstOwn = runs[lastShared + 1];
  if (lastShared === -1) return false;
  return firstOwn === undefined || (last.index <= firstOwn.index && committed.term <= firstOwn.term);
}

function continues(known: KnownDisk, claim: DiskClaim): boolean {
  const { run } = known;
  if (claim.disk !== known.disk || run === null) {
    if (known.formerDisks.includes(claim.disk)) return false;
    const isBeingFilled = claim.state === 'repairing' || (claim.beganEmpty && claim.disk !== known.disk);
    return isBeingFilled ? claim.last.term >= known.term : isAtLeast(claim.last, known);
  }
  const same = claim.runs.find(({ number }) => number === run.number);
  const next = claim.runs.find(({ number }) => number > run.number);
  // A history that begins after the known run was shortened.
  const hasRun = same === undefined ? next !== undefined : same.id === run.id;
  return hasRun && isAtLeast(next ?? claim.last, known);
}

/** Returns what to remember once an admitted process has shown that its disk is at `position`. */
export function adoptDisk(
  before: KnownDisk | undefined,
  { claim, url, ip }: Applicant,
  { term, index }: DiskPosition,
): KnownDisk {
  const last = claim?.runs.at(-1);
  const disk = claim?.disk ?? null;
  const replaced = before?.disk == null || disk === null ? [] : [before.disk];
  return {
    disk,
    run: last === undefined ? null : { number: last.number, id: last.id },
    runIds: [...new Set([...(before?.runIds ?? []), ...(claim?.runs ?? []).map(({ id }) => id)])].slice(-2 * MAX_RUNS),
    term,
    index,
    url,
    ip,
    formerDisks: [...(before?.formerDisks ?? []), ...replaced].filter((id) => id !== disk).slice(-MAX_FORMER_DISKS),
    formerUrl: before === undefined || sameUrl(before.url, url) ? (before?.formerUrl ?? null) : before.url,
  };
}
