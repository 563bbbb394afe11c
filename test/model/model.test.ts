/**
 * Spin visits every state of the two models for small clusters, with all rules and without some of
 * them.
 */

import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { needs } from '../support/programs.ts';
import { RUNS_LONG_SEARCHES } from '../support/search-size.ts';

/** Sets of nodes are bit masks. Node 0, the lowest bit, is the first leader. */
const THREE = { NODES: 3, OLD: 0b111, MORTAL: 0b111, TERMS: 2, ENTRIES: 3, LOSSES: 1 };
/**
 * The smallest cluster in which a leaving member can win without some voter. The followers are
 * alike, so only one is mortal.
 */
const LEADER_OF_FOUR_LEAVES = {
  ...THREE,
  NODES: 4,
  OLD: 0b1111,
  NEW: 0b1110,
  MORTAL: 0b1000,
  FROM_JOINT: 1,
};
const CLUSTERS = {
  'the leader of four leaves': LEADER_OF_FOUR_LEAVES,
  'the leader of three leaves': { ...THREE, NEW: 0b110 },
  'a follower of three leaves': { ...THREE, NEW: 0b011 },
  'a third voter joins': { ...THREE, OLD: 0b011, NEW: 0b111 },
  'three voters stay': { ...THREE, NEW: 0b111, ENTRIES: 2, LOSSES: 2 },
  'two voters stay': {
    NODES: 2,
    OLD: 0b11,
    NEW: 0b11,
    MORTAL: 0b11,
    TERMS: 3,
    ENTRIES: 3,
    LOSSES: 2,
  },
};

type Cluster = keyof typeof CLUSTERS;

/**
 * Flags of the C compiler. Optimizing takes longer than a small search, so its level grows with the
 * cluster.
 */
const FOR_ALL_STATES: Readonly<Record<number, readonly string[]>> = {
  2: ['-O0'],
  3: ['-O1'],
  4: ['-O2'],
};
/**
 * If Spin tries the processes in reverse order, it meets each violation among its first 100,000
 * states.
 */
const FOR_FIRST_VIOLATION = ['-O0', '-DP_REVERSE'];

async function verify(
  settings: Readonly<Record<string, number>>,
  flags: readonly string[],
  model = 'empty-disk.pml',
): Promise<string> {
  const cwd = await mkdtemp(join(tmpdir(), 'raftkv-model-'));
  const run = (program: string, ...args: string[]) => promisify(execFile)(program, args, { cwd });
  try {
    await run(
      'spin',
      '-a',
      ...Object.entries(settings).map(([name, value]) => `-D${name}=${value}`),
      join(import.meta.dirname, model),
    );
    await run('cc', ...flags, '-DSAFETY', '-DNOREDUCE', '-o', 'pan', 'pan.c');
    return (await run(join(cwd, 'pan'), '-E', '-w22')).stdout;
  } finally {
    await rm(cwd, { recursive: true });
  }
}

describe('the model of lost disks', { ...needs('spin', 'cc'), timeout: 300_000 }, () => {
  const names = Object.keys(CLUSTERS) as Cluster[];
  it.each<Cluster>(RUNS_LONG_SEARCHES ? names : ['two voters stay'])(
    'has no violation when %s',
    async (name) => {
      const report = await verify(CLUSTERS[name], FOR_ALL_STATES[CLUSTERS[name].NODES] ?? []);
      expect(report).toContain('errors: 0');
      expect(report).not.toMatch(/Search not completed|depth too small|out of memory/);
      expect(Number(/(\d+) states, stored/.exec(report)?.[1])).toBeGreaterThan(10_000);
    },
  );

  // WITHOUT_WITNESS_TERM also finds a violation when the leader of four leaves, but needs 14
  // million states.
  it.runIf(RUNS_LONG_SEARCHES).each([
    ['LEAVING', LEADER_OF_FOUR_LEAVES],
    ['REFUSAL', LEADER_OF_FOUR_LEAVES],
    ['COVER', CLUSTERS['three voters stay']],
  ])('has a violation with WITHOUT_%s', async (rule, settings) => {
    expect(await verify({ ...settings, [`WITHOUT_${rule}`]: 1 }, FOR_FIRST_VIOLATION)).toContain(
      'assertion violated',
    );
  });
});

const ONE_RESTORED = {
  OLD: 0b111,
  NEW: 0b111,
  TERMS: 3,
  ENTRIES: 2,
  RESTORES: 1,
  REFILLS: 0,
  REHEARSAL: 0,
};
const MISTAKES = {
  'one disk is restored': { ...ONE_RESTORED, TERMS: 4 },
  'two disks are restored': { ...ONE_RESTORED, RESTORES: 2 },
  'a replaced disk returns': { ...ONE_RESTORED, REFILLS: 2 },
  "a rehearsal's folder meets two new disks": { ...ONE_RESTORED, REFILLS: 2, REHEARSAL: 1 },
  'a disk is restored while a voter leaves': { ...ONE_RESTORED, NEW: 0b110 },
  "a rehearsal's folder meets a new voter": {
    ...ONE_RESTORED,
    OLD: 0b110,
    REFILLS: 1,
    REHEARSAL: 1,
  },
};
type Mistake = keyof typeof MISTAKES;

describe('the model of old disks', { ...needs('spin', 'cc'), timeout: 300_000 }, () => {
  it.runIf(RUNS_LONG_SEARCHES).each(Object.keys(MISTAKES) as Mistake[])(
    'has no violation when %s',
    async (name) => {
      const report = await verify(MISTAKES[name], ['-O0'], 'old-disk.pml');
      expect(report).toContain('errors: 0');
      expect(report).not.toMatch(/Search not completed|depth too small|out of memory/);
      expect(Number(/(\d+) states, stored/.exec(report)?.[1])).toBeGreaterThan(10_000);
    },
  );

  it.runIf(RUNS_LONG_SEARCHES).each<[string, Mistake]>([
    ['WITHOUT_MEMORY', 'one disk is restored'],
    ['WITHOUT_MEMORY', 'two disks are restored'],
    ['WITHOUT_LINEAGE', "a rehearsal's folder meets two new disks"],
    ['WITHOUT_FILLED', 'a replaced disk returns'],
    ['ONLY_COMMITTED', 'one disk is restored'],
    ['ONLY_ACKNOWLEDGED', 'one disk is restored'],
  ])('has a violation with %s when %s', async (flag, name) => {
    expect(await verify({ ...MISTAKES[name], [flag]: 1 }, ['-O0'], 'old-disk.pml')).toContain(
      'assertion violated',
    );
  });
});
