/**
 * The product is told nothing: for each trouble, `doctor` and the console must name it, and the
 * printed remedy must fix it.
 */

import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { needsRoot } from '../support/programs.ts';
import { searchCases } from '../support/search-size.ts';
import { IDS, IS_PRIVILEGED, Site } from './blind-site.ts';
import {
  BLACKOUTS,
  CREDENTIALS,
  DISKS,
  DRIFT,
  FIREWALLS,
  followRemedy,
  KILLS,
  LOST_DISKS,
  ON_THIS_MACHINE,
  type Roles,
  SILENCES,
  type Step,
  type Trouble,
} from './blind-troubles.ts';

const PATIENCE = { timeout: 60_000, interval: 700 };
/**
 * The troubles of a group restart the same nodes within minutes. This finding is then true, and
 * outlasts each of them.
 */
const RESTARTS = 'restarts';
/** A busy machine causes these, and so do the elections and restarts of earlier troubles. */
const NOISE = [
  'slow-disk',
  'slow-commits',
  'busy-node',
  'poor-link',
  'leader-flaps',
  'clock',
  RESTARTS,
];

interface Reported {
  readonly id: string;
  readonly nodes: readonly string[];
  readonly text: string;
  readonly steps: readonly Step[];
}

async function untilHealthy(site: Site): Promise<Roles> {
  return vi.waitFor(async () => {
    const { leader, troubles } = JSON.parse(
      await site.must(`raftkv-tui status --json ${site.flags}`),
    );
    expect(troubles.filter(({ id }: Reported) => id !== RESTARTS)).toEqual([]);
    const [one = '', two = ''] = IDS.filter((id) => id !== leader);
    return { leader, one, two };
  }, PATIENCE);
}

/** Resolves with the first finding of `doctor`, once its findings are the expected ones. */
function untilDiagnosed(
  site: Site,
  { exit, kind, says }: Trouble,
  nodes: readonly string[],
): Promise<Reported> {
  return vi.waitFor(async () => {
    const run = await site.run(`raftkv-tui doctor --json ${site.flags}`);
    const troubles: Reported[] = JSON.parse(run.out).troubles.filter(
      ({ id }: Reported) => !NOISE.includes(id),
    );

    const found = troubles.find(({ id }) => id === kind);
    expect({ exit: run.exit, nodes: found?.nodes.toSorted(), text: found?.text }, run.out).toEqual({
      exit,
      nodes: nodes.toSorted(),
      text: expect.stringMatching(says),
    });

    if (exit !== 4) expect(troubles, 'one trouble is one finding').toEqual([found]);
    return troubles[0] as Reported;
  }, PATIENCE);
}

/** The screen as one line without frames, and the red band in the words of `doctor`. */
const asProse = (screen: string): string =>
  screen.replace(/[\s│]*\n[\s│]*/g, ' ').replace(/WRITES STOPPED[^:]*:/, 'Writes are stopped:');

type Group = readonly [name: string, kind: 'machines' | 'local', troubles: readonly Trouble[]];

/**
 * The troubles of a group share a cluster, and the groups of a lane follow each other. Each cluster
 * with its console and `doctor` needs most of a processor, so further lanes would starve each other.
 */
const LANES: readonly (readonly Group[])[] = [
  [
    ['firewalls', 'machines', [...FIREWALLS, LOST_DISKS]],
    ['silent machines', 'machines', [...SILENCES, ...BLACKOUTS]],
    ['killed nodes', 'machines', KILLS],
  ],
  [
    ['credentials and settings', 'machines', CREDENTIALS],
    ['nodes that drift apart', 'machines', [...DRIFT, ...DISKS]],
    ['a local cluster', 'local', ON_THIS_MACHINE],
  ],
];
const SAMPLE_LANE: readonly Group[] = [['a local cluster', 'local', ON_THIS_MACHINE.slice(0, 1)]];

for (const [index, groups] of searchCases(LANES, [SAMPLE_LANE]).entries()) {
  describe(`lane ${index + 1}`, { concurrent: true }, () => {
    for (const group of groups) describe(group[0], { concurrent: false }, () => testGroup(group));
  });
}

function testGroup([, kind, troubles]: Group): void {
  const site = new Site(kind);
  let roles: Roles;
  beforeAll(async () => {
    await site.open();
    roles = await untilHealthy(site);
  }, 120_000);
  afterAll(() => site.close());

  for (const trouble of troubles) {
    it(trouble.name, {
      ...(trouble.needsRoot && needsRoot(['unshare', 'nft', 'ip'], IS_PRIVILEGED)),
      timeout: 240_000,
    }, async () => {
      const first = await untilDiagnosed(site, trouble, await trouble.cause(site, roles));
      const screen = site.attach();
      try {
        if (trouble.isOnlyInDoctor) {
          await screen.until((text) => text.includes('leads'), PATIENCE.timeout);
          screen.keys(':doctor\r');
        }
        await screen.until(
          (text) => new RegExp(trouble.says, 'i').test(asProse(text)),
          PATIENCE.timeout,
        );
        if (!trouble.isOnlyInDoctor) expect(screen.text).not.toContain('All nodes follow');
      } finally {
        await screen.close();
      }

      await followRemedy(site, first.steps);
      roles = await untilHealthy(site);
      if (trouble.isOnlyInDoctor) {
        await vi.waitFor(
          async () =>
            expect(await site.must(`raftkv-tui doctor ${site.flags}`)).not.toMatch(trouble.says),
          PATIENCE,
        );
      }

      await site.must(`raftkv-tui put works yes ${site.flags}`);
    });
  }
}
