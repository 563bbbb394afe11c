import { expect, it } from 'vitest';
import { findFreePorts } from '../../src/hosting/system/ports.ts';
import { runCommand } from './run-command.ts';

it.each([
  ['status', 1],
  ['doctor', 4],
])('ends %s with exit code %i when no endpoint of etcd answers', async (command, exit) => {
  const [port] = await findFreePorts(1);
  const run = await runCommand([command, '--url', `http://127.0.0.1:${port}`, '--json'], {
    XDG_CONFIG_HOME: '/nonexistent',
  });
  expect([run.exit, JSON.parse(run.out).error.kind]).toEqual([exit, 'FAILED']);
});
