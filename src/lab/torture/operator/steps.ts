/** Sequences that several procedures share. */
import { rmSync } from 'node:fs';
import { poll } from '../../../base/wait.ts';
import type { Operator } from './operator.ts';
import { withSlowdown } from './slowdown.ts';

/** Few heartbeats, so that several runs can share a machine. */
const TIMING = '--heartbeat-ms 150 --election-ms 750';
/** Time in which nodes that must not elect a leader would do so. */
const ELECTION_CHANCE_MS = 2_500;

/** Replaces the operator's folder with that of a new cluster, and starts its nodes. */
export async function createCluster(op: Operator, command: string, count: number): Promise<void> {
  rmSync(op.site.path('prod'), { recursive: true, force: true });
  const nodes: string[] = [];
  while (nodes.length < count) nodes.push(`--node ${op.newName()}=${await op.site.newAddress()}`);
  await op.command(`${command} ${nodes.join(' ')} ${TIMING} --out prod`, {
    writes: ['.'],
    done: /is not empty/,
  });
  for (const id of op.members) op.site.install(id);
  await op.settle();
}

export async function electsLeader(op: Operator, ids: readonly string[]): Promise<boolean> {
  const probe = async (): Promise<boolean> => {
    const statuses = await Promise.all(
      ids.map((id) => op.until(`${id} does not start`, () => op.status(id))),
    );
    return statuses.some(({ role }) => role === 'leader');
  };

  return (
    (await probe()) ||
    (await poll(probe, {
      timeoutMs: withSlowdown(ELECTION_CHANCE_MS),
      intervalMs: 250,
      signal: op.signal,
    })) === true
  );
}

export function lastNumber(output: string, pattern: RegExp): number {
  const digits = [...output.matchAll(pattern)].at(-1)?.[1];
  if (digits === undefined) throw new Error(`the command does not say what it keeps: ${output}`);
  return Number(digits);
}
