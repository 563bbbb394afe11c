/**
 * The scenes of the golden screens and of the manual. They are recordings of simulated runs, so the
 * screens show only states that nodes have really reached, and do not change with the simulator.
 * `test/console/record-scenes.ts` records them.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { lazyValue } from '../../src/base/once.ts';
import type { ClusterEvent, ClusterStatus } from '../../src/cluster/driver.ts';
import { parseStoredFault } from '../../src/cluster/faults/active-fault.ts';
import type { SafetyChecks } from '../../src/cluster/safety-checks.ts';
import { addEventFacts } from '../../src/cluster/status/add-facts.ts';
import { addReasonFacts } from '../../src/cluster/status/add-reason-facts.ts';
import { EMPTY_MESSAGE_TRACE, type TraceRow } from '../../src/cluster/trace/message-log.ts';
import type { Size } from '../../src/console/drawing/layout.ts';
import type { LessonPage } from '../../src/lab/lesson/shown.ts';
import type { KeyVersion } from '../../src/protocol/keys/history.ts';
import type { KeyValue } from '../../src/protocol/keys/key-value.ts';
import type { LogRow } from '../../src/protocol/status/status.ts';
import { ConsoleSession } from './console-session.ts';
import { FakeDriver } from './fake-driver.ts';
import { FAKE_NOW } from './fake-picture.ts';
import { withCommands } from './logged-commands.ts';

export const SCENES_FILE = join(import.meta.dirname, '../console/scenes/scenes.json.br');

export interface SceneFrame {
  readonly time: number;
  readonly status: ClusterStatus;
  readonly events: readonly ClusterEvent[];
}

/** One moment of a run. Times are those of the simulator. */
export interface Scene {
  readonly run: number;
  /** The number of the run's frames that lead up to it. */
  readonly frames: number;
  readonly logs: Readonly<Record<string, readonly LogRow[]>>;
  readonly keys: readonly KeyValue[];
  /** The keys of each running node that is cut off. */
  readonly staleKeys?: Readonly<Record<string, readonly KeyValue[]>>;
  readonly checks: SafetyChecks;
  /** The versions of one key, and what each running node has of it. */
  readonly key?: {
    readonly versions: readonly KeyVersion[];
    readonly copies: Readonly<
      Record<string, { readonly kv: KeyValue | null; readonly revision: number }>
    >;
  };
  readonly lesson?: { readonly page: LessonPage; readonly messages: readonly TraceRow[] };
}

export interface SceneFile {
  readonly runs: readonly (readonly SceneFrame[])[];
  readonly scenes: Readonly<Record<string, Scene>>;
}

const file = lazyValue(
  (): SceneFile => JSON.parse(brotliDecompressSync(readFileSync(SCENES_FILE)).toString()),
);
const WALL_TIMES = new Set(['time', 'since', 'until', 'lastAt', 'wallTime']);

export type LoadedScene = Omit<Scene, 'frames'> & {
  readonly frames: readonly SceneFrame[];
  readonly status: ClusterStatus;
};

const sceneTexts = new Map<string, string>();

/**
 * The scene happens at `FAKE_NOW`, which is 0 on the monotonic clock. Each caller gets a copy of
 * its own.
 */
export function loadScene(name: string): LoadedScene {
  const text = sceneTexts.get(name) ?? serializeScene(name);
  sceneTexts.set(name, text);
  return JSON.parse(text);
}

function serializeScene(name: string): string {
  const scene = file().scenes[name];
  const frames = file().runs[scene?.run ?? -1]?.slice(0, scene?.frames) ?? [];
  const last = frames.at(-1);
  if (scene === undefined || last === undefined) throw new Error(`no scene "${name}" is recorded`);
  const shift = (field: string, value: unknown): unknown => {
    if (typeof value !== 'number') return value;
    if (field === 'seenAt') return value - last.time;
    return WALL_TIMES.has(field) ? Math.floor(value - last.time) + FAKE_NOW : value;
  };
  const loaded = frames.map(({ time, status, events }) => ({
    time,
    // As in a recording, a fault is read from its command.
    status: { ...status, faults: status.faults.map(parseStoredFault) },
    events: events.map(addEventFacts),
  }));
  const logs = Object.fromEntries(
    Object.entries(scene.logs).map(([id, rows]) => [id, rows.map(withCommands)]),
  );
  const lesson = scene.lesson && {
    ...scene.lesson,
    messages: scene.lesson.messages.map((row) => (row.type === 'role' ? addReasonFacts(row) : row)),
  };
  return JSON.stringify(
    { ...scene, logs, lesson, frames: loaded, status: loaded.at(-1)?.status },
    shift,
  );
}

/** A cluster that stands still in the scene, and repeats its events to a new listener. */
export function driverOfScene({ frames, keys, staleKeys, logs, status }: LoadedScene): FakeDriver {
  const driver = new FakeDriver(status);
  driver.rowsOf = (node) => logs[node] ?? [];
  driver.kv.restore(keys, staleKeys);
  const { onEvent } = driver;
  driver.onEvent = (listener) => {
    for (const { events } of frames) for (const event of events) listener(event);
    return onEvent(listener);
  };
  return driver;
}

/** The console never changes its input, so all consoles share one copy of a scene. */
const playedScenes = new Map<string, LoadedScene>();

/** A console that has watched the run up to the scene. */
export async function playScene(name: string, size: Size): Promise<ConsoleSession> {
  const scene = playedScenes.get(name) ?? loadScene(name);
  playedScenes.set(name, scene);
  const { checks, frames, keys, lesson, logs } = scene;
  const start = frames[0]?.time ?? FAKE_NOW;
  const session = new ConsoleSession({ size, now: start - FAKE_NOW, wall: start });
  session.cluster.rowsOf = (node) => logs[node] ?? [];
  session.store.restore(keys, scene.staleKeys);
  if (lesson !== undefined) {
    session.take({ type: 'lesson', shown: lesson.page });
    session.take({ type: 'trace', trace: { ...EMPTY_MESSAGE_TRACE, rows: lesson.messages } });
  }

  for (const { time, status, events } of frames) {
    session.cluster.setClusterStatus(status);
    session.take({
      type: 'data',
      status,
      ownsNodes: true,
      checks,
      events,
      dropped: 0,
      now: time - FAKE_NOW,
      wall: time,
    });
    await new Promise((resolve) => setImmediate(resolve));
  }

  await session.send({ type: 'clock', now: 0, wall: FAKE_NOW });
  return session;
}
