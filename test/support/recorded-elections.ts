/**
 * A recording that release 0.9.0 saved on five real nodes. It has the first election, a killed
 * leader with two candidates, an isolated leader, a transfer, and a minority that still asks for
 * pre-votes.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { ClusterRecording } from '../../src/cluster/recording/recording.ts';
import type { State } from '../../src/console/state/state.ts';
import { ConsoleSession } from './console-session.ts';

const [, ...LINES] = brotliDecompressSync(
  readFileSync(join(import.meta.dirname, '../console/scenes/elections-0.9.0.ndjson.br')),
)
  .toString()
  .trim()
  .split('\n');

export function loadElections(): ClusterRecording {
  const recording = new ClusterRecording();
  for (const line of LINES) recording.read(line);
  return recording;
}

const MESSAGES = loadElections().messages;

/**
 * A console that has watched the cluster until it listed an event with `text`, or else to the end.
 */
export function watchElections(changes: Partial<State> = {}, text?: string): ConsoleSession {
  const recording = new ClusterRecording();
  const session = new ConsoleSession(changes, undefined, recording);
  session.store.put({ key: 'color', value: 'red' });
  for (const line of LINES.filter((each) => !each.includes('"trace":'))) {
    const status = recording.read(line);
    const wall = recording.span?.to ?? 0;
    const events = recording.newestEvents;
    // The console writes its notes itself.
    const reported = events.filter(({ kind }) => kind !== 'note');
    session.take({
      type: 'data',
      status,
      ownsNodes: true,
      events: reported,
      dropped: 0,
      now: wall,
      wall,
    });
    if (text !== undefined && events.some((event) => event.text.includes(text))) break;
  }

  session.take({ type: 'trace', trace: MESSAGES });
  return session;
}
