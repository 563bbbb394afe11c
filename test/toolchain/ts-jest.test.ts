import * as client from 'raftkv-tui/client';
import * as testing from 'raftkv-tui/testing';

const failover: (
  library: typeof client,
  clusters: typeof testing,
) => Promise<void> = require('./failover.cjs');

test('fails over', () => failover(client, testing), 80_000);
