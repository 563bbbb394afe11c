import { homedir } from 'node:os';
import { expect, it } from 'vitest';
import type { ConsoleControls } from '../../src/commands/command.ts';
import { runShellLine } from '../../src/shell/run-line.ts';
import { FakeDriver } from '../support/fake-driver.ts';

it.each([
  ['record save ~/a', `${homedir()}/a`],
  ['record save ~a', '~a'],
  ['scenario ~/a', `${homedir()}/a`],
])('takes only a whole ~ for the home folder: %s', async (line, path) => {
  const paths: (string | null)[] = [];
  const open = async (file: string | null): Promise<string> => {
    paths.push(file);
    return '';
  };

  const controls = { saveRecording: open, playScenario: open } as ConsoleControls;
  const context = {
    driver: new FakeDriver(),
    marked: [],
    cursor: null,
    signal: new AbortController().signal,
    console: controls,
  };

  await runShellLine(line, { ...context, surface: 'console' });
  expect(paths).toEqual([path]);
});
