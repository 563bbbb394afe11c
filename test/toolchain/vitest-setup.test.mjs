import { test, vi } from 'vitest';
import failover from './failover.cjs';

// As in a setup file, the time is fake before the libraries are loaded.
vi.useFakeTimers();
const client = await import('raftkv-tui/client');
const testing = await import('raftkv-tui/testing');

test('fails over', () => failover(client, testing), 80_000);
