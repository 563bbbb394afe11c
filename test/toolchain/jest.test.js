const failover = require('./failover.cjs');

jest.useFakeTimers();
test(
  'fails over',
  () => failover(require('raftkv-tui/client'), require('raftkv-tui/testing')),
  80_000,
);
