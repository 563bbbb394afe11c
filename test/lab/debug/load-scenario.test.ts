import { expect, it } from 'vitest';
import { readScenarioScript } from '../../../src/lab/commands/scenario-files.ts';
import { loadScenario } from '../../../src/lab/debug/load-scenario.ts';
import { runScenarioScript } from '../../../src/lab/scenario/run.ts';
import { parseScenarioScript } from '../../../src/lab/scenario/script.ts';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';
import { searchCases } from '../../support/search-size.ts';

const NAMES = searchCases(
  ['figure-8', 'exactly-once', 'members-replaced', 'snapshot-install', 'single-node'],
  ['exactly-once'],
);

it.each(NAMES)('steps through %s, and saves it', async (name) => {
  const { script } = readScenarioScript(name, null);
  const timeline = await loadScenario(script);
  expect(timeline.run.step).toBe(0);
  while (timeline.run.step < timeline.moves.length) await timeline.forward();
  const saved = parseScenarioScript('saved.txt', timeline.toScenario());
  expect(
    (await runScenarioScript(saved, (shape) => VirtualEnvironment.open(shape))).failure,
  ).toBeNull();
});

it('names the line that cannot be played', async () => {
  const script = parseScenarioScript('mine.txt', 'cluster 3\nstep 2\ndrop vote from n1 to n2\n');
  await expect(loadScenario(script)).rejects.toThrow('mine.txt:3: no such message is in flight');
});
