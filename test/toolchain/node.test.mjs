import { createRequire } from 'node:module';
import { test } from 'node:test';
import * as testing from 'raftkv-tui/testing';
import failover from './failover.cjs';

// The classes that are required must be those that are imported.
const client = createRequire(import.meta.url)('raftkv-tui/client');

test('fails over', async ({ mock }) => {
  mock.timers.enable();
  await failover(client, testing);
});
