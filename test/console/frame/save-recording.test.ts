import { expect, it } from 'vitest';
import { ConsoleSession } from '../../support/console-session.ts';

it.each([
  [['ctrl-s'], 'raftkv-tui replay recording.ndjson'],
  [[':', 'record save "my run"', 'enter'], "raftkv-tui replay 'my run'"],
])('prints the whole command that opens a recording after %j', async (keys, command) => {
  expect(await new ConsoleSession().press(...keys)).toContain(command);
});
