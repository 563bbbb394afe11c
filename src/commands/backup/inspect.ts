/** `inspect DIR`: prints what a stopped node has on its disk. */

import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { alignTextColumns } from '../../base/text/columns.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import type { LogEntry, MembershipConfiguration } from '../../protocol/raft/log-entry.ts';
import type {
  DataDirectoryInspection,
  StartVerdict,
  StorageDamage,
} from '../../store/offline/inspection.ts';
import { readStoppedNodeData } from '../../store/offline/stopped-node.ts';
import { formatRaftLogRow } from '../../store/replica/log-row.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';

const WRONG_PATH_ADVICE =
  'A local node has its folder in that of its cluster; to list those: raftkv-tui ls';
const FILE_ADVICE = 'To check a backup: raftkv-tui backup --verify FILE';

/**
 * Inspects a stopped node's disk and prints what is on it. Resolves with exit code 5 if anything is
 * damaged, else 0.
 */
export async function runInspectCommand({
  io,
  globals,
  args,
  flags,
}: CliCommandInvocation<'inspect'>): Promise<number> {
  const path = args[0] ?? '.';
  const data = await readStoppedNodeData(path, existsSync(path) ? FILE_ADVICE : WRONG_PATH_ADVICE);
  const newest = newestEntries(data, flags.entries);
  await printLinesOrJson(io, globals, toLines(data, newest), toJson(data, newest));
  return data.damage.length === 0 ? 0 : 5;
}

function newestEntries(
  { entries, last }: DataDirectoryInspection,
  count: number,
): readonly LogEntry[] {
  const newest: LogEntry[] = [];
  for (const entry of entries) if (entry.index > last.index - count) newest.push(entry);
  return newest;
}

function toLines(data: DataDirectoryInspection, newest: readonly LogEntry[]): readonly string[] {
  const { owner, hardState, snapshot, snapshots, segments, entries, offset, last, commitIndex } =
    data;
  const bytes = segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const vote =
    hardState === null ? 'lost' : `${hardState.term}, voted for ${hardState.votedFor ?? 'nobody'}`;
  const range =
    entries.length === 0
      ? `no entry after ${offset.index}`
      : `entries ${offset.index + 1} to ${last.index}`;

  const state =
    snapshot === null
      ? []
      : [
          `${formatCountWithNoun(snapshot.machine.size, 'key')} at revision ${snapshot.machine.revision}`,
        ];

  const rows = [
    ['node', `${owner.nodeId} of cluster ${owner.clusterId}`],
    ['data', data.dir],
    ['format', describeFormat(data)],
    ['term', hardState?.repairFrom == null ? vote : `${vote}; it repairs its log and has no vote`],
    ['log', `${range}, last of term ${last.term}, committed up to ${commitIndex} or more`],
    ['', `${formatCountWithNoun(segments.length, 'segment')}, ${formatByteSize(bytes)}`],
    ['members', describeMembers(data.configuration)],
    ...snapshots.map(({ last: end, sizeBytes }, i) => [
      i === 0 ? 'snapshots' : '',
      [
        `up to entry ${end.index} of term ${end.term}, ${formatByteSize(sizeBytes)}`,
        ...(i === snapshots.length - 1 ? state : []),
      ].join(', '),
    ]),
    ...(data.tornBytes === 0
      ? []
      : [
          [
            'unfinished',
            `${formatByteSize(data.tornBytes)} of an unfinished write that was never acknowledged`,
          ],
        ]),
    ...data.damage.map((damage, i) => [i === 0 ? 'DAMAGE' : '', describeStorageDamage(damage)]),
    ...(data.damage.length === 0 ? [] : [['start', describeStart(data)]]),
  ];

  const log = newest
    .map(formatRaftLogRow)
    .map(({ index, term, text }) => [String(index), `term ${term}`, text]);

  return [
    ...alignTextColumns(rows),
    ...(log.length === 0 ? [] : ['', 'newest entries', ...alignTextColumns(log, [0])]),
  ];
}

const describeStorageDamage = ({ file, offset, detail }: StorageDamage): string =>
  `${file}${offset === null ? '' : ` at byte ${offset}`}: ${detail}`;

const START_VERDICTS: Readonly<Record<StartVerdict, string>> = {
  starts: 'The node can start, and this damage costs it no entry.',
  'lost-entries':
    'The node can start only as one of several members, whose leader repairs its log. Otherwise, use recover.',
  'lost-vote':
    'The node cannot start without its last vote. Use refill if the other nodes serve, and recover if they cannot.',
};

function describeStart({ damage, start }: DataDirectoryInspection): string {
  const isHarmless = damage.every(({ harmless }) => harmless === true);
  return isHarmless
    ? 'The damage is harmless: the node can start, and does not need those bytes.'
    : START_VERDICTS[start];
}

function describeFormat({ dir, formatMark: mark }: DataDirectoryInspection): string {
  if (mark === null && /^old-\d{4}-/.test(basename(dir))) {
    return 'unknown, because data that were set aside may lack their mark';
  }
  if (mark === null) return '4 or older, which release 0.4.0 can open';
  return `${mark.format}, which needs release ${mark.release} or newer`;
}

function describeMembers(configuration: MembershipConfiguration | null): string {
  if (configuration === null) return 'as its node.json says';
  const { voters, outgoing, learners } = configuration;
  const others = [
    ...(outgoing.length === 0 ? [] : [`leaving: ${outgoing.join(', ')}`]),
    ...(learners.length === 0 ? [] : [`learners: ${learners.join(', ')}`]),
  ];
  return [voters.join(', '), ...others].join('; ');
}

function toJson(data: DataDirectoryInspection, newest: readonly LogEntry[]): object {
  const { owner, hardState, snapshot, entries, offset, last } = data;
  return {
    node: owner.nodeId,
    clusterId: owner.clusterId,
    dir: data.dir,
    formatMark: data.formatMark,
    term: hardState?.term ?? null,
    votedFor: hardState?.votedFor ?? null,
    repairing: hardState?.repairFrom != null,
    log: {
      first: entries.length === 0 ? null : offset.index + 1,
      last: last.index,
      lastTerm: last.term,
      committed: data.commitIndex,
    },
    segments: data.segments,
    snapshots: data.snapshots.map(({ file, last: end, sizeBytes }) => ({
      file,
      index: end.index,
      term: end.term,
      sizeBytes,
    })),
    state:
      snapshot === null
        ? null
        : { keys: snapshot.machine.size, revision: snapshot.machine.revision },
    members: data.configuration,
    tornBytes: data.tornBytes,
    damage: data.damage,
    start: data.start,
    entries: newest.map(formatRaftLogRow).map(({ commands: _, ...row }) => row),
  };
}
