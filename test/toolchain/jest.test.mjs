import * as client from 'raftkv-tui/client';
import * as testing from 'raftkv-tui/testing';
import failover from './failover.cjs';

test('fails over', () => failover(client, testing), 80_000);
