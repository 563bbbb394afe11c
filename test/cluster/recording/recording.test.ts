import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { asLogIndex, asNodeId, asWallClockTime } from '../../../src/base/brand.ts';
import type { ClusterEvent, ClusterStatus } from '../../../src/cluster/driver.ts';
import { ClusterRecording } from '../../../src/cluster/recording/recording.ts';
import {
  InvalidRecordingError,
  loadClusterRecording,
  parseClusterRecording,
  saveClusterRecording,
} from '../../../src/cluster/recording/recording-file.ts';
import type { SafetyChecks } from '../../../src/cluster/safety-checks.ts';
import { fakeChecks } from '../../support/fake-checks.ts';
import {
  FAKE_NOW,
  fakeClusterStatus,
  fakeEvent,
  fakeFault,
  fakeLog,
  withNode,
} from '../../support/fake-picture.ts';
import { sceneStatus } from '../../support/fake-scene.ts';

/** The monotonic clock of these tests runs 1,000,000 ms behind the wall. */
const OFFSET = FAKE_NOW - 1_000_000;
const wallOf = (status: ClusterStatus): ClusterStatus => ({
  ...status,
  nodes: status.nodes.map((node) => ({
    ...node,
    seenAt: node.seenAt === null ? null : node.seenAt + OFFSET,
  })),
});

/** `count` pictures of a growing log, each with one event. */
function story(
  count: number,
): readonly { readonly status: ClusterStatus; readonly event: ClusterEvent }[] {
  let status = sceneStatus();
  return Array.from({ length: count }, (_, i) => {
    status = withNode(
      status,
      `n${(i % 5) + 1}`,
      { seenAt: 1_000 + i },
      fakeLog(
        Array.from({ length: 10 + i }, () => 8),
        i,
      ),
    );

    if (i % 7 === 0) {
      status = {
        ...status,
        faults: [...status.faults, fakeFault(100 + i, `kill n${(i % 5) + 1}`)],
      };
    }

    return {
      status,
      event: fakeEvent(i + 1, `event ${i + 1}`, { time: asWallClockTime(FAKE_NOW + i * 100) }),
    };
  });
}

function recorded(
  count: number,
  limit?: number,
): { readonly recording: ClusterRecording; readonly told: ReturnType<typeof story> } {
  const recording = new ClusterRecording(limit);
  const told = story(count);
  for (const [i, { status, event }] of told.entries()) {
    recording.append(status, [event], FAKE_NOW + i * 100 - OFFSET, FAKE_NOW + i * 100);
  }
  return { recording, told };
}

describe('a recording', () => {
  it('returns every status as it was, in any order', async () => {
    const { recording, told } = recorded(150);
    const check = (frame: number): void =>
      expect(recording.statusAt(frame)).toEqual(wallOf(told[frame]?.status ?? fakeClusterStatus()));
    for (let frame = 0; frame < 150; frame += 1) check(frame);
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 0, max: 149 }), { maxLength: 12 }), (frames) =>
        frames.forEach(check),
      ),
      {
        numRuns: 30,
      },
    );
  });

  // The bug: a saved recording could not be read when a node had left and come back.
  it('records a node in full after it was gone or unknown', () => {
    const whole = fakeClusterStatus(3);
    const [first, second, third] = whole.nodes;
    const statuses: readonly ClusterStatus[] = [
      whole,
      { ...whole, nodes: [first, third].filter((node) => node !== undefined) },
      { ...whole, nodes: [first, second, third].filter((node) => node !== undefined) },
      withNode(whole, 'n2', {}, null),
      withNode(whole, 'n2', { state: 'paused' }),
    ];

    const recording = new ClusterRecording();
    for (const [i, status] of statuses.entries()) recording.append(status, [], i, OFFSET + i);
    for (const [i, status] of statuses.entries()) {
      expect(recording.statusAt(i)).toEqual(wallOf(status));
    }
  });

  it('writes only what changed', () => {
    const { recording } = recorded(40);
    const [first = '', ...others] = recording.lines();
    expect(first.length).toBeGreaterThan(4_000);
    for (const line of others) expect(line.length).toBeLessThan(1_500);
    const before = recording.lines().length;
    const { status } = story(40).at(-1) ?? { status: fakeClusterStatus() };
    const again = new ClusterRecording();
    again.append(status, [], 0, OFFSET);
    again.append(status, [], 100, OFFSET + 100);
    expect(again.lines()).toHaveLength(1);
    expect(recording.lines()).toHaveLength(before);
  });

  it('drops the oldest frames at its size limit, and stays readable', () => {
    const { recording, told } = recorded(600, 120_000);
    expect(recording.bytes).toBeLessThanOrEqual(120_000);
    expect(recording.bytes).toBe(recording.lines().reduce((sum, line) => sum + line.length, 0));
    const { from, to } = recording.span ?? { from: 0, to: 0 };
    expect(to).toBe(FAKE_NOW + 59_900);
    expect(from).toBeGreaterThan(FAKE_NOW);
    const first = Math.round((from - FAKE_NOW) / 100);
    expect(recording.statusAt(first)).toEqual(wallOf(told[first]?.status ?? fakeClusterStatus()));
    // A forgotten frame is answered with the oldest that is left.
    expect(recording.statusAt(0)).toEqual(recording.statusAt(first));
    expect(recording.events()[0]?.event.seq).toBe(first + 1);
  });

  it('returns the checks of each frame, and adds a frame only for a verdict', () => {
    const recording = new ClusterRecording();
    let status = sceneStatus();
    const append = (ms: number, checks: SafetyChecks | null, moved = true): void => {
      if (moved) status = withNode(status, 'n1', { seenAt: 1_000 + ms });
      recording.append(status, [], FAKE_NOW + ms - OFFSET, FAKE_NOW + ms, checks);
    };

    const more = (by: number): SafetyChecks => ({
      ...fakeChecks(),
      coverage: { from: 1, to: by, behind: 0, skipped: 0 },
    });

    append(0, null);
    append(100, more(1));
    append(200, more(2));
    append(1_200, more(3));
    append(1_300, more(4), false);
    expect(recording.lines()).toHaveLength(4);
    append(1_400, fakeChecks({ 'one-vote': 'twice' }), false);
    expect([0, 1, 2, 3, 4].map((frame) => recording.checksAt(frame)?.coverage.to ?? null)).toEqual([
      null,
      1,
      1,
      3,
      1_284,
    ]);

    expect(recording.checksAt(4)?.promises.find(({ id }) => id === 'one-vote')).toMatchObject({
      state: 'broken',
      detail: 'twice',
      promise: expect.stringContaining('votes for one'),
    });

    for (let ms = 2_000; ms < 12_000; ms += 100) append(ms, more(ms));
    const again = parseClusterRecording(
      ['{"raftkvRecording":1,"cluster":"x","saved":0}', ...recording.lines(), ''].join('\n'),
    );

    for (const frame of [0, 3, 4, 5, 63, 64, 65, 103]) {
      expect(again.checksAt(frame)).toEqual(recording.checksAt(frame));
    }

    expect(again.checksAt(103)?.coverage.to).toBe(10_900);
  });

  it('keeps the drawn timeline of a violation', () => {
    const recording = new ClusterRecording();
    const traffic = {
      verdict: 'not-linearizable',
      detail: 'no order',
      drawn: ['c1 |--|'],
    } as const;
    recording.append(sceneStatus(), [], 0, FAKE_NOW, fakeChecks({}, traffic));
    expect(recording.checksAt(0)?.traffic).toMatchObject({ ...traffic, culprit: null });
  });

  it('sorts events by time across frames', () => {
    const recording = new ClusterRecording();
    const at = (seq: number, ms: number): ClusterEvent =>
      fakeEvent(seq, '', { time: asWallClockTime(FAKE_NOW + ms) });
    recording.append(fakeClusterStatus(3), [at(1, 50), at(2, 10)], 0, FAKE_NOW + 100);
    recording.append(fakeClusterStatus(3), [at(3, 30)], 0, FAKE_NOW + 200);
    expect(recording.events().map(({ event }) => event.seq)).toEqual([2, 3, 1]);
  });
});

describe('a recording in a file', () => {
  let dir = '';
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'raftkv-recording-'));
  });
  afterEach(() => rm(dir, { recursive: true, force: true }));

  it('reads back unchanged, and only its owner may read it', async () => {
    const { recording } = recorded(150);
    recording.append(
      withNode(sceneStatus(), 'n2', { state: 'paused' }, null),
      [
        fakeEvent(900, 'x', {
          raft: {
            type: 'truncated',
            from: asLogIndex(1),
            to: asLogIndex(2),
            leader: asNodeId('n1'),
          },
        }),
      ],
      0,
      FAKE_NOW + 20_000,
    );

    const file = join(dir, 'a.ndjson');
    await saveClusterRecording(recording, file, 'demo', FAKE_NOW);
    expect((await stat(file)).mode & 0o777).toBe(0o600);
    const statuses: ClusterStatus[] = [];
    const read = await loadClusterRecording(file, (status) => statuses.push(status));
    expect(read.lines()).toEqual(recording.lines());
    expect(read.events()).toEqual(recording.events());
    expect(statuses).toEqual(recording.lines().map((_, frame) => recording.statusAt(frame)));
    await expect(saveClusterRecording(recording, file, 'demo', FAKE_NOW)).rejects.toThrow('EEXIST');
  });

  it('leaves no part of a file behind when the disk is full', async () => {
    const { recording } = recorded(10);
    const file = join(dir, 'full.ndjson');
    const spy = vi.spyOn(recording, 'lines').mockImplementation(() => {
      throw new Error('ENOSPC');
    });
    await expect(saveClusterRecording(recording, file, 'demo', FAKE_NOW)).rejects.toThrow('ENOSPC');
    spy.mockRestore();
    await saveClusterRecording(recording, file, 'demo', FAKE_NOW);
  });

  it('leaves out a last line that was never finished', async () => {
    const { recording } = recorded(10);
    const file = join(dir, 'torn.ndjson');
    await saveClusterRecording(recording, file, 'demo', FAKE_NOW);
    const text = await readFile(file, 'utf8');
    await writeFile(file, text.slice(0, -40));
    expect((await loadClusterRecording(file)).lines()).toHaveLength(9);
  });

  const head = '{"raftkvRecording":1,"cluster":"demo","saved":1}\n';
  const key = (changes: object): string =>
    `${head}${JSON.stringify({ time: 1, key: true, cluster: { name: 'demo', dir: null, leader: null, term: 1, order: ['n1'] }, nodes: [], faults: [], ...changes })}\n`;
  it.each([
    ['nothing', '', 'line 1 is not the header'],
    ['another file', '{"a":1}\n', 'line 1 is not the header'],
    [
      'a later format',
      '{"raftkvRecording":2,"cluster":"demo","saved":1}\n',
      'line 1 is not the header',
    ],
    ['no frame', head, 'holds no frame'],
    [
      'no key frame first',
      `${head}{"time":1}\n`,
      'line 2 is not a frame: a recording begins with a key frame',
    ],
    ['no JSON', `${head}{"time":\n`, 'line 2 is not a frame'],
    ['a wrong event', key({ events: [{ seq: 'x' }] }), 'line 2 is not a frame: events.0.seq'],
    [
      'a node with half a status',
      key({ nodes: [{ id: 'n1', url: '', pid: 1, state: 'up', seen: 1, status: { term: 1 } }] }),
      'line 2 is not a frame',
    ],
    [
      'a node with a name that is none',
      key({ nodes: [{ id: '\u001b[31m' }] }),
      'line 2 is not a frame: nodes.0.id',
    ],
    [
      'a prototype',
      key({ nodes: [{ id: 'n1', status: { ['__proto__']: { term: 1 } } }] }),
      'line 2 is not a frame',
    ],
  ])('is refused when it holds %s', (_, text, message) => {
    expect(() => parseClusterRecording(text)).toThrow(InvalidRecordingError);
    expect(() => parseClusterRecording(text)).toThrow(message);
  });

  it('never throws anything else, whatever bytes it holds', async () => {
    const { recording } = recorded(3);
    const good = `${head}${recording.lines().join('\n')}\n`;
    await fc.assert(
      fc.property(
        fc.nat(good.length - 1),
        fc.string({ maxLength: 8 }),
        fc.nat(40),
        (at, put, gone) => {
          try {
            parseClusterRecording(good.slice(0, at) + put + good.slice(at + gone));
          } catch (error) {
            expect(error).toBeInstanceOf(InvalidRecordingError);
          }
        },
      ),
      { numRuns: 200 },
    );
  });
});
