/**
 * The `can-stop` command: tells a script by its exit code whether writes continue without some
 * nodes.
 */
import type { NodeId } from '../../base/brand.ts';
import { poll } from '../../base/wait.ts';
import { judgeStop, type StopVerdict } from '../../explain/can-stop.ts';
import { isReporting } from '../../explain/diagnosis/reports.ts';
import { describeSecondHand } from '../../explain/diagnosis/second-hand.ts';
import { type CommandContext, defineCommand } from '../command.ts';
import { getRequiredArgument, nodeScope } from '../common-args.ts';
import { flag } from '../flag.ts';
import { parseNodeSet } from '../node-set.ts';

const REFRESH_MS = 1_000;
const RETRY_MS = 250;
/** A write that waits this long for a follower still meets its default deadline. */
const MAX_LAG_MS = 3_000;

export const CAN_STOP_COMMAND = defineCommand({
  name: 'can-stop',
  group: 'clusters',
  summary:
    'Check whether writes continue if these nodes stop now. Exit 0: yes; 1: no; 4: no node answers.',
  params: [
    { name: 'nodes', kind: 'node-set', summary: 'one node or several: n2, n1,n3', required: true },
  ],
  flags: { wait: flag.duration('wait this long for the answer to become yes') },
  examples: ['can-stop n2', 'can-stop n2 --wait 2m', 'can-stop n1,n3'],
  effect: 'reads',
  diagnoses: true,
  run: async (context, args) => {
    const { driver, signal } = context;
    await driver.refresh(REFRESH_MS);
    const nodes = parseNodeSet(getRequiredArgument(args, 'nodes'), nodeScope(context));
    let verdict = await judgeWithLag(context, nodes);
    const recheck = async (): Promise<boolean> => {
      await driver.refresh(REFRESH_MS);
      verdict = await judgeWithLag(context, nodes);
      return verdict.canStop;
    };

    const timeoutMs = args.flags.wait;
    if (timeoutMs !== null && !verdict.canStop) {
      await poll(recheck, { timeoutMs, intervalMs: RETRY_MS, signal });
    }

    if (driver.status().nodes.some(isReporting)) {
      return {
        lines: [verdict.text, ...verdict.reasons, ...describeSecondHand(driver.status())],
        json: { nodes, ...verdict },
        exit: verdict.canStop ? 0 : 1,
        prose: true,
      };
    }

    const text = 'No node answers, so it is unknown whether the cluster serves.';
    return { lines: [text], json: { nodes, ...verdict, text }, exit: 4, prose: true };
  },
});

/**
 * On a narrow link, even a few entries may take minutes. So the remaining voters must soon have all
 * that is committed now.
 */
async function judgeWithLag(
  { driver, signal, wall }: CommandContext,
  ids: readonly NodeId[],
): Promise<StopVerdict> {
  const cluster = driver.status();
  const first = judgeStop(cluster, ids);
  // A past or simulated cluster does not advance meanwhile.
  if (!first.canStop || wall !== undefined) return first;
  const commitIndex = cluster.nodes.find(({ id }) => id === cluster.leader)?.status?.commitIndex;
  const judge = (): StopVerdict => judgeStop(driver.status(), ids, commitIndex);
  const haveCaughtUp = (): boolean => judge().remaining.length >= first.remaining.length;
  const recheck = (): Promise<boolean> => driver.refresh(REFRESH_MS).then(haveCaughtUp);
  if (!haveCaughtUp()) await poll(recheck, { timeoutMs: MAX_LAG_MS, intervalMs: RETRY_MS, signal });
  return judge();
}
