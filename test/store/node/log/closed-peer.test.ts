import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { configure, group, put, root, setUpRealNodes, start, tokenOf } from '../real-nodes.ts';

setUpRealNodes();

it('logs under its own name that it has closed the connection of a peer whose token was removed', async () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  const ids = ['n1', 'n2'];
  for (const id of ids) configure(id, ids, { logLevel: 'info' });
  await start(...ids);
  await put('n1', 'key');

  writeFileSync(join(root, 'peer'), tokenOf('another'));
  await group.reload('n1');
  const line = write.mock.calls
    .map(([text]) => String(text))
    .find((text) => text.includes('its token was removed'));
  const entry: unknown = JSON.parse(line ?? '{}');
  expect(entry).toMatchObject({ node: 'n1', role: 'peer', peer: 'n2', address: '127.0.0.1' });
  expect(entry).not.toHaveProperty('route');
});
