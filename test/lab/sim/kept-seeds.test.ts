/** What once broke a promise must keep it for good; test/seeds/README.md tells the format. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type ScheduledSimFault, SIM_FAULT_KINDS } from '../../../src/lab/sim/faults/faults.ts';
import { generateSimOptions, type SimOptionOverrides } from '../../../src/lab/sim/options.ts';
import { simulateCluster } from '../../../src/lab/sim/run.ts';
import { RUNS_LONG_SEARCHES, searchCases, searchSample } from '../../support/search-size.ts';

interface KeptSeed {
  readonly seed: number;
  readonly overrides: SimOptionOverrides | null;
  readonly schedule: readonly ScheduledSimFault[] | null;
  readonly broke: string;
  readonly why: string;
  readonly found: string;
  readonly fixed: string;
}

const FOLDER = resolve(import.meta.dirname, '../../seeds');
const FILES = readdirSync(FOLDER).filter((name) => name.endsWith('.json'));

const read = (file: string): KeptSeed => JSON.parse(readFileSync(join(FOLDER, file), 'utf8'));

const SHRUNK_FILES = FILES.filter((file) => read(file).schedule !== null);

describe('a kept seed', () => {
  it.each(FILES)('%s says what it is', (file) => {
    const kept = read(file);
    expect(kept).toEqual({
      seed: expect.any(Number),
      overrides: kept.overrides === null ? null : expect.any(Object),
      schedule: kept.schedule === null ? null : expect.any(Array),
      broke: expect.stringMatching(/.{10}/),
      why: expect.stringMatching(/.{40}/),
      found: expect.stringMatching(/^[0-9a-f]{7,40}$/),
      fixed: expect.stringMatching(/^[0-9a-f]{7,40}$/),
    });

    expect(file.startsWith(`${kept.seed}-`)).toBe(true);
    for (const { kind } of kept.schedule ?? []) expect(SIM_FAULT_KINDS).toContain(kind);
  });

  it.each(
    RUNS_LONG_SEARCHES ? FILES : searchCases(SHRUNK_FILES, searchSample(SHRUNK_FILES.slice(1), 3)),
  )(
    '%s violates no invariant, with its few faults and, in a long search, with all that the seed draws',
    async (file) => {
      const { seed, overrides, schedule } = read(file);
      const chosen =
        overrides === null
          ? {}
          : { distant: false, folders: false, hardship: null, bursts: false, ...overrides };

      const options = generateSimOptions(seed, {
        aged: false,
        littleMemory: false,
        quietSnapshots: false,
        variesClients: false,
        shortPauses: false,
        ...chosen,
      });

      const shrunk = schedule === null ? [] : [{ options, schedule }];
      for (const setting of RUNS_LONG_SEARCHES ? [...shrunk, { options }] : shrunk) {
        const { failure, figures } = await simulateCluster(setting);
        expect(failure).toBeNull();
        expect(figures.historyChecked).toBe(true);
      }
    },
    60_000,
  );
});
