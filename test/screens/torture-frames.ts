/**
 * Records the console during torture on real nodes, and holds every frame and event against the
 * rules of Raft, the ledger of faults and the processes: `npm run frames -- [OPTIONS OF TORTURE]`.
 * It needs Linux and a build. With `BUSY=1`, other threads keep the processors and the disk busy
 * meanwhile.
 */
import { readFileSync } from 'node:fs';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { ClusterEvent, ClusterStatus } from '../../src/cluster/driver.ts';
import { loadClusterRecording } from '../../src/cluster/recording/recording-file.ts';
import { consoleState, send } from '../support/console-state.ts';
import { findFalseClaims, findFalseEvents } from '../support/frame-rules.ts';
import { PtyScreen } from '../support/pty-screen.ts';

const MAX_RUN_MS = 3_600_000;
const SAMPLE_MS = 100;
/** A console may take this long to notice that a process has stopped or resumed. */
const NOTICE_MS = 3_000;

interface Sample {
  readonly time: number;
  readonly states: ReadonlyMap<number, string>;
}

/**
 * The processes that name `folder` in their arguments, with their states as the kernel reports
 * them.
 */
async function sampleProcesses(folder: string): Promise<Sample> {
  const states = new Map<number, string>();
  for (const pid of (await readdir('/proc')).filter((name) => /^\d+$/.test(name))) {
    try {
      if (!readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(folder)) continue;
      states.set(
        Number(pid),
        /\) T /.test(readFileSync(`/proc/${pid}/stat`, 'utf8')) ? 'paused' : 'up',
      );
    } catch {
      // The process has just ended.
    }
  }

  return { time: Date.now(), states };
}

function checkProcesses(
  { nodes }: ClusterStatus,
  time: number,
  samples: readonly Sample[],
): readonly string[] {
  const recent = samples.filter(
    (sample) => sample.time >= time - NOTICE_MS && sample.time <= time + 5 * SAMPLE_MS,
  );
  return nodes.flatMap(({ id, pid, state }) =>
    pid === null ||
    recent.length === 0 ||
    recent.some(({ states }) => (states.get(pid) ?? 'down') === state)
      ? []
      : `${id} is shown as ${state}, but its process is not`,
  );
}

/** One thread for each processor computes, and one more rewrites and syncs a file of 8 MiB. */
function keepMachineBusy(folder: string): readonly Worker[] {
  const sync = `require('node:fs').writeFileSync(require('node:worker_threads').workerData, Buffer.alloc(8 << 20, 1), { flush: true })`;
  const steps = [sync, ...Array.from({ length: availableParallelism() }, () => 'Math.random()')];
  const loop = (step: string): string =>
    `for (const end = Date.now() + ${MAX_RUN_MS}; Date.now() < end; ) ${step};`;
  return steps.map(
    (step) => new Worker(loop(step), { eval: true, workerData: join(folder, 'busy') }),
  );
}

const folder = await mkdtemp(join(tmpdir(), 'raftkv-frames-'));
const options = process.argv.length > 2 ? process.argv.slice(2) : ['--seconds', '30'];
const screen = new PtyScreen(
  ['torture', '--console', '--out', join(folder, 'run'), ...options],
  folder,
  120,
  40,
);
const workers = process.env['BUSY'] === '1' ? keepMachineBusy(folder) : [];
const stopWorkers = (): Promise<unknown> =>
  Promise.all(workers.map((worker) => worker.terminate()));
const samples: Sample[] = [];
const sampler = setInterval(
  () => void sampleProcesses(folder).then((sample) => samples.push(sample)),
  SAMPLE_MS,
);
try {
  await screen.until((text) => text.includes('q quits and prints the report'), MAX_RUN_MS);
  await stopWorkers();
  await screen.press('\x13', (text) => text.includes('Saved.'));
  const file = (await readdir(folder)).find((name) => name.endsWith('.ndjson')) ?? '';
  const frames: {
    readonly status: ClusterStatus;
    readonly time: number;
    readonly added: readonly ClusterEvent[];
  }[] = [];
  const recording = await loadClusterRecording(join(folder, file), (status, time, added) =>
    frames.push({ status, time, added }),
  );
  const events = recording.events().map(({ event }) => event);
  const claims = [...findFalseEvents(events)];
  let state = consoleState({ columns: 120, rows: 40 }, frames[0]?.status);
  for (const { status, time, added } of frames) {
    const message = {
      type: 'data',
      status,
      ownsNodes: false,
      checks: null,
      // The console writes its own notes again.
      events: added.filter(({ seq }) => seq >= 0),
      dropped: 0,
      now: time,
      wall: time,
    } as const;
    ({ state } = send(state, message));
    claims.push(...findFalseClaims(state), ...checkProcesses(status, time, samples));
  }
  const faults = frames.flatMap(({ status }) => status.faults);
  for (const { node, text } of events.filter(
    (event) => event.kind === 'process' && event.text.startsWith('killed'),
  )) {
    if (
      !faults.some(
        ({ kind, nodes }) => /kill|power-loss/.test(kind) && nodes.some((id) => id === node),
      )
    ) {
      claims.push(`${node} ${text}, but no fault killed it`);
    }
  }
  for (const [claim, { length }] of Map.groupBy(claims, (each) => each)) {
    console.log(`${length} times: ${claim}`);
  }
  const injected = new Set(faults.map(({ id }) => id)).size;
  console.log(
    `${frames.length} frames, ${events.length} events, ${injected} faults, ${claims.length} false claims`,
  );
  if (injected === 0) {
    console.log(`A run without faults proves nothing. Its last screen:\n${screen.text}`);
  }
  process.exitCode = claims.length === 0 && injected > 0 ? 0 : 1;
} finally {
  clearInterval(sampler);
  await stopWorkers();
  await screen.close();
  await rm(folder, { recursive: true, force: true });
}
