import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { buildFaultRules, formatFaultCommand } from '../../../src/cluster/faults/cluster-faults.ts';
import {
  addFaultToLedger,
  addOrReplaceLinkFault,
  combineActiveFaultRules,
  EMPTY_LEDGER,
  type FaultLedger,
  type LedgerEntry,
  removeNodesFromLedger,
  restorePreviousLinkFault,
} from '../../../src/cluster/faults/ledger.ts';
import { parseFault } from '../../../src/cluster/faults/parse-fault.ts';
import { clusterFilePaths } from '../../../src/hosting/local/folder/directory.ts';
import {
  clearLedger,
  readLedger,
  writeLedger,
} from '../../../src/hosting/local/folder/ledger-file.ts';
import { readPrivateFile, replacePrivateFile } from '../../../src/hosting/system/private-files.ts';
import { RPC_METHODS } from '../../../src/protocol/calls/methods.ts';
import type { LinkFault } from '../../../src/protocol/fault/plan.ts';
import { NO_ACTIVE_FAULT_RULES } from '../../../src/protocol/fault/plan.ts';

const [n1, n2, n3] = ['n1', 'n2', 'n3'].map(asNodeId) as [never, never, never];
const ALL = [n1, n2, n3];

let dir = '';
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'raftkv-ledger-'));
});
afterEach(() => rm(dir, { recursive: true, force: true }));

function fault(kind: LedgerEntry['kind'], nodes: readonly never[]): Omit<LedgerEntry, 'id'> {
  return {
    kind,
    command: `${kind} ${nodes.join(',')}`,
    nodes,
    ...NO_ACTIVE_FAULT_RULES,
    since: 1,
    until: null,
    owner: 'cli',
  };
}

function ledgerOf(...faults: Omit<LedgerEntry, 'id'>[]): FaultLedger {
  return faults.reduce<FaultLedger>(
    (ledger, each) => addFaultToLedger(ledger, each).ledger,
    EMPTY_LEDGER,
  );
}

describe('the ledger', () => {
  it('is empty at first, and reads back what was written', async () => {
    expect(await readLedger(dir)).toEqual(EMPTY_LEDGER);
    const ledger = ledgerOf({
      ...fault('isolate', [n2]),
      links: buildFaultRules({ type: 'isolate', nodes: [n2], forMs: null }, ALL, 77).links,
      until: 77,
    });
    await writeLedger(dir, ledger);
    expect(await readLedger(dir)).toEqual(ledger);
  });

  it('writes the fault plan for starting nodes beside it, in the wire format', async () => {
    const links = buildFaultRules(
      { type: 'partition', groups: [[n1], [n2, n3]], forMs: null },
      ALL,
      null,
    ).links;
    const ledger = ledgerOf({ ...fault('partition', ALL), links });
    await writeLedger(dir, ledger);
    const plan: unknown = JSON.parse(await readFile(clusterFilePaths.plan(dir), 'utf8'));
    expect(plan).toEqual(combineActiveFaultRules(ledger));
    expect(RPC_METHODS['fault.set'].params.safeParse({ plan }).success).toBe(true);
  });

  it('replaces the newest fault on the same link, and keeps its previous setting', async () => {
    const on = (from: never, to: never, ms: number, until: number | null = null) => ({
      ...fault('link', [from, to]),
      command: `link ${from} ${to} --delay ${ms}ms`,
      links: [{ from, to, drop: 0, delayMs: [ms, ms] as const, duplicate: 0, until }],
      until,
    });

    let { ledger } = addOrReplaceLinkFault(ledgerOf(on(n2, n1, 5)), on(n1, n2, 10, 99));
    expect(ledger.faults.map(({ command }) => command)).toEqual([
      'link n2 n1 --delay 5ms',
      'link n1 n2 --delay 10ms',
    ]);

    ({ ledger } = addOrReplaceLinkFault(ledger, on(n1, n2, 20)));
    expect(ledger.faults.map(({ id, command }) => [id, command])).toEqual([
      [1, 'link n2 n1 --delay 5ms'],
      [3, 'link n1 n2 --delay 20ms'],
    ]);

    await writeLedger(dir, ledger);
    expect(await readLedger(dir)).toEqual(ledger);
    const [, changed] = ledger.faults;
    const back = restorePreviousLinkFault(ledger, changed as LedgerEntry, 98)?.ledger.faults.at(-1);
    expect(back).toMatchObject({
      id: 4,
      command: 'link n1 n2 --delay 10ms',
      until: 99,
      since: 98,
      replaced: [],
    });

    expect(
      restorePreviousLinkFault(ledger, changed as LedgerEntry, 99),
      'what it was would be over',
    ).toBeNull();

    for (let ms = 30; ms < 1_000; ms += 10) {
      ({ ledger } = addOrReplaceLinkFault(ledger, on(n1, n2, ms)));
    }

    expect(ledger.faults.at(-1)?.replaced).toHaveLength(32);
    await writeLedger(dir, ledger);
    expect(await readLedger(dir)).toEqual(ledger);
  });

  it.each([
    ['cli', 'console-1', 'cli'],
    ['console-1', 'console-2', 'console-1'],
    ['console-1', 'cli', 'cli'],
  ])('gives a fault of %s that %s changes to %s, also after undo', (first, second, expected) => {
    const slow = (ms: number, owner: string): Omit<LedgerEntry, 'id'> => ({
      ...fault('link', ALL),
      command: `link n1 n2,n3 --delay ${ms}ms`,
      owner,
    });
    const { ledger } = addOrReplaceLinkFault(ledgerOf(slow(20, first)), slow(30, second));
    expect(ledger.faults).toMatchObject([slow(30, expected)]);

    const restored = restorePreviousLinkFault(ledger, ledger.faults[0] as LedgerEntry, 1);
    expect(restored?.ledger.faults).toMatchObject([
      { command: slow(20, first).command, owner: expected },
    ]);
  });

  it('stores a replaced set without its rules, and restores all its links', async () => {
    const slow = (command: string): Omit<LedgerEntry, 'id'> => ({
      ...fault('link', ALL),
      command,
      until: 99,
      links: buildFaultRules(parseFault('link', command, ALL), ALL, 99).links,
    });
    const first = slow('link n1 n2,n3 --delay 10ms --both');
    const second = slow('link n2,n3 n1 --delay 20ms --both');
    await writeLedger(dir, addOrReplaceLinkFault(ledgerOf(first), second).ledger);

    const stored = JSON.parse(await readFile(clusterFilePaths.faults(dir), 'utf8'));
    expect(stored.faults).toEqual([
      { ...second, id: 2, replaced: [{ command: first.command, links: [], until: 99 }] },
    ]);

    const ledger = await readLedger(dir);
    const restored = restorePreviousLinkFault(ledger, ledger.faults[0] as LedgerEntry, 1);
    expect(first.links).toHaveLength(4);
    expect(restored?.ledger.faults).toEqual([{ ...first, id: 3, replaced: [] }]);
  });

  it('never reuses an id', () => {
    const first = addFaultToLedger(EMPTY_LEDGER, fault('kill', [n1]));
    const second = addFaultToLedger(
      removeNodesFromLedger(first.ledger, [n1], ['kill']),
      fault('kill', [n1]),
    );
    expect([first.id, second.id]).toEqual([1, 2]);
  });

  it('takes single nodes out of a fault', () => {
    const ledger = ledgerOf(fault('kill', [n1, n2]), fault('pause', [n2]), fault('isolate', [n2]));
    const left = removeNodesFromLedger(ledger, [n2], ['kill', 'pause']);
    expect(left.faults.map(({ command, nodes }) => [command, nodes])).toEqual([
      ['kill n1', ['n1']],
      ['isolate n2', ['n2']],
    ]);
  });

  it('is not trusted when it is damaged', async () => {
    const hostile = {
      nextId: 1,
      rotten: [],
      faults: [
        {
          id: 1,
          kind: 'kill',
          command: 'x',
          nodes: ['../../etc'],
          ...NO_ACTIVE_FAULT_RULES,
          since: 0,
          until: null,
          owner: 'x',
        },
      ],
    };

    for (const text of [JSON.stringify(hostile), '{"nextId":', '']) {
      await replacePrivateFile(clusterFilePaths.faults(dir), text, { durable: false });
      expect(await readLedger(dir)).toEqual(EMPTY_LEDGER);
    }
  });

  it('removes its plan when it was lost, so that no node starts with faults that cannot be healed', async () => {
    await writeLedger(dir, ledgerOf(fault('isolate', [n1])));
    await replacePrivateFile(clusterFilePaths.faults(dir), '', { durable: false });
    await clearLedger(dir);
    expect(await readPrivateFile(clusterFilePaths.plan(dir), 1_000)).toBeNull();
  });
});

describe('the rules of a fault', () => {
  const cutLinks = (rules: readonly LinkFault[]): string[] =>
    rules.map(({ from, to, drop }) => `${from}>${to}:${drop}`).sort();

  it('isolate a node from all others in both directions', () => {
    expect(
      cutLinks(buildFaultRules({ type: 'isolate', nodes: [n2], forMs: null }, ALL, null).links),
    ).toEqual(['n1>n2:1', 'n2>n1:1', 'n2>n3:1', 'n3>n2:1']);
  });

  it('cut between groups and leave each group whole', () => {
    const rules = buildFaultRules(
      { type: 'partition', groups: [[n1], [n2, n3]], forMs: null },
      ALL,
      null,
    ).links;
    expect(cutLinks(rules)).toEqual(['n1>n2:1', 'n1>n3:1', 'n2>n1:1', 'n3>n1:1']);
  });

  it('are formatted as commands', () => {
    const link = {
      type: 'link',
      from: [n1],
      to: [n2],
      bothWays: true,
      drop: 0.2,
      delayMs: [80, 120],
      duplicate: 0,
      forMs: null,
    } as const;

    expect(formatFaultCommand(link)).toBe('link n1 n2 --drop 0.2 --delay 80ms..120ms --both');
    expect(
      formatFaultCommand({ ...link, bothWays: false, drop: 0, delayMs: [5, 5], duplicate: 1 }),
    ).toBe('link n1 n2 --delay 5ms --duplicate 1');

    expect(formatFaultCommand({ type: 'partition', groups: [[n1, n2], [n3]], forMs: null })).toBe(
      'partition n1,n2 / n3',
    );

    expect(buildFaultRules(link, ALL, 9).links).toHaveLength(2);
    expect(buildFaultRules(link, ALL, 9).links.every(({ until }) => until === 9)).toBe(true);
  });
});
