/** Runs in the form that the debugger saves, with the hashes that release 0.14.0 has printed. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readProgramVersion } from '../../src/base/text/program-version.ts';
import { loadScenario } from '../../src/lab/debug/load-scenario.ts';
import { runScenarioScript } from '../../src/lab/scenario/run.ts';
import { parseScenarioScript } from '../../src/lab/scenario/script.ts';
import { ScenarioFailure } from '../../src/lab/scenario/script-error.ts';
import { VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';

const FOLDER = join(import.meta.dirname, 'samples/saved-runs');

const open = (text: string) => loadScenario(parseScenarioScript('run.txt', text));

async function play(text: string) {
  const script = parseScenarioScript('run.txt', text);
  return (await runScenarioScript(script, (shape) => VirtualEnvironment.open(shape))).failure;
}

describe.each(readdirSync(FOLDER))('the saved run %s', (name) => {
  const text = readFileSync(join(FOLDER, name), 'utf8');

  it('opens in the debugger, which leaves out only a step that the scenario names too', async () => {
    const { run, moves, unplayedSteps } = await open(text);
    expect(run.violation).toBeNull();
    expect(moves.length).toBeGreaterThan(20);
    expect((await play(text))?.message.split('\n')[0]).toBe(unplayedSteps[0]);
  });
});

describe('the hash of a saved run', () => {
  const withHash = (line: string, steps = 'step 3') =>
    `cluster 3 led by n1\n${steps}\nhash\n----\n${line}\n`;
  const OTHER = '00000000000001';
  const OWN = `${OTHER} (raftkv-tui ${readProgramVersion()})`;

  it('names the release that has saved it, and that release compares it', async () => {
    const timeline = await open('cluster 3');
    await timeline.forward();
    expect(timeline.toScenario()).toContain(` (raftkv-tui ${readProgramVersion()})\n`);
    expect(await play(timeline.toScenario())).toBeNull();
    expect((await play(withHash(OWN)))?.problem).toMatch(/^the output differs/);
  });

  it.each([OTHER, `${OTHER} (raftkv-tui 99.0.0)`])(
    'is not compared if it reads %s',
    async (line) => {
      expect(await play(withHash(line))).toBeNull();
    },
  );

  it('does not stand for any other output', async () => {
    const failure = await play(
      `cluster 3\nput x 00000000000002\n----\nOK\n\nget x\n----\n${OTHER}\n`,
    );
    expect(failure?.message).toMatch(/actual +"?00000000000002/);
  });

  it.each(['drop snapshot from n1 to n2', 'propose x=1 to n2'])(
    'of another release turns "%s" into a named step that cannot be played',
    async (step) => {
      const text = withHash(OTHER, `${step}\nstep 3`);
      const failure = await play(text);
      expect(failure).toBeInstanceOf(ScenarioFailure);
      expect(failure?.message).toMatch(new RegExp(`^run.txt:2: ${step}: .*Another release`, 's'));

      const { moves, unplayedSteps } = await open(text);
      expect(unplayedSteps).toEqual([expect.stringContaining(`run.txt:2: ${step}: `)]);
      expect(moves).toHaveLength(4);
      await expect(open(withHash(OWN, step))).rejects.toThrow('run.txt:2: ');
    },
  );
});
