/**
 * `replay FILE`: shows a recorded run in the console, or prints its events as lines without a
 * terminal.
 */

import { UsageError } from '../../base/usage-error.ts';
import type { ClusterEvent } from '../../cluster/driver.ts';
import { recordedDriver } from '../../cluster/recording/past-driver.ts';
import type { ClusterRecording } from '../../cluster/recording/recording.ts';
import {
  InvalidRecordingError,
  loadClusterRecording,
  type OnStatus,
} from '../../cluster/recording/recording-file.ts';
import { type CliCommandInvocation, writeWithBackpressure } from '../../commands/terminal/io.ts';
import { addEvents } from '../state/events.ts';
import { addMetricsSample, NO_METRICS } from '../state/metrics.ts';
import { NO_PREDICTIONS, updatePredictions } from '../state/predictions.ts';
import { formatEventLine } from './event-stream.ts';
import { hasInteractiveTerminal, runFullScreenConsole } from './open-console.ts';

export async function runReplayRecordingCommand(
  invocation: CliCommandInvocation<'replay'>,
): Promise<number> {
  const { io, globals, args, flags } = invocation;
  const file = args[0] ?? '';
  let metrics = NO_METRICS;
  let predictions = NO_PREDICTIONS;
  let seen: readonly ClusterEvent[] = [];
  const recording = await loadRecording(file, (status, time, added) => {
    seen = addEvents(seen, added);
    metrics = addMetricsSample(metrics, status, time, seen);
    predictions = updatePredictions(predictions, status, time);
  });

  const events = recording.events().map(({ event }) => event);
  if (!hasInteractiveTerminal(invocation) || globals.json) {
    for (const event of events) {
      await writeWithBackpressure(io.out, `${formatEventLine(event, flags.plain)}\n`);
    }
    return 0;
  }

  const end = recording.span?.to ?? 0;
  const driver = recordedDriver(recording.statusAt(recording.frameAt(end)), events);
  return runFullScreenConsole(invocation, driver, { replay: { recording, metrics, predictions } });
}

async function loadRecording(file: string, onStatus: OnStatus): Promise<ClusterRecording> {
  try {
    return await loadClusterRecording(file, onStatus);
  } catch (error) {
    if (!(error instanceof InvalidRecordingError) && !(error instanceof Error && 'code' in error)) {
      throw error;
    }
    throw new UsageError(`${file} cannot be replayed: ${error.message}`, {
      next: 'record save in the console writes such a file',
    });
  }
}
