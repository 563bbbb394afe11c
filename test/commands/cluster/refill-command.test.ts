import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asRevision } from '../../../src/base/brand.ts';
import type { KvClient } from '../../../src/client/kv-client.ts';
import { createWriteProtection } from '../../../src/cluster/write-gate.ts';
import { compareDataWithLeader } from '../../../src/commands/cluster/own-data.ts';
import { historyLimitsFor } from '../../../src/protocol/keys/history.ts';
import type { StateDivergence } from '../../../src/protocol/status/divergence.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { withMethods } from '../../support/fake-kv.ts';
import { withNode } from '../../support/fake-picture.ts';
import { fakeStatus } from '../../support/fake-status.ts';
import { clusterStatusOf, contextOf, fakeCluster } from '../fake-cluster.ts';

/** Writes `key=value`, or deletes `key`, one after the other. */
function store(writes: readonly string[], remembered = 1_000): KvMachine {
  const machine = new KvMachine();
  machine.limitHistory(historyLimitsFor(remembered));
  writes.forEach((write, i) => {
    const [key = '', value] = write.split('=');
    const command =
      value === undefined
        ? { type: 'delete', key, request: null }
        : { type: 'put', key, value, request: null };
    machine.apply(asLogIndex(i + 1), encodeKvCommand(command as never));
  });
  return machine;
}

/**
 * (error) n1 is the leader: its data are the ones to copy; n3 has other data. Both answer as nodes
 * do.
 */
function clusterOf(
  leader: KvMachine,
  odd: KvMachine,
  divergence: StateDivergence | null = null,
  url = false,
) {
  const status = clusterStatusOf(3);
  const nodes = status.nodes.map((node) => ({
    ...node,
    status: fakeStatus(node.id, node.id === 'n3' && divergence !== null ? { divergence } : {}),
  }));

  const asked: unknown[] = [];
  const range: KvClient['range'] = async (query, options = {}) => {
    const machine = options.node === undefined ? leader : odd;
    if (options.node !== undefined) asked.push(options.diverged ?? false);
    const whole = {
      start: '',
      end: null,
      prefix: null,
      limit: 0,
      reverse: false,
      keysOnly: false,
      countOnly: false,
      ...query,
    };

    const limits = { rows: 3, bytes: 1e6 } as never;
    const page =
      options.revision === undefined
        ? machine.range(whole, limits)
        : machine.rangeAt(whole, asRevision(options.revision), limits);

    return { ...page, kvs: page.kvs.map((kv) => ({ ...kv, value: String(kv.value) })) };
  };

  const driver = fakeCluster({ ...status, nodes }, url ? [] : undefined);
  return { asked, driver: Object.assign(driver, { kv: withMethods(driver.kv, { range }) }) };
}

const LEADS = ['a=1', 'b=2', 'c=3', 'd=4', 'e=5', 'f=6'];
const OTHER = ['a=1', 'x=own', 'c=other', 'd=4', 'e=5', 'f=6'];
const STOPPED: StateDivergence = {
  index: asLogIndex(6),
  from: [asNodeId('n1'), asNodeId('n2')],
  stopped: true,
};

describe('the data that only one node has', () => {
  it('lists each key whose value differs on the leader, and counts the missing keys', async () => {
    const { driver, asked } = clusterOf(store(LEADS), store(OTHER), STOPPED);
    expect(await compareDataWithLeader(driver, asNodeId('n3'))).toEqual({
      keys: [
        { key: 'c', value: 'other', revision: 3, leader: { value: '3', revision: 3 } },
        { key: 'x', value: 'own', revision: 2, leader: null },
      ],
      missing: 1,
      revision: 6,
    });
    expect(new Set(asked)).toEqual(new Set([true]));
  });

  it('excludes keys that the leader has written since', async () => {
    const { driver, asked } = clusterOf(store([...LEADS, 'a=new', 'b', 'g=7']), store(LEADS));
    expect(await compareDataWithLeader(driver, asNodeId('n3'))).toEqual({
      keys: [],
      missing: 0,
      revision: 6,
    });
    // A node of an older release does not know the word, and needs it not.
    expect(new Set(asked)).toEqual(new Set([false]));
  });

  it('is compared with the newest data if the leader cannot read the same revision', async () => {
    const forgetful = clusterOf(store([...LEADS, 'a=new', 'a=newer'], 1), store(OTHER));
    expect(
      (await compareDataWithLeader(forgetful.driver, asNodeId('n3'))).keys.map(({ key }) => key),
    ).toEqual(['a', 'c', 'x']);
    const young = clusterOf(store(['a=1']), store(LEADS));
    expect(await compareDataWithLeader(young.driver, asNodeId('n3'))).toMatchObject({
      missing: 0,
      keys: { length: 5 },
    });
  });
});

describe('refill', () => {
  it('shows the differences, and changes nothing without confirmation', async () => {
    const { driver } = clusterOf(store(LEADS), store(OTHER), STOPPED);
    const result = await runShellLine('refill n3', contextOf(driver));
    expect(result.lines).toEqual([
      '2 keys have values that only n3 has, up to its revision 6:',
      '  "c" = "other"  revision 3; on n1 "3", revision 3',
      '  "x" = "own"  revision 2; not on n1',
      '1 key of n1 is missing on n3.',
      expect.stringMatching(
        /^Nothing was changed\. refill n3 --yes copies the data: n3 stops, its data are moved aside/,
      ),
    ]);

    expect([result.exit, driver.actions]).toEqual([1, []]);
    expect(result.json).toMatchObject({ refilled: false, onlyHere: { length: 2 } });
  });

  it.each([
    [null, 2, /^Every applied key.*\nNot compared: 2 log entries .* acknowledged writes/],
    [asNodeId('n1'), 0, /^Every key and value of n3 is on n1 as well.\nNothing/],
  ])(
    'warns of unapplied entries unless the node follows the leader: %s',
    async (leader, uncomparedEntries, text) => {
      const { driver } = clusterOf(store(LEADS), store(LEADS));
      const status = withNode(
        driver.status(),
        'n3',
        {},
        { leader, appliedIndex: asLogIndex(6), lastIndex: asLogIndex(8) },
      );

      const { json, lines } = await runShellLine(
        'refill n3',
        contextOf(Object.assign(driver, { status: () => status })),
      );

      expect(lines.join('\n')).toMatch(text);
      expect(json).toMatchObject({ uncomparedEntries });
    },
  );

  it('asks an interactive user after showing the differences', async () => {
    for (const answer of [false, true]) {
      const { driver } = clusterOf(store(LEADS), store(OTHER), STOPPED);
      const shown: string[] = [];
      const confirm = async (lines: readonly string[]): Promise<boolean> => {
        shown.push(...lines);
        return answer;
      };
      const { exit, lines } = await runShellLine('refill n3', contextOf(driver, { confirm }));
      expect(shown).toContain('  "x" = "own"  revision 2; not on n1');
      expect(lines).toHaveLength(1);
      expect([exit, driver.actions]).toEqual(
        answer ? [0, [{ type: 'refill', node: 'n3' }]] : [1, []],
      );
    }
  });

  it('only shows the differences on a read-only cluster', async () => {
    const { driver } = clusterOf(store(LEADS), store(OTHER), STOPPED);
    const gate = createWriteProtection({ isOpen: true, pinned: 'test' });
    const context = contextOf({ ...driver, gate }, { confirm: async () => true });
    expect((await runShellLine('refill n3', context)).json).toMatchObject({
      refilled: false,
      onlyHere: { length: 2 },
    });
    expect((await runShellLine('refill n3 --yes', context)).lines[0]).toContain('read-only');
    expect(driver.actions).toEqual([]);
  });

  it('lists the first few, and all as JSON', async () => {
    const many = Array.from(
      { length: 40 },
      (_, i) => `k${String(i).padStart(2, '0')}=${'v'.repeat(100)}`,
    );
    const { driver } = clusterOf(store(['a=1']), store(many));
    const { json, lines } = await runShellLine('refill n3 --yes', contextOf(driver));
    expect(lines.filter((line) => line.startsWith('  "k'))).toHaveLength(10);
    expect(lines).toContain('  and 30 more; --json lists all');
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThan(160);
    expect(json).toMatchObject({ refilled: true, onlyHere: { length: 40 } });
  });

  it('lists the manual steps for a node on another machine', async () => {
    const { driver } = clusterOf(store(LEADS), store(OTHER), STOPPED, true);
    const { exit, lines } = await runShellLine('refill n3 --yes', contextOf(driver));
    expect(lines.slice(-4)).toEqual([
      'This program cannot restart nodes on other machines, so do this by hand, while all other nodes run:',
      expect.stringMatching(/^ {2}1\. stop n3/),
      expect.stringMatching(/^ {2}2\. rename its data folder/),
      expect.stringMatching(/^ {2}3\. start it again/),
    ]);
    expect([exit, driver.actions]).toEqual([1, []]);
  });

  it('refuses another engine instead of recommending --yes', async () => {
    const { driver } = clusterOf(store(LEADS), store(OTHER), STOPPED);
    Object.assign(driver, { dialect: { cannotRefill: true } });
    const { exit, lines } = await runShellLine('refill n3', contextOf(driver));
    expect([exit, lines[0]]).toEqual([
      1,
      expect.stringContaining('a member cannot rejoin without its data'),
    ]);
  });

  it('refuses the leader, and does nothing in a read-only console', async () => {
    const { driver } = clusterOf(store(LEADS), store(OTHER), STOPPED);
    expect((await runShellLine('refill n1 --yes', contextOf(driver))).lines[0]).toContain(
      '(error) n1 is the leader, so it is the source of the data',
    );
    expect(
      (await runShellLine('refill n3 --yes', contextOf(driver, { readOnlyReason: 'only looking' })))
        .lines[0],
    ).toContain('only looking');
    expect(driver.actions).toEqual([]);
  });
});

describe('a node with other data', () => {
  it.each([
    ['status', 'diverged'],
    ['status', "n3 does not serve: its data differ from the majority's."],
    ['why n3', 'n3 does not serve'],
  ])('is named by %s: %s', async (line, words) => {
    const { driver } = clusterOf(store(LEADS), store(OTHER), STOPPED);
    expect((await runShellLine(line, contextOf(driver))).lines.join('\n')).toContain(words);
  });
});

describe('a node with an outdated folder', () => {
  it.each([
    ['status', /2\/3 up/],
    ['member', /n3 +\w+ +diverged/],
    ['why n3', /^n3 runs from an outdated folder.*operator's folder$/s],
    ['refill n3', /"x" = "own".*rename its whole folder.*copy n3 from the operator's folder/s],
  ])('is described by %s', async (line, words) => {
    const { driver } = clusterOf(store(LEADS), store(OTHER), { ...STOPPED, index: asLogIndex(0) });
    Object.assign(driver, { actionGroups: ['member-changes'] });
    expect((await runShellLine(line, contextOf(driver))).lines.join('\n')).toMatch(words);
  });
});
