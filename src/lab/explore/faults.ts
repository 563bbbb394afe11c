/** The faults that the search aims at the calls of programs, and their text in a replay line. */
import { formatDuration } from '../../base/text/duration.ts';
import type { ExploreFaultKind } from './api.ts';

/** The moment of a call at which a fault strikes. The moments of a write also include those of any call. */
export type Moment = 'call' | 'write' | 'result' | 'result-in-main' | 'result-with-watch';

/** The search tries the kinds in this order: first those that find the most bugs in the least time. */
export const MOMENTS: Readonly<Record<ExploreFaultKind, Moment>> = {
  delay: 'call',
  'lose-reply': 'write',
  crash: 'result-in-main',
  compact: 'result-with-watch',
  pause: 'write',
  'cut-off': 'result',
  'lose-request': 'call',
  'pause-after': 'result',
  'late-request': 'write',
  'kill-leader': 'call',
};

export const FAULT_KINDS = Object.keys(MOMENTS) as readonly ExploreFaultKind[];

export interface ProgramFault {
  readonly kind: ExploreFaultKind;
  readonly program: string;
  /** Counts the program's calls and watch events from 1, across restarts. */
  readonly call: number;
  /** The length of a `delay`, if it is not the default. */
  readonly ms?: number;
}

export const PROGRAM_NAME = /^[\p{L}\p{N}][\p{L}\p{N}._@-]{0,63}$/u;
export const FAULT_MARK = '⚡';
const NO_FAULTS = 'no faults';

export function formatFaults(faults: readonly ProgramFault[]): string {
  const format = ({ kind, program, call, ms }: ProgramFault): string =>
    `${kind}${ms === undefined ? '' : ` ${formatDuration(ms)}`} at ${program}#${call}`;
  return faults.map(format).join(', ') || NO_FAULTS;
}

/** Returns null if the text is not one that `formatFaults` writes. */
export function parseFaults(text: string): readonly ProgramFault[] | null {
  if (text.trim() === NO_FAULTS) return [];
  const faults: ProgramFault[] = [];
  for (const part of text.split(',')) {
    const [, name, ms, program, call] = /^([a-z-]+)(?:(?<=^delay) (\d{1,5})ms)? at (\S+)#([1-9]\d*)$/.exec(part.trim()) ?? [];
    const kind = FAULT_KINDS.find((each) => each === name);
    if (kind === undefined || program === undefined) return null;
    faults.push({ kind, program, call: Number(call), ...(ms !== undefined && { ms: Number(ms) }) });
  }
  return faults;
}
