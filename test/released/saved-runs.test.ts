/**
 * Runs in the form that the debugger saves, with the hashes that release 0.14.0 has printed. If one
 * fails, the timing of the simulated nodes has shifted: see src/lab/sim/machine/saved-timing.ts.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { loadScenario } from '../../src/lab/debug/load-scenario.ts';
import { runScenarioScript } from '../../src/lab/scenario/run.ts';
import { parseScenarioScript } from '../../src/lab/scenario/script.ts';
import { VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';

const FOLDER = join(import.meta.dirname, 'samples/saved-runs');

describe.each(readdirSync(FOLDER))('the saved run %s', (name) => {
  const script = parseScenarioScript(name, readFileSync(join(FOLDER, name), 'utf8'));

  it('passes as a scenario, with its hash', async () => {
    const { failure } = await runScenarioScript(script, (shape) => VirtualEnvironment.open(shape));
    expect(failure?.message).toBeUndefined();
  });

  it('opens in the debugger', async () => {
    const timeline = await loadScenario(script);
    expect(timeline.run.violation).toBeNull();
  });
});
