/** Describes the options of a simulated run for people, as rows of a name and a value. */

import { drawLimitedTokens } from './clients/client-settings.ts';
import { describeDifferences } from './faults/differences.ts';
import type { SimClusterFirstStartPlan } from './faults/first-start.ts';
import { describeUnhealedSimFault } from './faults/unhealed-fault.ts';
import type { MillisecondRange } from './machine/disk.ts';
import { describeDistances } from './machine/distances.ts';
import type { SimOptions } from './options.ts';

function firstStartWords({ delaysMs, isConfirmed }: SimClusterFirstStartPlan): string {
  const lastMs = Math.round(Math.max(0, ...delaysMs));
  return `${lastMs === 0 ? 'all at once' : `within ${lastMs} ms`}, ${isConfirmed ? 'confirmed as a new cluster' : 'unconfirmed'}`;
}

function describeLimitedTokens(options: SimOptions): string {
  // A client is named after its kind: caller, bursts, program, or program for etcd.
  const kinds = [
    'c',
    options.bursts && 'b',
    options.programs && 'p',
    options.transactions?.etcdApi && 'e',
  ];
  const names = drawLimitedTokens(options).map(({ name }) => name);
  return names.filter((name) => kinds.includes(name.charAt(0))).join(', ') || 'none';
}

function describeTransactions({ transactions }: SimOptions): string {
  if (transactions === null) return 'none';
  const { byteValues, leaseTtlMs, share } = transactions;
  const [least, most] = leaseTtlMs;
  return `${share * 100} % of the operations, leases of ${least} to ${most} ms, ${byteValues * 100} % of the values are bytes${transactions.etcdApi === true ? ", through etcd's API" : ''}`;
}

export function formatSimOptions(
  options: SimOptions,
): readonly (readonly [name: string, value: string])[] {
  const span = ([from, to]: MillisecondRange, unit: string): string => `${from} to ${to} ${unit}`;
  const { leases } = options;
  const { sessionLimits, historyLimits, queueLimits } = options.memberLimits;
  const limits = Object.entries(options.limits).map(([name, limit]) => `${name} ${limit}`);
  const mix = Object.entries(options.mix).map(
    ([name, share]) => `${name} ${Math.round(share * 100)} %`,
  );

  return [
    ['seed', String(options.seed)],
    ['nodes', String(options.nodes)],
    ['virtual seconds', String(options.seconds)],
    [
      'clients',
      `${options.clients}, ${options.clientsPerSession} in a session, an operation every ${span(options.thinkMs, 'ms')}`,
    ],
    [
      'patience',
      `${options.attemptMs} ms for a call, ${options.patienceMs} ms for an operation, ${options.meekness * 100} % of refusals accepted, ${options.strayShare * 100} % of requests disturbed`,
    ],
    ['limited tokens', describeLimitedTokens(options)],
    [
      'programs',
      options.programs === null ? 'none' : `two, whose last fault is: ${options.programs}`,
    ],
    ['aged', options.aged ? 'yes' : 'no'],
    ['little memory', options.littleMemory?.join(', ') ?? 'none'],
    [
      'quiet snapshots',
      options.quietMs === undefined ? 'no' : `after ${options.quietMs} ms without writes`,
    ],
    ['bursts', options.bursts ? 'yes' : 'no'],
    ['calls of format 7', options.bulk ? 'yes' : 'no'],
    ['operations', mix.join(', ')],
    ['transactions', describeTransactions(options)],
    ['reads', `${options.readsAnywhere * 100} % put to any node`],
    [
      'leases',
      leases === null
        ? 'none'
        : `${leases.leaseMs} ms, clocks run ${leases.clocksRunAlike ? 'alike' : 'oddly'}, ${leases.share * 100} % of reads by lease`,
    ],
    ['differences', describeDifferences(options.differences)],
    ['keys', `${options.keys}, values up to ${options.valueUnits} characters`],
    ['values at the limits', options.drawsEdges ? 'yes' : 'no'],
    ['latency', span(options.latencyMs, 'ms')],
    ['distances', describeDistances(options.distances)],
    ['cuts', options.cutsAreFirewalls ? 'stop all packets' : 'drop only messages'],
    ['sync', span(options.syncMs, 'ms')],
    ['segment', `${options.segmentBytes} bytes`],
    [
      'limits',
      `${limits.join(', ') || 'as usual'}, ${options.applySlice} entries applied at a time`,
    ],
    [
      'members',
      `${sessionLimits.sessions} sessions of ${sessionLimits.sessionReplies} answers, ${historyLimits.changes} changes of history, ${queueLimits.proposalQueue} writes and ${queueLimits.readQueue} reads in the queue`,
    ],
    [
      'snapshots',
      `every ${options.snapshotEntries} entries or ${options.snapshotUnits} characters; ${options.logTail} entries or ${options.logTailUnits} characters kept behind them`,
    ],
    ...faultRows(options),
  ];
}

function faultRows(options: SimOptions): readonly (readonly [name: string, value: string])[] {
  const { ailment } = options;
  return [
    [
      'faults',
      `${options.faults} of ${options.faultKinds.length} kinds: ${options.faultKinds.join(', ')}`,
    ],
    ['aimed faults', options.aimsFaults ? 'yes' : 'no'],
    ['short pauses', options.shortPauses ? 'yes' : 'no'],
    ['quota', options.quotaBytes === null ? 'none' : `${options.quotaBytes} bytes`],
    ['first start', firstStartWords(options.firstStart)],
    ['lost disks', options.lostDisks === 'none' ? 'none' : `of a ${options.lostDisks}`],
    ['wrong folders', options.folders],
    ['hardship', options.hardship ?? 'none'],
    ['member changes', String(options.memberChanges)],
    ['upgrade', options.upgrades ? 'from the last release, one node at a time' : 'none'],
    ['storm', options.storm ?? 'none'],
    ['left unhealed', ailment === null ? 'nothing' : describeUnhealedSimFault(ailment)],
    ['last crash', options.lastCrash ? 'of the leader, when the load is over' : 'none'],
  ];
}
