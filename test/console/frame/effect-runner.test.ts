import { afterEach, describe, expect, it, vi } from 'vitest';
import type { ClusterActionResult } from '../../../src/cluster/actions.ts';
import { RecordingNavigator } from '../../../src/console/state/recording-navigator.ts';
import type { State } from '../../../src/console/state/state.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import { watchElections } from '../../support/recorded-elections.ts';

it.each([
  ['link n1 n2 --drop 1', 'cut n1 n2'],
  ['link n1 n2 --drop 100% --both --for 5s', 'cut n1 n2 --both --for 5s'],
  ['link n1 n2 --drop 30%', 'link n1 n2 --drop 30%'],
])('lists %s among the events as %s', async (line, text) => {
  const session = new ConsoleSession();
  await session.press(':', line, 'enter');
  expect(session.state.events.items.filter(({ kind }) => kind === 'command')).toMatchObject([
    { text },
  ]);
});

// The bug: the wall was drawn before the nodes had their rules, and a write that was typed then
// reached the isolated node.
it.each([
  ['put color blue', 'put color ...'],
  ['at n1 put color blue', 'at n1 ...'],
  ['del color', 'del color'],
  ['lease grant 10s', 'lease grant 10s'],
])('sends %s only after the fault that was asked for before it', async (line, listed) => {
  const session = new ConsoleSession();
  const injected = Promise.withResolvers<ClusterActionResult>();
  const finished = () =>
    session.state.events.items.filter(({ kind }) => kind === 'command').map(({ text }) => text);
  session.cluster.onAct = () => injected.promise;
  await session.press(
    ':',
    'put color red',
    'enter',
    ':',
    'isolate n2',
    'enter',
    ':',
    line,
    'enter',
  );

  expect(finished()).toEqual(['put color ...']);
  injected.resolve({ text: 'isolate n2', fault: 1 });
  await expect
    .poll(finished)
    .toEqual(['put color ...', 'isolate n2', expect.stringContaining(listed)]);
});

describe('lines that arrive in one chunk', () => {
  function openWithCallLog() {
    const session = new ConsoleSession();
    const injected = Promise.withResolvers<ClusterActionResult>();
    const calls: string[] = [];
    session.onCall = () => void calls.push('key');
    session.cluster.onAct = ({ type }) => {
      calls.push(type);
      return injected.promise;
    };
    return { session, calls, finishFault: () => injected.resolve({ text: 'paused', fault: 1 }) };
  }

  it.each(['get a', 'put a 1', 'heal'])('sends %s after an earlier fault', async (line) => {
    const { session, calls, finishFault } = openWithCallLog();
    await session.type([':pause leader', 'enter', `:${line}`, 'enter'], null);
    expect(calls).toEqual(['pause']);
    finishFault();
    await expect.poll(() => calls.length).toBeGreaterThan(1);
  });

  it.each(['get a', 'put a 1'])('does not hold %s for a later fault', async (line) => {
    const { session } = openWithCallLog();
    await session.type([`:${line}`, 'enter', ':pause leader', 'enter'], null);
    expect(session.state.transcript.map(({ result }) => result !== null)).toEqual([true, false]);
  });
});

it('sends a write after a fault that has failed', async () => {
  const session = new ConsoleSession();
  const injected = Promise.withResolvers<ClusterActionResult>();
  session.cluster.onAct = () => injected.promise;
  expect(
    await session.press(':', 'isolate n2', 'enter', ':', 'put color blue', 'enter'),
  ).not.toContain('OK');
  injected.reject(new Error('The ledger cannot be written.'));
  await expect.poll(async () => (await session.driver.kv.get('color')).kv?.value).toBe('blue');
});

describe('a command that waits for a fault', () => {
  /** The fault is injected with a key, and waits for the cluster's lock. */
  async function openWithSlowFault(changes: Partial<State> = {}) {
    const session = new ConsoleSession(changes);
    const injected = Promise.withResolvers<ClusterActionResult>();
    session.cluster.onAct = () => injected.promise;
    await session.press('l', 'f', 'i');
    return { session, finishFault: () => injected.resolve({ text: 'isolate n2', fault: 1 }) };
  }

  it.each([
    ['at the prompt', [':put a 1', 'enter'], 24],
    ['in the shell', ['8', 'put a 1', 'enter'], 24],
    ['in a low terminal', [':put a 1', 'enter'], 16],
    ['of a key', ['u'], 24],
  ])('names the wait %s until it ends', async (_, keys, rows) => {
    const { session, finishFault } = await openWithSlowFault({ size: { columns: 80, rows } });
    expect(await session.press(...keys)).not.toContain('waiting for');
    expect(await session.expireTimers()).toContain(
      'waiting for the fault isolate n2, Ctrl-C stops it',
    );
    finishFault();
    await expect.poll(() => session.text).not.toContain('waiting for');
  });

  it('ends at Ctrl-C and is never sent, while the fault continues', async () => {
    const { session, finishFault } = await openWithSlowFault();
    await session.press(':put a 1', 'enter');
    expect(await session.press('ctrl-c')).toMatch(
      /Stopped before it was sent.*\n asked put to stop/s,
    );
    expect(await session.press('ctrl-c')).toContain('Ctrl-C again quits');
    finishFault();
    expect(await session.press(':put b 2', 'enter')).toContain('OK');
    expect((await session.driver.kv.get('a')).kv).toBeNull();
  });
});

describe('a held key of time travel', () => {
  afterEach(() => void vi.restoreAllMocks());

  it.each([
    [',', 20],
    ['[', 5],
    ['<', 3],
  ])('moves for each %s, but restores only the last moment', async (key, count) => {
    const keys = Array<string>(count).fill(key);
    const slow = watchElections();
    await slow.type(keys, () => 300);

    const quick = watchElections();
    const restore = vi.spyOn(RecordingNavigator.prototype, 'restore');
    await quick.type(keys, null);
    expect(restore).toHaveBeenCalledTimes(1);
    expect(quick.state.moment?.place).toEqual(slow.state.moment?.place ?? expect.fail());
  });

  it('stops at the beginning of the recording, and says so', async () => {
    const session = watchElections({}, 'kill leader');
    await session.type(Array<string>(200).fill(','), null);
    expect(session.text).toMatch(/PAST.*No earlier event is recorded/s);
  });
});
