const failover = require('./failover.cjs');

it('fails over', () => failover(require('raftkv-tui/client'), require('raftkv-tui/testing'))).timeout(80_000);
