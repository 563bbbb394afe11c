/** Saves recordings to files and loads them: a header line, then one frame per line. */

import { open, rm } from 'node:fs/promises';
import { z } from 'zod';
import { readBoundedFile } from '../../base/bounded-read.ts';
import { LIMITS } from '../../base/limits.ts';
import { lazyValue } from '../../base/once.ts';
import type { ClusterEvent, ClusterStatus } from '../driver.ts';
import { ClusterRecording } from './recording.ts';

const FORMAT = 1;
const header = lazyValue(() =>
  z.object({
    raftkvRecording: z.literal(FORMAT),
    cluster: z.string().max(4_096),
    saved: z.number(),
  }),
);

export class InvalidRecordingError extends Error {
  override readonly name = 'RecordingError';
}

/**
 * Saves a recording in a new file that only its owner can read, since it names the keys of
 * commands. Rejects if the file exists. If writing fails, the incomplete file is deleted.
 */
export async function saveClusterRecording(
  recording: ClusterRecording,
  file: string,
  cluster: string,
  saved: number,
): Promise<void> {
  const handle = await open(file, 'wx', 0o600);
  try {
    await handle.writeFile(`${JSON.stringify({ raftkvRecording: FORMAT, cluster, saved })}\n`);
    for (const line of recording.lines()) await handle.writeFile(`${line}\n`);
    await handle.sync();
  } catch (error) {
    await rm(file, { force: true });
    throw error;
  } finally {
    await handle.close();
  }
}

/**
 * Receives each status while the file is loaded, oldest first, so that callers need not decode the
 * frames again.
 */
/** Gets each frame with the events that arrived with it. */
export type OnStatus = (
  status: ClusterStatus,
  time: number,
  events: readonly ClusterEvent[],
) => void;

/**
 * Loads a recording. Rejects with an InvalidRecordingError, or with the system's error if the file
 * cannot be read.
 */
export async function loadClusterRecording(
  file: string,
  onStatus: OnStatus = () => {},
): Promise<ClusterRecording> {
  const bytes = readBoundedFile(file, LIMITS.recordingFileBytes);
  if (bytes === null) {
    throw new InvalidRecordingError(`the file has more than ${LIMITS.recordingFileBytes} bytes`);
  }
  return parseClusterRecording(bytes.toString('utf8'), onStatus);
}

/**
 * Throws an InvalidRecordingError that names the line. Ignores an incomplete last line, as after a
 * full disk.
 */
export function parseClusterRecording(
  text: string,
  onStatus: OnStatus = () => {},
): ClusterRecording {
  const [first = '', ...lines] = text.split('\n');
  if (!header().safeParse(parseJson(first)).success) {
    throw new InvalidRecordingError('line 1 is not the header of a recording');
  }
  const torn = lines.pop() ?? '';
  const recording = new ClusterRecording(LIMITS.recordingFileBytes);
  for (const [i, line] of lines.entries()) readLine(recording, line, i + 2, onStatus);
  if (torn !== '' && lines.length === 0) readLine(recording, torn, 2, onStatus);
  if (recording.span === null) throw new InvalidRecordingError('the recording holds no frame');
  return recording;
}

function readLine(
  recording: ClusterRecording,
  line: string,
  number: number,
  onStatus: OnStatus,
): void {
  if (line.length > LIMITS.recordingLineBytes) {
    throw new InvalidRecordingError(`line ${number} is over ${LIMITS.recordingLineBytes} bytes`);
  }

  try {
    const earlier = recording.newestEvents;
    const status = recording.read(line);
    // A line with Raft messages adds no frame.
    onStatus(
      status,
      recording.span?.to ?? 0,
      recording.newestEvents === earlier ? [] : recording.newestEvents,
    );
  } catch (error) {
    throw new InvalidRecordingError(`line ${number} is not a frame: ${describeError(error)}`);
  }
}

function describeError(error: unknown): string {
  if (!(error instanceof z.ZodError)) {
    return error instanceof Error ? error.message.slice(0, 200) : String(error);
  }
  const [issue] = error.issues;
  return issue === undefined
    ? 'invalid format'
    : `${issue.path.join('.')}: ${issue.message}`.slice(0, 200);
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
