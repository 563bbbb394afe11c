/**
 * Random changes and reverts against a plain map. Every count and promise must be true, and all
 * advice is typed.
 */

import { expect, it } from 'vitest';
import { createSeededRandom, type RandomSource } from '../../../../src/base/random.ts';
import { readRangePages } from '../../../../src/client/reading/range-reader.ts';
import type { KeptKey } from '../../../../src/commands/keys/change/plan.ts';
import { historyLimitsFor } from '../../../../src/protocol/keys/history.ts';
import { VirtualClients } from '../../../support/virtual-clients.ts';
import { type Keys, pick, type Typed, type Version, World, type Writes } from './world.ts';

const SEEDS = Number(process.env['KEY_CHANGE_SEEDS'] ?? 8);
const STEPS = 30;
const HISTORY = 320;
const PREFIXES = ['a/', 'a/x/', 'b:', 'c/'];

interface Change {
  readonly writes: Writes;
  /** How many changes the store had before this one. */
  readonly startedAt: number;
  /** The old name of each renamed key. */
  readonly oldNames: ReadonlyMap<string, string>;
}

/** A command, and what it should do. */
interface Plan {
  readonly line: string;
  readonly isRename: boolean;
  readonly keyCount: number;
  readonly writesPerKey: number;
  readonly intended: Keys;
  readonly oldName: (key: string) => string;
}

const isSame = (a: Version | undefined, b: Version | undefined): boolean =>
  a?.value === b?.value && a?.lease === b?.lease;
const numberIn = (text: string, pattern: RegExp): number =>
  Number(pattern.exec(text)?.[1]?.replaceAll(',', '') ?? 0);
const adviceIn = ({ text }: Typed, start: string): string | undefined =>
  new RegExp(`^${start}.*?: ((?:del|copy|rename|revert)\\b.*)`, 'm').exec(text)?.[1];

function expectKeys({ keys }: World, intended: Keys, isExempt: (key: string) => boolean): void {
  const names = [...new Set([...keys.keys(), ...intended.keys()])];
  expect(
    names.filter((key) => !isExempt(key) && !isSame(keys.get(key), intended.get(key))),
  ).toEqual([]);
}

function expectCount({ text, writes }: Typed, writesPerKey: number): void {
  const shown = /^\w+ed "/.test(text) ? 1 : numberIn(text, /^\w+ed ([\d,]+)/);
  if (/outcome is unknown|^\(unknown\)/.test(text)) {
    expect(shown * writesPerKey).toBeLessThanOrEqual(writes.size);
  } else {
    expect(shown * writesPerKey).toBe(writes.size);
  }
}

function expectTrueReasons(
  world: World,
  { writes, oldNames }: Change,
  reasons: ReadonlyMap<string, KeptKey['reason']>,
): void {
  for (const [key, { before, after }] of writes) {
    const now = world.keys.get(key);
    const oldName = oldNames.get(key) ?? '';
    if (isSame(now, before) || world.touched.has(key) || world.touched.has(oldName)) continue;
    const holds = {
      written: now !== undefined && now !== after,
      deleted: now === undefined && after !== undefined,
      'lease-expired': before?.lease !== undefined && !world.leases.includes(before.lease),
      'only-copy': reasons.has(oldName),
      compacted: false,
    };
    expect(holds[reasons.get(key) ?? 'compacted'], `${key} stays: ${reasons.get(key)}`).toBe(true);
  }
}

/**
 * Types a revert and its advice. Each key of the change must return, or stay for the reason that
 * was shown.
 */
async function takeBack(
  world: World,
  first: string,
  change: Change,
  hasFaults: boolean,
): Promise<void> {
  const { writes, oldNames, startedAt } = change;
  const isInHistory = world.changeCount - startedAt <= HISTORY;
  const reasons = new Map<string, KeptKey['reason']>();
  const intended = new Map(world.keys);
  world.touched.clear();
  let isLost = false;
  for (let line: string | undefined = first; line !== undefined;) {
    const typed = await world.type(line, hasFaults);
    expectCount(typed, 1);
    if (world.touched.size === 0 && typed.result.exit === 0) {
      expect(numberIn(typed.preview, /reverts ([\d,]+)/)).toBe(typed.writes.size);
    }
    for (const [key, { before }] of typed.writes) {
      expect(before, `the revert replaced ${key}`).toEqual(writes.get(key)?.after);
    }
    for (const { key, reason } of (typed.result.json as { kept?: KeptKey[] }).kept ?? []) {
      reasons.set(key, reason);
    }
    isLost ||= /compacted/.test(typed.text);
    // Only the journal keeps old values for a revert that has stopped.
    if (isLost) {
      expect(first === 'revert' ? isInHistory : world.changeCount - startedAt <= HISTORY).toBe(
        false,
      );
    }
    line = adviceIn(typed, 'To finish');
  }

  if (!isLost) expectTrueReasons(world, change, reasons);
  for (const [key, oldName] of oldNames) {
    if (reasons.has(oldName) && !world.touched.has(key) && !world.touched.has(oldName)) {
      expect(world.keys.get(key)).toBe(intended.get(key));
    }
  }

  expectKeys(world, intended, (key) => writes.has(key) || world.touched.has(key));
}

/**
 * Chooses a command, and creates keys for it if there are none. Null if the store is too large for
 * a copy.
 */
async function planChange(world: World, random: RandomSource): Promise<Plan | null> {
  const verb = pick(random, ['del', 'copy', 'rename', 'rename']);
  const from = pick(random, PREFIXES);
  const to = pick(
    random,
    PREFIXES.filter((prefix) => prefix !== from),
  );

  const dropsLeases = random.next() < 0.3;
  const listSources = () => [...world.keys].filter(([key]) => key.startsWith(from));
  if (listSources().length === 0) await world.fill(from, pick(random, [1, 5, 70, 140]));
  if (verb === 'copy' && world.keys.size > HISTORY) return null;

  const intended = new Map(world.keys);
  const sources = listSources();
  const newName = (key: string) => to + key.slice(from.length);
  const oldName = (key: string) => from + key.slice(to.length);
  for (const [key, { value, lease }] of sources) {
    if (verb !== 'copy') intended.delete(key);
    if (verb !== 'del') {
      intended.set(newName(key), { value, lease: dropsLeases ? undefined : lease });
    }
  }

  const flags = `--prefix --in-batches${dropsLeases ? ' --no-lease' : ''}${random.next() < 0.5 ? ' --overwrite' : ''}`;
  const line = verb === 'del' ? `del --prefix ${from}` : `${verb} ${from} ${to} ${flags}`;
  const isRename = verb === 'rename';
  return {
    line,
    isRename,
    keyCount: sources.length,
    writesPerKey: isRename ? 2 : 1,
    intended,
    oldName,
  };
}

function changeOf({ isRename, oldName }: Plan, { writes }: Typed, startedAt: number): Change {
  const moved = isRename ? [...writes].filter(([, { after }]) => after) : [];
  return { writes, startedAt, oldNames: new Map(moved.map(([key]) => [key, oldName(key)])) };
}

function expectTruePreview({ keyCount, writesPerKey }: Plan, { preview, writes }: Typed): void {
  if (preview !== '') {
    expect(numberIn(preview, /^(?:deletes|copies|renames) ([\d,]+)/m)).toBe(keyCount);
  }
  if (writes.size > 0) {
    expect(preview.includes('cannot be undone')).toBe(keyCount * writesPerKey > HISTORY);
  }
}

function expectTrueResult({ writesPerKey }: Plan, line: string, typed: Typed): void {
  const writes = [...typed.writes.values()];
  expectCount(typed, writesPerKey);
  if (typed.result.exit === 0) {
    expect(numberIn(typed.text, /^(\d+) \w+ will expire/m)).toBe(
      writes.filter(({ after }) => after?.lease).length,
    );
  }
  if (!line.includes('--overwrite')) {
    expect(writes.filter(({ before, after }) => before && after)).toEqual([]);
  }
}

/** Types a random command, and often its advice on how to finish it or to take it back. */
async function changeKeys(
  world: World,
  random: RandomSource,
  changes: Map<number, Change>,
): Promise<void> {
  const plan = await planChange(world, random);
  if (plan === null) return;

  world.touched.clear();
  let { line } = plan;
  for (let isFirst = true; ; isFirst = false) {
    const startedAt = world.changeCount;
    const journal = world.journal;
    const typed = await world.type(line, isFirst);
    const { writes } = typed;
    const change = changeOf(plan, typed, startedAt);
    if (world.journal !== journal) changes.set(world.journal.at(-1)?.id ?? 0, change);
    if (isFirst) expectTruePreview(plan, typed);
    expectTrueResult(plan, line, typed);
    const finish = adviceIn(typed, 'To finish');
    const revert = adviceIn(typed, 'To take it back');
    const isComplete = finish === undefined && (!isFirst || writes.size > 0);
    if (isComplete) {
      expectKeys(
        world,
        plan.intended,
        (key) => world.touched.has(key) || world.touched.has(plan.oldName(key)),
      );
    }
    if (revert !== undefined) {
      expect(world.changeCount - startedAt - world.touched.size).toBeLessThanOrEqual(HISTORY);
    }
    if (revert !== undefined && random.next() < 0.3) {
      if (random.next() < 0.5) await world.interfere([...writes.keys()]);
      await takeBack(world, revert, change, true);
      world.journal = [];
      return;
    }
    if (finish === undefined || random.next() < 0.2) return;
    line = finish;
  }
}

async function runSeed(seed: number): Promise<string> {
  const random = createSeededRandom(seed);
  let transcript: readonly string[] = [];
  await VirtualClients.run(
    async (kv, clients) => {
      const world = new World(random, kv, clients, HISTORY);
      const changes = new Map<number, Change>();
      ({ transcript } = world);
      for (let step = 0; step < STEPS; step += 1) {
        world.journal = world.journal.filter(({ isRefused }) => !isRefused);
        const last = changes.get(world.journal.at(-1)?.id ?? 0);
        if (random.next() < 0.4) await world.interfere([...(last?.writes ?? world.keys).keys()]);
        await (last && random.next() < 0.4
          ? takeBack(world, 'revert', last, random.next() < 0.6)
          : changeKeys(world, random, changes));
      }

      const stored: Keys = new Map();
      for await (const { kvs } of readRangePages(kv, {})) {
        for (const { key, value, lease } of kvs) stored.set(key, { value, lease });
      }

      expectKeys(world, stored, () => false);
    },
    { historyLimits: historyLimitsFor(HISTORY) },
  ).catch((cause: unknown) => {
    throw new Error(`Seed ${seed} ended with:\n${transcript.slice(-25).join('\n')}`, { cause });
  });

  return transcript.join('\n');
}

it('shows true counts and promises, and gives advice that leads to the intended keys', {
  timeout: SEEDS * 20_000,
}, async () => {
  let shown = '';
  for (let seed = 1; seed <= SEEDS; seed += 1) shown += await runSeed(seed);
  const cases = [
    'cannot be undone',
    'outcome is unknown',
    'interrupted',
    'changed meanwhile',
    'written since',
    'expired',
    'compacted',
    '--resume',
    '> revert --prefix',
  ];

  expect(cases.filter((text) => !shown.includes(text))).toEqual([]);
});
