/**
 * The same folders are judged while their nodes are stopped, and from the answers of those nodes.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { errorMessageOf } from '../../../src/base/cluster-error.ts';
import { createSeededRandom, type RandomSource } from '../../../src/base/random.ts';
import { describeChoice } from '../../../src/commands/backup/wording.ts';
import { planLive } from '../../../src/hosting/recovery/live-plan.ts';
import { parseRpcResult } from '../../../src/protocol/calls/check.ts';
import type { RecoveryState } from '../../../src/protocol/calls/recovery-methods.ts';
import { DISK_FILE, encodeChecked } from '../../../src/store/node/data/disk-files.ts';
import { DIVERGENCE_FILE } from '../../../src/store/node/data/divergence-file.ts';
import { hasIntactQuorum, type RecoveryPlan } from '../../../src/store/offline/recovery/plan.ts';
import { planFromFolders } from '../../../src/store/offline/recovery/survivors.ts';
import { call, configure, root, setUpRealNodes, start, stop } from '../../store/node/real-nodes.ts';
import { CLUSTER_ID, writeNode } from '../../store/offline/recovery/written-node.ts';
import { searchSize } from '../../support/search-size.ts';

setUpRealNodes();

const MEMBERS = ['n1', 'n2', 'n3', 'n4', 'n5'];
const HISTORY = [1, 1, 2, 2, 2, 4, 4];
const REFUSAL =
  /\w+ and \w+ have committed different entries|different stores \(.*?\)|a majority is intact/;
const data = (id: string): string => join(root, id, 'data');

/**
 * A part of one history, perhaps with entries of a deposed leader at its end, or with a record that
 * the disk is wrong.
 */
async function writeDisk(id: string, random: RandomSource): Promise<void> {
  const chance = (probability: number): boolean => random.next() < probability;
  const terms = HISTORY.slice(0, random.integer(1, HISTORY.length + 1));
  const deposed =
    chance(0.3) && terms.length <= 5 ? Array.from({ length: random.integer(1, 7) }, () => 3) : [];
  await writeNode(data(id), id, [...terms, ...deposed]);
  if (chance(0.3)) writeFileSync(join(data(id), DIVERGENCE_FILE), '{"index":1,"from":[]}');
  const own = {
    clusterId: CLUSTER_ID,
    history: { disk: '0'.repeat(16), beganEmpty: true, runs: [] },
    life: (chance(0.1) ? '1' : '2').repeat(16),
    ...(chance(0.15) && { outdated: { cause: 'older-disk', peer: 'n1' } }),
  };

  writeFileSync(join(data(id), DISK_FILE), encodeChecked(own));
}

/** Each node runs alone, so that no peer changes its log. */
async function askNode(id: string): Promise<RecoveryState> {
  configure(id, MEMBERS, { clusterId: CLUSTER_ID, electionMs: 10_000 });
  await start(id);
  const state = parseRpcResult('recovery.state', await call(id, 'recovery.state'));
  await stop(id);
  return state;
}

async function outcomeOf(
  judge: () => RecoveryPlan | Promise<RecoveryPlan>,
): Promise<readonly string[]> {
  try {
    const plan = await judge();
    return hasIntactQuorum(plan) ? ['a majority is intact'] : describeChoice(plan);
  } catch (error) {
    return [REFUSAL.exec(errorMessageOf(error))?.[0] ?? expect.fail(errorMessageOf(error))];
  }
}

/** In the first one, two logs conflict before their last committed entries. */
const SEEDS = new Set([57, ...Array.from({ length: searchSize(60, 7) }, (_, at) => at + 1)]);

it.each([...SEEDS])('both forms choose alike with seed %i', async (seed) => {
  const random = createSeededRandom(seed);
  const survivors = MEMBERS.slice(0, random.integer(1, 5));
  for (const id of survivors) await writeDisk(id, random);
  const stopped = await outcomeOf(() =>
    planFromFolders(new Map(MEMBERS.map((id) => [id, data(id)])), MEMBERS),
  );
  const states: RecoveryState[] = [];
  for (const id of survivors) states.push(await askNode(id));
  expect(stopped).not.toEqual([]);
  expect(await outcomeOf(() => planLive({ states, failures: new Map() }))).toEqual(stopped);
});
