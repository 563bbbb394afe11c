/**
 * The lengths and the order of the command's holds. A script stands for the nodes and the program,
 * and the clock is a fake.
 */
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import {
  CommandSearch,
  type CommandSearchOptions,
} from '../../../src/cli/explore/command-search.ts';
import { HoldingNode } from '../../../src/cli/explore/holding-node.ts';
import { LeaseTable } from '../../../src/cli/explore/lease-table.ts';
import { RequestInjector } from '../../../src/cli/explore/request-injector.ts';
import type { TrialResult, TrialSetting } from '../../../src/cli/explore/trial.ts';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import { type Fault, parseFaults } from '../../../src/lab/explore/faults.ts';
import type { ClientRequest, HeldCall } from '../../../src/protocol/calls/hold-methods.ts';

type Step = readonly [connection: number, request: Partial<ClientRequest>];

const START_MS = 1_000;
const PUT = {
  method: 'put',
  keys: [],
  isWrite: true,
  deletes: false,
  readsHistory: false,
  leases: [],
  ttlMs: 0,
};
const NO_FLAGS = {
  setup: null,
  driver: null,
  check: null,
  prefix: null,
  restart: false,
  allowExit: null,
};
const grant = (connection: number, ttlMs: number): Step => [
  connection,
  { method: 'lease-grant', ttlMs },
];
const put = (connection: number, key: string, ...leases: string[]): Step => [
  connection,
  { keys: [key], leases },
];
const TWO_LEASES = [grant(1, 30_000), put(1, 'long', 'a'), grant(2, 2_000), put(2, 'short', 'b')];

beforeEach(() => {
  vi.useFakeTimers();
  onTestFinished(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
  });
});

async function play(
  steps: readonly Step[],
  faults: readonly Fault[],
  prefix: string | null = null,
): Promise<TrialResult> {
  let onHeld: (call: HeldCall) => void = () => {};
  const released = new Set<number>();
  vi.spyOn(HoldingNode.prototype, 'serve').mockImplementation(async (listener) => {
    onHeld = listener;
  });

  vi.spyOn(HoldingNode.prototype, 'release').mockImplementation(
    async ({ id }) => void released.add(id),
  );

  const admin = { admin: async () => ({}) } as unknown as ClusterClient;
  const injector = new RequestInjector({
    admin,
    nodes: [asNodeId('n1')],
    faults,
    prefix,
    isExempt: () => false,
    crash: null,
  });

  await injector.start();
  await vi.advanceTimersByTimeAsync(START_MS);
  for (const [call, [connection, request]] of steps.entries()) {
    for (const [at, stage] of (['request', 'reply'] as const).entries()) {
      const id = 2 * call + at;
      onHeld({
        id,
        call,
        stage,
        client: 'app',
        connection,
        etcdClientPort: connection,
        request: { ...PUT, ...request },
      });
      await vi.advanceTimersByTimeAsync(0);
      if (!released.has(id)) await vi.advanceTimersToNextTimerAsync();
    }
  }

  await injector.stop();
  const { requests, schedule, skipped, writes } = injector;
  return {
    requests,
    schedule,
    skipped,
    writes,
    steps: [],
    outputs: new Map(),
    failed: null,
    hasGivenUp: false,
  };
}

async function explore(
  steps: readonly Step[],
  given: Partial<TrialSetting & CommandSearchOptions> = {},
) {
  const progress: string[] = [];
  const setting = {
    ...NO_FLAGS,
    command: [],
    nodes: 1,
    timeoutMs: 1,
    signal: new AbortController().signal,
    ...given,
  };

  const search = new CommandSearch(setting, {
    kinds: ['pause'],
    maxRuns: null,
    combinations: 0,
    onRun: (text) => progress.push(text),
    runTrial: (faults) => play(steps, faults, setting.prefix),
    ...given,
  });

  return { ...(await search.find()), progress, tally: search.tally };
}

it('holds a connection past its own leases, tries the longest holds last, and shows the time that is left', async () => {
  const startedAt = performance.now();
  expect(
    (await explore(TWO_LEASES, { kinds: ['pause', 'late-request'], maxRuns: 10 })).progress,
  ).toEqual([
    'Run 1: no faults',
    'Run 2 (about 39s left): late-request at put:long#1',
    'Run 3 (about 38s left): pause 3500ms at put:short#1',
    'Run 4 (about 33s left): late-request at put:short#1',
    'Run 5 (about 32s left): pause at put:long#1',
  ]);
  expect(performance.now() - startedAt).toBe(40_000);
});

it('counts only the runs that --max-runs allows', async () => {
  expect((await explore(TWO_LEASES, { maxRuns: 2 })).progress.at(-1)).toMatch(
    /^Run 2 \(about 4s left\)/,
  );
});

it.each([
  ['pause at put:short#1', 31_500],
  ['pause 3500ms at put:short#1', 3_500],
])('replays %s for %i ms', async (line, ms) => {
  const startedAt = performance.now();
  await play(TWO_LEASES, parseFaults(line, 'command') ?? expect.fail(line));
  expect(performance.now() - startedAt).toBe(START_MS + ms);
});

it.each<[readonly Step[], Partial<TrialSetting & CommandSearchOptions>, RegExp]>([
  [[put(1, 'k')], { kinds: ['lose-request', 'crash'] }, /never crashed.*--restart/],
  [
    [grant(1, 90_000), put(1, 'k', 'a')],
    {},
    /cut short at 1 place \(pause\)\. A hold lasts at most 62s/,
  ],
  [[grant(1, 9_000), put(2, 'k')], {}, /had used no lease/],
  [
    [put(1, 'a/1'), put(1, 'b/1')],
    { kinds: ['lose-request'], prefix: 'a/' },
    /left out requests at: put:b\//,
  ],
])('says what a pass has not tried: %#', async (steps, given, sentence) => {
  expect(await explore(steps, given)).toMatchObject({
    verdict: 'passed',
    lines: expect.arrayContaining([expect.stringMatching(sentence)]),
    tally: { omissions: [expect.stringMatching(sentence)] },
  });
});

describe('the leases of a connection', () => {
  it.each<[string, readonly Step[], number]>([
    [
      'one that another connection has granted',
      [grant(1, 9_000), put(2, 'k', 'a'), grant(3, 2_000), put(4, 'k', 'b')],
      2_000,
    ],
    [
      'the longer of two that it may be',
      [grant(1, 2_000), grant(2, 9_000), put(3, 'k', 'a'), put(4, 'k', 'b')],
      9_000,
    ],
    ['its own, beside a longer one', [grant(1, 9_000), grant(4, 2_000), put(4, 'k', 'a')], 2_000],
    [
      'one that it shares',
      [grant(1, 9_000), put(1, 'k', 'a'), grant(4, 2_000), put(4, 'k', 'a')],
      9_000,
    ],
  ])('include %s', (_, steps, ms) => {
    const table = new LeaseTable();
    for (const [connection, request] of steps) table.note(connection, { ...PUT, ...request });
    expect(table.longestMsOf(4)).toBe(ms);
  });
});
