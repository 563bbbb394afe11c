/**
 * Each bundled scenario prints in virtual time what its file expects. UPDATE_GOLDENS=1 writes what
 * was printed.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { ScenarioEnvironment } from '../../../src/lab/scenario/environment.ts';
import { runScenarioScript, type ScenarioCallbacks } from '../../../src/lab/scenario/run.ts';
import {
  parseScenarioScript,
  replaceExpectedOutputs,
  type ScenarioScript,
} from '../../../src/lab/scenario/script.ts';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';
import { searchSample } from '../../support/search-size.ts';

const FOLDER = resolve(import.meta.dirname, '../../../scenarios');
const FILES = readdirSync(FOLDER).filter((file) => file.endsWith('.txt'));
const RESEEDED = searchSample(FILES, 10);
const OTHER_SEED = 2;
/** Longer than any election timeout. */
const PAUSE_MS = 1_500;
const update = process.env['UPDATE_GOLDENS'] === '1';

/**
 * Runs the scenario with other delays, other winners and a pause before each statement, as on a
 * busy machine. Its output must not depend on any of them, or it would fail on real nodes.
 */
async function expectTheSame(script: ScenarioScript): Promise<void> {
  let env: ScenarioEnvironment | undefined;
  const audience: ScenarioCallbacks = {
    onEnv: (opened) => {
      env = opened;
    },
    onSentence: () => env?.pass(PAUSE_MS),
  };

  const { failure } = await runScenarioScript(
    script,
    (shape) => VirtualEnvironment.open(shape, OTHER_SEED),
    { audience },
  );

  expect(failure?.message, `seed ${OTHER_SEED}, with pauses`).toBeUndefined();
}

describe('a bundled scenario', () => {
  for (const name of update ? FILES : searchSample(FILES, 3)) {
    it(name, async () => {
      const file = join(FOLDER, name);
      const text = readFileSync(file, 'utf8');
      const script = parseScenarioScript(`scenarios/${name}`, text);
      expect(script.title).not.toBe('');
      const { outputs, failure } = await runScenarioScript(
        script,
        (shape) => VirtualEnvironment.open(shape),
        {
          update,
        },
      );

      expect(failure?.message).toBeUndefined();
      if (!update && RESEEDED.includes(name)) await expectTheSame(script);
      if (update) writeFileSync(file, replaceExpectedOutputs(script, text, outputs));
    });
  }
});
