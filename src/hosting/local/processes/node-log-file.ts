/**
 * Reads the last lines of a node's log file, to report the node's startup progress or why it ended.
 */

import { type FileHandle, open } from 'node:fs/promises';
import { z } from 'zod';
import { addLogFileFacts } from '../../../cluster/status/add-facts.ts';
import { EXIT_CAUSES, type ExitCause } from '../../../protocol/process/exit-causes.ts';
import { withLocalCommands } from '../../../store/storage/storage-error.ts';
import { clusterFilePaths } from '../folder/directory.ts';
import { parseJsonFileTextOrNull } from '../folder/file-schemas.ts';
import { cliCommandForCluster } from '../folder/home.ts';

const MAX_BYTES = 16_384;
/** Enough to find an exception's message above its stack. */
const EXIT_REASON_LINES = 40;
const LogLine = z.looseObject({
  level: z.string(),
  message: z.string(),
  time: z.string().optional(),
  error: z.string().optional(),
  cause: z.enum(EXIT_CAUSES).optional().catch(undefined),
  /** The step of a slow start. */
  progress: z.string().optional().catch(undefined),
  /** The signal that has told the node to stop. */
  signal: z.string().optional().catch(undefined),
});
const EtcdFatalLine = z.looseObject({
  level: z.literal('fatal'),
  msg: z.string(),
  error: z.string().optional(),
});

export interface NodeExit {
  /** The error with which the node ended, or after a crash the log line that names the cause. */
  readonly reason: string;
  readonly cause?: ExitCause | undefined;
}

export async function readNodeExit(dir: string, id: string): Promise<NodeExit> {
  const exit = await findNodeExitError(dir, id);
  return exit ?? { reason: `${clusterFilePaths.log(dir, id)} does not say why` };
}

export async function readNodeExitReason(dir: string, id: string): Promise<string> {
  return (await readNodeExit(dir, id)).reason;
}

/** Undefined if the log does not end with an error, as after a signal. */
export async function findNodeExitError(dir: string, id: string): Promise<NodeExit | undefined> {
  const lines = await readLastLogFileLines(dir, id, EXIT_REASON_LINES);
  const last = parseLogLine(lines.at(-1));
  if (last === null) return { reason: findCrashReasonLine(lines) ?? 'its log is empty' };
  if (last.level !== 'error' || last.error === undefined) return undefined;

  const reason = withLocalCommands(last.error, id, (command) => cliCommandForCluster(dir, command));
  return { reason, cause: last.cause };
}

/** Undefined unless the log of this member of etcd ends with a fatal error. */
export async function findEtcdFatalError(dir: string, id: string): Promise<NodeExit | undefined> {
  const [last = ''] = await readLastLogFileLines(dir, id, 1);
  const line = parseJsonFileTextOrNull(EtcdFatalLine, last);
  if (line === null) return undefined;

  const reason = line.error ?? line.msg;
  // etcd gives this error no code.
  const hasLostData = reason.endsWith('has already been bootstrapped');
  return { reason: reason.slice(0, 1_000), cause: hasLostData ? 'etcd-data-lost' : undefined };
}

/**
 * Whether the process that started at `startedAt`, in milliseconds since 1970, was told to stop and
 * has logged no error since.
 */
export async function hasNodeStoppedInOrder(
  dir: string,
  id: string,
  startedAt: number,
): Promise<boolean> {
  const lines = (await readLastLogFileLines(dir, id, EXIT_REASON_LINES)).map(parseLogLine);
  const at = lines.findLastIndex(
    (line) => line?.signal !== undefined && Date.parse(line.time ?? '') >= startedAt,
  );
  return at >= 0 && lines.slice(at).every((line) => line !== null && line.level !== 'error');
}

/**
 * Startup progress of a node: `loading snapshot 40 %`. Null when its latest log line is about
 * something else.
 */
export async function readNodeStartupProgress(dir: string, id: string): Promise<string | null> {
  return parseLogLine((await readLastLogFileLines(dir, id, 1))[0])?.progress ?? null;
}

export async function readLastLogFileLines(
  dir: string,
  id: string,
  count: number,
): Promise<readonly string[]> {
  let file: FileHandle;
  try {
    file = await open(clusterFilePaths.log(dir, id), 'r');
  } catch {
    return [];
  }

  try {
    const { size } = await file.stat();
    const length = Math.min(size, MAX_BYTES);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, size - length);
    const lines = buffer.toString('utf8', 0, bytesRead).split('\n');
    return lines.filter((line) => line.trim() !== '').slice(-count);
  } finally {
    await file.close();
  }
}

function parseLogLine(line: string | undefined): z.infer<typeof LogLine> | null {
  try {
    return addLogFileFacts(LogLine.parse(JSON.parse(line ?? '')));
  } catch {
    return null;
  }
}

/**
 * Finds the message of an uncaught exception, without its stack and the Node version that follows.
 */
export function findCrashReasonLine(lines: readonly string[]): string | undefined {
  const versionLine = lines.findLastIndex((line) => /^Node\.js v\d/.test(line));
  if (versionLine < 0 || versionLine < lines.length - 1) return lines.at(-1);
  const thrown = lines.findLast((line) => /^(?:\w*Error\b|Error \[)/.test(line));
  return (
    thrown ?? lines.findLast((line, i) => i < versionLine && !/^\s/.test(line)) ?? lines.at(-1)
  );
}
