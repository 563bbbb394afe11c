import * as client from 'raftkv-tui/client';
import * as testing from 'raftkv-tui/testing';
import { test, vi } from 'vitest';
import failover from './failover.cjs';

test('fails over', { timeout: 80_000 }, async () => {
  vi.useFakeTimers();
  await failover(client, testing);
});
