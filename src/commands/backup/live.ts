/**
 * `recover --live` and `restore --live`: what they show and ask. cluster/recovery/live-recovery.ts
 * does the work.
 */

import { randomBytes } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { asRevision, asWallClockTime } from '../../base/brand.ts';
import { realClock } from '../../base/clock.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { formatLine, type TypedFlags } from '../../base/text/advised-line.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { splitTypedList } from '../../base/text/typed-list.ts';
import { formatCountWithNoun, joinWithConjunction as list } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import { COPIES_FOLDER } from '../../cluster/platform/platform-commands.ts';
import { readFolderAccess, readUrlAccess } from '../../drivers/native/open-driver.ts';
import type { ClusterAccess } from '../../hosting/deploy/node-folder.ts';
import { isPath } from '../../hosting/local/folder/home.ts';
import { isInNodeFolder } from '../../hosting/local/processes/find-cluster.ts';
import type { LivePlan } from '../../hosting/recovery/live-plan.ts';
import {
  countLaterChanges,
  type LiveOptions,
  type LiveRestore,
  type LiveResult,
  type LiveStage,
  recoverLive,
} from '../../hosting/recovery/live-recovery.ts';
import { MemberCalls, type Survey } from '../../hosting/recovery/member-calls.ts';
import type { RecoveryState } from '../../protocol/calls/recovery-methods.ts';
import { isDataFolder } from '../../store/offline/data-folder.ts';
import { idsOf, losesNothing, mayHaveKeys } from '../../store/offline/recovery/plan.ts';
import {
  type BackupDescription,
  BackupEncoder,
} from '../../store/storage/snapshots/backup-format.ts';
import { clusterSelectionFromOptions } from '../manage/stop.ts';
import { confirmLoss } from '../terminal/ask.ts';
import { isEtcdUrl } from '../terminal/etcd-target.ts';
import { explainOnInterrupt } from '../terminal/interrupt.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { ProgressBar } from '../terminal/progress-bar.ts';
import { describeIdentity, otherClusterError } from '../terminal/remote-clusters.ts';
import { StatusLine } from '../terminal/status-line.ts';
import { assertClusterNotReadOnly } from '../terminal/write-access.ts';
import { staleNotes } from './backup.ts';
import { verifyBackupFile } from './backup-file.ts';
import { LiveSources } from './live-sources.ts';
import {
  describeDisk,
  describeEffect,
  describeRecovered,
  describeRestored,
  quotaNotes,
  restoredJson,
} from './wording.ts';

type Invocation = CliCommandInvocation<'recover'> | CliCommandInvocation<'restore'>;

/** Throws a UsageError for a flag that belongs to the other form of the command. */
export function isLive({ flags }: Invocation): boolean {
  const { again, destroyed, empty, live, replace, ...others } = {
    again: false,
    empty: false,
    replace: false,
    ...flags,
  };
  if (again && !(live && replace)) {
    throw new UsageError(
      '--again needs --live and --replace, because it discards the changes since the last restore',
    );
  }
  if (!live && empty) throw new UsageError('--empty needs --live');
  if (empty && destroyed.length > 0) {
    throw new UsageError('--empty needs an answer from every member', {
      next: 'leave out --destroyed',
    });
  }
  if (!live && destroyed.length > 0) throw new UsageError('--destroyed needs --live');

  const isGiven = (value: unknown): boolean =>
    Array.isArray(value) ? value.length > 0 : value !== null && value !== false;
  if (live && Object.values(others).some(isGiven)) {
    throw new UsageError('--live keeps the members and settings of the deployment', {
      next: 'leave out the flags that set them',
    });
  }

  return live;
}

export async function recoverOverNetwork(
  invocation: CliCommandInvocation<'recover'>,
): Promise<number> {
  const { args, flags, globals, io } = invocation;
  const [folder] = args;
  if (flags.empty && folder !== undefined) {
    throw new UsageError('--empty reads no folder', { next: `leave out "${folder}"` });
  }
  if (flags.empty) return beginEmpty(invocation);
  if (folder === '') {
    throw new UsageError('the name of the folder is empty', {
      next: 'name the folder with the copies, or leave the argument out',
    });
  }

  const sources = new LiveSources(
    folder,
    commandLine(invocation, 'recover', [folder ?? COPIES_FOLDER]),
  );
  const describeSource = (plan: LivePlan): readonly string[] => {
    const { choice, warnings } = sources.describe(plan);
    // With --json, the question has all lines, but --yes skips it.
    if (globals.json && globals.yes) {
      for (const line of warnings) io.err.write(`${escapeForTerminal(line)}\n`);
    }
    return [...choice, ...warnings];
  };
  const result = await run(invocation, describeSource, (calls, survey) =>
    sources.prepare(calls, survey),
  );
  if (result === null) return 1;

  const { plan, successor } = result;
  const recovered = {
    from: sources.chosenCopy ?? successor.founder.id,
    keys: successor.keys,
    revision: successor.origin,
  };
  const json = {
    ...recovered,
    ...(plan !== null && { losesNothing: losesNothing(sources.countMemoryAsIntact(plan)) }),
    ...toJson(result),
  };
  await printLinesOrJson(
    io,
    globals,
    [describeRecovered(recovered), ...describeResult(result, globals)],
    json,
  );
  return 0;
}

/** This is the restore of a backup without keys, so it is refused if any member has some. */
async function beginEmpty(invocation: Invocation): Promise<number> {
  const readBackup: LiveRestore['readBackup'] = async (send) => {
    const encoder = new BackupEncoder(asRevision(0), asWallClockTime(Date.now()));
    const head = encoder.begin();
    const { bytes, keysHash } = encoder.end();
    await send(Buffer.concat([head, bytes]));
    return { keysHash, revision: 0 };
  };

  const warning = 'No member has any keys. If their volumes are only missing, mount those instead.';
  const advice = {
    whileServing: '--empty never deletes keys.',
    whileHalted: `To continue with these keys, run: ${commandLine(invocation, 'recover')}`,
  };

  const result = await run(
    invocation,
    () => [warning],
    () => ({ restore: { readBackup, mode: 'empty', advice } }),
  );
  if (result === null) return 1;

  const { keys, origin: revision } = result.successor;
  const lines = [
    `began an empty cluster; the revision is ${revision}`,
    ...describeResult(result, invocation.globals),
  ];

  await printLinesOrJson(invocation.io, invocation.globals, lines, {
    keys,
    revision,
    ...toJson(result),
  });

  return 0;
}

export async function restoreOverNetwork(
  invocation: CliCommandInvocation<'restore'>,
): Promise<number> {
  const { args, flags, globals, io } = invocation;
  const [path = '-', count] = args;
  if (count !== undefined) {
    throw new UsageError('--live keeps the members of the deployment', {
      next: `leave out "${count}"`,
    });
  }

  let backup: BackupDescription | undefined;
  const readBackup: LiveRestore['readBackup'] = async (send) => {
    const total =
      path === '-' || isDataFolder(path)
        ? null
        : ((await stat(path).catch(() => null))?.size ?? null);

    const bar = new ProgressBar(io.err, globals.quiet);
    let done = 0;
    backup = await verifyBackupFile(path, io, async (bytes, isCompressed) => {
      await send(bytes);
      done += bytes.length;
      bar.update({
        done,
        total: isCompressed ? null : total,
        count: Math.round(done / 1_024),
        noun: 'KiB',
      });
    }).finally(() => bar.end());

    return backup;
  };

  const describeSource = (plan: LivePlan): readonly string[] =>
    backup === undefined ? [] : [...describeBackup(backup, plan), ...describeReplaced(plan)];
  const mode = flags.replace ? 'replace' : 'restore';
  const restore: LiveRestore = {
    readBackup,
    mode,
    again: flags.again,
    advice: adviseOnKeys(invocation, path),
  };

  const result = await run(invocation, describeSource, () => ({ restore }));
  if (result === null || backup === undefined) return 1;

  const { members, plan, successor } = result;
  const [summary, ...details] = describeRestored(
    backup,
    successor.origin,
    members[0]?.clusterName ?? '',
  );

  const undo = formatLine('argv', 'restore', ['FOLDER'], {
    live: true,
    replace: true,
    ...globals.clusterFlags,
  });

  const laterChanges = Math.max(0, ...members.map(countLaterChanges));
  const lines = [
    plan === null ? `already ${summary}` : `${summary}`,
    ...details,
    ...(plan === null ? [`  kept:      ${formatCountWithNoun(laterChanges, 'later change')}`] : []),
    ...describeResult(result, globals),
    ...(plan?.members.some(mayHaveKeys)
      ? [`  to undo it, copy that old data to FOLDER on this machine, and run: ${undo}`]
      : []),
    ...quotaNotes(backup, quotaOf(members)),
  ];

  if (plan === null) {
    const again = commandLine(invocation, 'restore', [path], { replace: true, again: true });
    const note = `This backup was restored before, so nothing was changed. To load it again, which discards any later changes, run: ${again}`;
    io.err.write(`${escapeForTerminal(note)}\n`);
  }

  const repeat = plan === null && { alreadyRestored: true, laterChanges };
  await printLinesOrJson(io, globals, lines, {
    ...restoredJson(backup, successor.origin),
    ...toJson(result),
    ...repeat,
  });

  return 0;
}

function adviseOnKeys(invocation: Invocation, path: string): LiveRestore['advice'] {
  const replace = commandLine(invocation, 'restore', [path], { replace: true });
  const whileServing = `To replace these keys with the backup, run: ${replace}`;
  const again = commandLine(invocation, 'restore', [path], { replace: true, again: true });
  return {
    whileServing,
    afterChanges: `To keep the store as it is, leave out --replace. To load the backup again, run: ${again}`,
    whileHalted: `${whileServing}\nTo keep them instead, run: ${commandLine(invocation, 'recover')}`,
  };
}

/** A command for the same deployment. It is confirmed with --yes only if this one was. */
function commandLine(
  { flags, globals }: Invocation,
  name: string,
  args: readonly string[] = [],
  own: TypedFlags = {},
): string {
  return formatLine('argv', name, args, {
    live: true,
    ...own,
    ...globals.clusterFlags,
    destroyed: flags.destroyed,
    yes: globals.yes,
  });
}

type SourceOptions = Pick<LiveOptions, 'restore' | 'findBetterData' | 'withDamagedFiles'>;

async function run(
  invocation: Invocation,
  describeSource: (plan: LivePlan) => readonly string[],
  prepareSource: (calls: MemberCalls, survey: Survey) => SourceOptions | Promise<SourceOptions>,
): Promise<LiveResult | null> {
  const { flags, globals, io } = invocation;
  const progress = new StatusLine(io.err, globals.quiet);
  let stage: LiveStage | null = null;
  using _ = explainOnInterrupt(() => {
    progress.end();
    io.err.write(
      `\n${describeInterruption(invocation, stage).map(escapeForTerminal).join('\n')}\n`,
    );
  });

  const access = await readAccess(invocation);
  using calls = new MemberCalls(access, realClock);
  const survey = await calls.survey();
  assertMayReplace(invocation, access.urls, survey);
  const name = globals.remote?.name ?? survey.states[0]?.clusterName ?? '';
  const confirm = (plan: LivePlan): Promise<boolean> => {
    const lines = [...describeMembers(plan), ...describeSource(plan), ...describeEffect(plan)];
    if (!globals.json) for (const line of lines) io.err.write(`${escapeForTerminal(line)}\n`);
    const without = plan.silent.size === 0 ? '' : `, without ${list([...plan.silent.keys()])}`;
    const question = `${list(idsOf(plan.members))} will leave the old cluster for a new one${without}`;
    return confirmLoss(invocation, globals.json ? [...lines, question].join(' ') : question, name);
  };

  const options = {
    calls,
    clock: realClock,
    attempt: randomBytes(16).toString('hex'),
    destroyed: flags.destroyed.flatMap(splitTypedList),
    clusterFlags: globals.clusterFlags,
    confirm,
    onProgress: (text: string) => progress.show(text),
    onStage: (next: LiveStage) => {
      stage = next;
    },
  };

  return await recoverLive({ ...options, ...(await prepareSource(calls, survey)) }, survey).finally(
    () => progress.end(),
  );
}

/**
 * Refuses a read-only cluster, and one for which the given name was not stored. An earlier run may
 * have stopped halfway, so a node's configured id counts beside its present one.
 */
function assertMayReplace(
  { globals: { cluster, remote }, io }: Invocation,
  urls: readonly string[],
  { states }: Survey,
): void {
  const ownName = states[0]?.clusterName ?? '';
  const ids = states.flatMap(({ successor, configuredId }) => [
    successor?.clusterId ?? configuredId,
    configuredId,
  ]);
  const [found] = ids;
  if (remote !== undefined && found !== undefined && !ids.includes(remote.id)) {
    throw otherClusterError(remote, describeIdentity(ownName, found));
  }

  const names = remote === undefined ? [] : [remote.name];
  const addresses = isPath(cluster) ? [...urls, resolve(cluster)] : urls;
  for (const id of new Set(ids)) {
    assertClusterNotReadOnly(io.env, { ownName, names, id, addresses });
  }
}

function describeInterruption(invocation: Invocation, stage: LiveStage | null): readonly string[] {
  const { args, flags } = invocation;
  // Once the new cluster has begun, --again would discard its first writes.
  const line =
    'replace' in flags
      ? commandLine(invocation, 'restore', args, {
          replace: flags.replace,
          again: flags.again && stage !== 'founding',
        })
      : commandLine(invocation, 'recover', args, { empty: flags.empty });
  if (stage === null) {
    return [
      'Interrupted. This run has changed nothing on the nodes.',
      `To try again, run: ${line}`,
    ];
  }

  const state =
    stage === 'leaving'
      ? 'Some members may have left the old cluster. They keep their data, but do not serve.'
      : 'The members have left the old cluster. If the new one has begun, they join it by themselves; otherwise they do not serve.';

  return [`Interrupted. ${state}`, `To finish, run: ${line}`];
}

function readAccess({ globals }: Invocation): Promise<ClusterAccess> {
  const { caFile, cluster, named, tokenFile, urls } = globals;
  if (urls.some(isEtcdUrl)) {
    throw new UsageError('--live does not work with etcd', {
      next: 'use etcdutl snapshot restore',
    });
  }
  if (urls.length > 0) {
    if (tokenFile === null) {
      throw new UsageError('--live needs the admin token', { next: 'add --token-file FILE' });
    }
    return readUrlAccess(urls, tokenFile, caFile === null ? {} : { caFile });
  }
  if (isPath(cluster)) return readFolderAccess(cluster);
  if (named?.cluster === null && isInNodeFolder(clusterSelectionFromOptions(globals))) {
    return readFolderAccess('.');
  }

  throw new UsageError('--live needs --url, or a folder such as --cluster ./prod', {
    next: 'for a local cluster, stop it and leave out --live',
  });
}

function describeHalt({ departure, disk, halt }: RecoveryState): string | null {
  if (halt === undefined) return null;
  // A member that has left reports a log conflict, although its log has none.
  const hasOnlyLeft = departure !== undefined && halt === 'log-conflict' && disk !== 'damaged';
  return hasOnlyLeft ? 'it has left the old cluster' : `halted (${halt})`;
}

function describeMembers({ members, silent }: LivePlan): readonly string[] {
  return [
    ...members.map((state) =>
      state.isReplaced === true
        ? describeDisk({
            ...state,
            state: 'old',
            problem: 'its data are from before a restore or a recovery',
          })
        : describeDisk({ ...state, state: state.disk, problem: describeHalt(state) }),
    ),
    ...[...silent].map(([id, reason]) => `${id}  does not answer, and will be removed: ${reason}`),
  ];
}

function describeReplaced({ members }: LivePlan): readonly string[] {
  const [newest] = members.filter(mayHaveKeys).toSorted((a, b) => b.revision - a.revision);
  if (newest === undefined) return [];
  const unapplied =
    newest.hasUnappliedWrites && newest.leader === null ? ', and the later writes in its log' : '';
  return [
    `It REPLACES the ${formatCountWithNoun(newest.keys, 'key')} that the store has at revision ${newest.revision}${unapplied}.`,
    'Writes that arrive until you confirm are replaced too. Each member keeps its old data in its data folder.',
  ];
}

const quotaOf = (members: readonly RecoveryState[]): number =>
  Math.min(...members.map((member) => member.quotaBytes ?? Number.POSITIVE_INFINITY));

function describeBackup(backup: BackupDescription, { members }: LivePlan): readonly string[] {
  const { keys, quotaBytes, revision, time } = backup;
  const quota = quotaOf(members);
  return [
    `The backup has ${formatCountWithNoun(keys, 'key')} at revision ${revision}, and was taken at ${new Date(time).toISOString()}.`,
    ...staleNotes(backup),
    ...(quotaBytes !== null && quotaBytes > quota
      ? [
          `Its quota was ${formatByteSize(quotaBytes)}, but this deployment refuses writes beyond ${formatByteSize(quota)}.`,
        ]
      : []),
    ...quotaNotes(backup, quota),
  ];
}

function describeResult(
  { members, plan }: LiveResult,
  { cluster, urls }: Invocation['globals'],
): readonly string[] {
  const sync = formatLine('argv', 'sync', [], {
    cluster: isPath(cluster) ? cluster : './FOLDER',
    url: urls,
  });

  const removed = [...(plan?.silent.keys() ?? [])];
  const from = plan?.best ?? null;
  const kept = members.find(({ id }) => id === from?.id);
  return [
    `  members:   ${idsOf(members).join(', ')}`,
    ...(kept?.keptIn === undefined ? [] : [`  old data:  ${kept.keptIn} on ${kept.id}`]),
    ...(plan === null
      ? ['  an earlier run had already begun this cluster, so nothing was replaced']
      : []),
    ...(removed.length === 0
      ? []
      : [
          `  removed:   ${removed.join(', ')}; update the operator's folder, then add nodes with member add`,
          `             ${sync}`,
        ]),
    '  running programs must open a new client',
  ];
}

const toJson = ({ members, plan, successor }: LiveResult): object => ({
  clusterId: successor.clusterId,
  members: members.map(({ id, keptIn = null }) => ({ id, keptIn })),
  removed: [...(plan?.silent.keys() ?? [])],
});
