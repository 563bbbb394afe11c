import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';

const MODULE = pathToFileURL(`${import.meta.dirname}/../../src/shell/job-control.ts`).href;
const PROGRAM = `import('${MODULE}').then(async ({ suspendProcessGroup }) => console.log('stopped:', await suspendProcessGroup()))`;

/** In a session of its own, as in a new window of a terminal. */
function bash(script: string): Promise<string> {
  const args = ['-c', script, process.execPath, PROGRAM];
  return text(spawn('bash', args, { detached: true, stdio: ['ignore', 'pipe', 'ignore'] }).stdout);
}

it('stops the program until the shell above it continues it', async () => {
  // With `set -m` each job has a process group, and `wait` returns when it has stopped, with 128
  // and the number of the signal.
  const script = 'set -m; "$0" -e "$1" & wait $!; kill -l $?; kill -CONT -- -$!; wait $!';
  expect(await bash(script)).toBe('TSTP\nstopped: true\n');
});

it('goes on where no shell could continue it', async () => {
  expect(await bash('exec "$0" -e "$1"')).toBe('stopped: false\n');
});
