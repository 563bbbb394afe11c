import { expect, it } from 'vitest';
import { runShellLine } from '../../src/shell/run-line.ts';
import { contextOf, fakeCluster } from '../commands/fake-cluster.ts';

const answerTo = async (line: string): Promise<string> =>
  (await runShellLine(line, contextOf(fakeCluster()))).lines.join('\n');

it.each([
  ['get "my key" | jq .name', /run: raftkv-tui get 'my key'.* \| jq \.name$/],
  ['get k|  wc -c', /run: raftkv-tui get k.* \| wc -c$/],
  ["get k -w json |jq '.value'", /run: raftkv-tui sh -c 'get k -w json'.* \| jq '\.value'/],
  ['dbsize | cat', /run: raftkv-tui sh -c dbsize.* \| cat$/],
])("answers %s with the line for the system's shell", async (line, advised) => {
  const answer = await answerTo(line);
  expect(answer).toMatch(advised);
  expect(answer).not.toContain('quote');
});

it('reports a mistake before the pipe, since the advised line would have it too', async () => {
  expect(await answerTo('get k --nonsense | jq .')).not.toContain('pipes');
});

it('still takes a | as an argument, and tells only a person that it was no pipe', async () => {
  const context = contextOf(fakeCluster());
  await runShellLine('put separator |', context);
  expect((await runShellLine('get separator', context)).raw).toBe('|');

  const typed = await runShellLine('range | head', { ...context, isInteractive: true });
  expect(typed.trailer).toMatch(/raftkv-tui range.* \| head$/);
  expect((await runShellLine('range | head', context)).notice).toBeUndefined();
});
